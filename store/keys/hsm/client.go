package hsm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Client uses the keys of one token. It is safe for concurrent use, and makes one call at a time. It logs in at
// the first call, and again only after the child has failed.
type Client struct {
	config    Config
	loginFile loginFile
	life      context.Context // ends with Close
	stop      context.CancelFunc
	retry     atomic.Bool // skips the current pause

	turn      chan struct{} // a lock that guards the fields below
	child     *process      // nil unless logged in
	failure   error         // returned until notBefore
	notBefore time.Time
	pause     time.Duration
	unsettled bool // the Counter has not yet heard of the last successful login
}

// New returns a client. It does not contact the token.
func New(c Config) (*Client, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.LoginFile == "" {
		return nil, errors.New("an HSM client needs a file in which to remember rejected PINs")
	}
	client := &Client{config: c, loginFile: loginFile{c.LoginFile}, turn: make(chan struct{}, 1)}
	if c.Counter == nil {
		client.config.Counter = client.loginFile
	}
	client.life, client.stop = context.WithCancel(context.Background())
	return client, nil
}

// Token returns the label of the client's token.
func (c *Client) Token() string { return c.config.Token }

// Encrypt encrypts and authenticates plaintext under the key with the given label, in a way that the token accepts.
// The result says which. Only Decrypt proves that the token also reverses it.
func (c *Client) Encrypt(ctx context.Context, label string, plaintext, aad []byte) ([]byte, error) {
	ciphertext, err := c.call(ctx, request{Op: opEncrypt, Label: label, Data: plaintext, AAD: aad})
	return ciphertext, err
}

// Decrypt reverses Encrypt. It tries every key with the label, and returns ErrKeyGone if none decrypts ciphertext.
func (c *Client) Decrypt(ctx context.Context, label string, ciphertext, aad []byte) ([]byte, error) {
	return c.call(ctx, request{Op: opDecrypt, Label: label, Data: ciphertext, AAD: aad})
}

// GenerateKey creates an AES-256 key that cannot be extracted. It keeps an existing key with that label, so that a
// call whose outcome is unknown can be repeated.
func (c *Client) GenerateKey(ctx context.Context, label string) error {
	_, err := c.call(ctx, request{Op: opGenerate, Label: label})
	return err
}

// DestroyKey destroys a key. It succeeds if the token has no such key.
func (c *Client) DestroyKey(ctx context.Context, label string) error {
	_, err := c.call(ctx, request{Op: opDestroy, Label: label})
	return err
}

// Retry lets the next call contact the token without waiting for the backoff. It is for an operator's request.
func (c *Client) Retry() { c.retry.Store(true) }

// Close ends the child and waits for the call in progress. Later calls return ErrUnavailable.
func (c *Client) Close() error {
	c.stop()
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	c.disconnect()
	return nil
}

// call runs one request. If ctx ends first, the request finishes in the background, because interrupting the
// child would cost a login.
func (c *Client) call(ctx context.Context, q request) ([]byte, error) {
	if err := cmp.Or(ctx.Err(), CheckLabel(q.Label)); err != nil {
		return nil, err
	}
	if len(q.Data) > maxData || len(q.AAD) > maxData {
		return nil, fmt.Errorf("cannot send more than %d bytes to the HSM", maxData)
	}
	select {
	case c.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	q.Data, q.AAD = bytes.Clone(q.Data), bytes.Clone(q.AAD) // the caller may wipe its own once ctx ends
	var data []byte
	done := make(chan error, 1)
	go func() {
		var err error
		data, err = c.serve(q)
		clear(q.Data)
		<-c.turn
		done <- err
	}()
	select {
	case err := <-done:
		return data, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *Client) serve(q request) ([]byte, error) {
	if c.life.Err() != nil {
		return nil, fmt.Errorf("%w: the client is closed", ErrUnavailable)
	}
	if retry := c.retry.Swap(false); c.child == nil {
		if !retry && time.Now().Before(c.notBefore) {
			return nil, c.failure
		}
		if err := c.connect(); err != nil {
			return nil, c.fail(err)
		}
	} else if c.unsettled {
		// Others may have failed since, so a late report only gives the reservation back.
		c.unsettled = c.settle(Unused) != nil
	}
	r, err := c.child.exchange(c.life, q)
	if err != nil && r.Fault != faultKeyGone && r.Fault != faultRefused {
		return nil, c.fail(err)
	}
	c.pause = 0
	return r.Data, err
}

// fail ends the child and starts the next pause.
func (c *Client) fail(err error) error {
	c.disconnect()
	first := cmp.Or(c.config.Backoff, defaultBackoff)
	c.pause = min(max(2*c.pause, first), backoffRange*first)
	c.failure, c.notBefore = err, time.Now().Add(c.pause)
	return err
}

func (c *Client) disconnect() {
	if c.child != nil {
		c.child.kill()
		c.child = nil
	}
}

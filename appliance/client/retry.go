package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"syscall"
	"time"
)

const (
	// maxTries, with the pauses below, gives a restarting node about 1.5 seconds.
	maxTries   = 4
	firstPause = 200 * time.Millisecond // doubled each time
	// longestPause is the longest Retry-After that is honoured. If a node asks for more, its error is
	// returned to the caller.
	longestPause = 30 * time.Second
)

// send sends a request with failover and retries, up to maxTries times or until ctx is done.
func (c *Client) send(ctx context.Context, r request) (*http.Response, error) {
	if r.err != nil {
		return nil, r.err
	}
	backoff := firstPause
	others := len(c.servers) - 1 // servers left to try without a pause
	var untrusted error          // returned unless another server responds
	failed := map[string]error{} // the last error of each host
	for try := 1; ; try++ {
		server, at := c.server()
		resp, err := c.sendOnce(ctx, r)
		if err == nil || c.noRetry {
			return resp, err
		}
		failed[server.Host] = err
		if errors.Is(err, ErrUntrusted) {
			untrusted = err
		}
		if shouldFailOver(err, r.isIdempotent()) && ctx.Err() == nil && c.failOver(at) && others > 0 {
			others--
			try--
			continue
		}
		others = len(c.servers) - 1
		pause, again := r.retryDelay(err, backoff)
		if deadline, ok := ctx.Deadline(); !again || try == maxTries || ok && time.Until(deadline) < pause {
			return nil, explainFailover(cmp.Or(untrusted, err), failed)
		}
		if err := sleep(ctx, pause); err != nil {
			return nil, err
		}
		backoff *= 2
	}
}

// retryDelay returns the pause before a retry, and whether to retry at all.
func (r request) retryDelay(err error, backoff time.Duration) (time.Duration, bool) {
	if p := (*Problem)(nil); errors.As(err, &p) {
		switch p.Status {
		case http.StatusTooManyRequests: // refused before anything was done
		case http.StatusServiceUnavailable:
			if !r.isIdempotent() {
				return 0, false
			}
		default:
			return 0, false
		}
		return p.RetryAfter, 0 < p.RetryAfter && p.RetryAfter <= longestPause
	}
	return backoff, r.isIdempotent() && isConnectionError(err)
}

// notSentError marks a request that was never sent, because there was no connection.
type notSentError struct{ error }

func (u notSentError) Unwrap() error { return u.error }

// overloadedType is the problem type for a node with no free workers; another node may have some. A caller's
// rate limit, also 429, is no reason to fail over.
const overloadedType = "urn:gatehouse:problem:overloaded"

// shouldFailOver reports whether to try another node: this one is unreachable or cannot serve (sealed, disk
// full, overloaded or loading its gallery), and a retry is safe.
func shouldFailOver(err error, safe bool) bool {
	nothing, p := notSentError{}, (*Problem)(nil)
	switch {
	case errors.Is(err, ErrUntrusted): // nothing was sent, and the server may have been replaced
		return true
	case errors.As(err, &p):
		return safe && (p.Status == http.StatusServiceUnavailable || p.Status == http.StatusInsufficientStorage || p.Type == overloadedType)
	}
	return errors.Is(err, ErrUnreachable) && (safe || errors.As(err, &nothing))
}

// isConnectionError reports whether a connection was refused or cut.
func isConnectionError(err error) bool {
	for _, cause := range []error{syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF} {
		if errors.Is(err, cause) {
			return true
		}
	}
	return false
}

func sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

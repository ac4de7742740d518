package peer

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
)

// Two nodes that share a secret, but know nothing of each other's keys, authenticate a connection of the Join channel with its
// binding: a value that only its two ends have (RFC 9266). A proof of the secret that covers it is useless on any other
// connection, so whoever relays between the two learns nothing and is believed by neither.
const (
	bindingLabel = "EXPORTER-Channel-Binding"
	bindingSize  = 32
)

func bindingOf(c *tls.Conn) ([]byte, error) {
	state := c.ConnectionState()
	return state.ExportKeyingMaterial(bindingLabel, nil, bindingSize)
}

// Binding returns the binding of the connection on which a Port has received a request.
func Binding(r *http.Request) ([]byte, error) {
	c, ok := r.Context().Value(connKey{}).(*Conn)
	if !ok {
		return nil, fmt.Errorf("%w: the request did not arrive on the peer port", ErrRefused)
	}
	return bindingOf(c.Conn.(*tls.Conn))
}

// Stranger is a connection to the Join channel of a node whose certificate was not checked. Nothing that it answers may be
// believed without a proof that covers Binding.
type Stranger struct {
	Binding []byte
	conn    *tls.Conn
}

// DialStranger connects to the Join channel at an address. The connection lasts until it is closed, or until ctx's deadline.
func DialStranger(ctx context.Context, address string) (*Stranger, error) {
	dialer := tls.Dialer{
		NetDialer: &net.Dialer{Timeout: 5 * dialTimeout},
		Config:    &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{string(Join)}, InsecureSkipVerify: true},
	}
	c, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	s := &Stranger{conn: c.(*tls.Conn)}
	deadline, _ := ctx.Deadline()
	if err = c.SetDeadline(deadline); err == nil {
		s.Binding, err = bindingOf(s.conn)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return s, nil
}

// Do sends the connection's one request, and returns the response with its body. The whole response may have limit bytes.
func (s *Stranger) Do(r *http.Request, limit int64) (*http.Response, []byte, error) {
	defer context.AfterFunc(r.Context(), func() { _ = s.conn.NetConn().Close() })() // the read or the write then fails
	if err := r.Write(s.conn); err != nil {
		return nil, nil, err
	}
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(s.conn, limit)), r)
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	return answer, body, err
}

// Close closes the connection.
func (s *Stranger) Close() error { return s.conn.Close() }

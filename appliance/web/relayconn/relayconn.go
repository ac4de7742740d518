// Package relayconn is the node's end of the chip relay protocol (docs/spec/chip-relay.md). The API, the capture page and the
// console each authorise a request, and then hand it to this package.
//
// A relay is a stranger: nothing that it sends or withholds may cost more than the protocol's limits.
package relayconn

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/coder/websocket"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/chip/terminal"
)

// ReadFunc reads a chip through a relay, and stores it. The reading does not name its session yet.
type ReadFunc func(context.Context, session.ChipReading, terminal.Relay) error

// ReadChip serves one reading into a session. progress may be nil. Its errors are those of Serve.
func ReadChip(w http.ResponseWriter, r *http.Request, sessions *session.Service, c access.Caller, id string, progress func(percent int)) error {
	if err := sessions.CheckChipReading(c, id); err != nil {
		return err
	}
	return Serve(w, r, func(ctx context.Context, reading session.ChipReading, relay terminal.Relay) error {
		reading.Session = id
		if tell := reading.Progress; progress != nil {
			reading.Progress = func(percent int) {
				tell(percent)
				progress(percent)
			}
		}
		return sessions.ReadChip(ctx, c, reading, relay)
	})
}

// Serve makes a request a WebSocket, runs one reading over it, and tells the relay the outcome. After nil or a *chiprelay.Failure,
// the caller must write nothing more. After any other error, nothing has been written.
func Serve(w http.ResponseWriter, r *http.Request, read ReadFunc) error {
	if r.ProtoMajor != 1 || !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return problem.New(problem.Malformed, "the request is not the handshake of a WebSocket").
			WithAdvice("connect with a WebSocket client over HTTP/1.1, and let every proxy on the way pass the upgrade")
	}
	// No cookie authorises a reading, so the origin does not matter, and some clients of phones send one that is not the node's.
	socket, err := websocket.Accept(limitedHijacker{w}, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil { // the library has answered
		return chiprelay.Fail(chiprelay.BadRelay, "the WebSocket's handshake is not valid")
	}
	c := newConn(socket)
	defer c.close()

	ctx, cancel := context.WithTimeoutCause(r.Context(), chiprelay.ReadingTimeout, badRelay("the reading took more than %v", chiprelay.ReadingTimeout))
	defer cancel()
	start, err := c.start(ctx)
	if err == nil {
		err = read(ctx, session.ChipReading{CAN: start.CAN, MaxAnswer: start.MaxAnswer, Progress: c.setProgress}, c)
	}
	if err == nil {
		c.finish(chiprelay.Step{Type: chiprelay.TypeDone})
		return nil
	}

	failure := FailureOf(ctx, err)
	c.finish(chiprelay.Step{Type: chiprelay.TypeFailed, Failure: failure})
	return failure
}

// FailureOf says what a relay may learn of the error of a ReadFunc with that context. It returns nil for nil.
func FailureOf(ctx context.Context, err error) *chiprelay.Failure {
	if err == nil {
		return nil
	}
	if failure, ok := errors.AsType[*chiprelay.Failure](errors.Join(context.Cause(ctx), err)); ok {
		return failure
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Kind.Status() < http.StatusTooManyRequests {
		return chiprelay.Fail(chiprelay.Refused, p.Detail+"; "+p.Advice())
	}
	failure := chiprelay.Fail(chiprelay.Unavailable, "the node cannot finish the reading now; read the chip again")
	failure.Cause = err
	return failure
}

// limitedHijacker bounds all that a connection receives, because the library takes any number of pings and empty frames.
type limitedHijacker struct{ http.ResponseWriter }

func (h limitedHijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	raw, buffers, err := http.NewResponseController(h.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	return limitedConn{raw, io.LimitReader(raw, chiprelay.MaxReceived)}, buffers, nil
}

type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(b []byte) (int, error) { return c.limited.Read(b) }

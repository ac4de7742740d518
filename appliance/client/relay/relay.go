// Package relay lets a node read a document's chip: it passes the node's commands to a card, and the answers back
// (docs/spec/chip-relay.md). It knows nothing about passports, and sees no key.
//
// Unlike package client, it needs another module: github.com/coder/websocket.
package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/coder/websocket"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/client"
)

// Card is a chip on a reader.
type Card interface {
	// Reset waits until a card is there, and puts it into the state that it has after power-up.
	Reset(ctx context.Context) error
	// Transmit sends one command, and returns the answer with its status bytes. An error means that the chip did not answer.
	Transmit(ctx context.Context, command []byte) ([]byte, error)
}

// Options describes a reading. The zero value works with every reader.
type Options struct {
	// MaxAnswer is the most data bytes that the reader can receive in one answer. More than 256 saves round trips.
	MaxAnswer int
	// CAN is the card access number. If it is empty, the node uses the MRZ in the session's picture.
	CAN string
	// Progress, if not nil, is told how far the reading is, from 0 to 100. It begins anew with each try.
	Progress func(percent int)
}

// ErrLost means that the connection ended before the reading did.
var ErrLost = errors.New("the connection to the node was lost during the reading")

const (
	// maxTries leaves most of a session's readings for a person who tries again.
	maxTries = 3
	// nodeTimeout is the wait for a node's message. The longest step is to read the MRZ in a picture on a busy node.
	nodeTimeout = 30 * time.Second
)

// Read has a node read a card into a session. If the card is lifted or the node is lost, it starts again, twice at most.
// Errors: *chiprelay.Failure, ErrLost, those of Card.Reset, and those of package client.
func Read(ctx context.Context, c *client.Client, session string, card Card, o Options) error {
	for try := 1; ; try++ {
		err := readOnce(ctx, c, session, card, o)
		if try == maxTries || !MayRepeat(err) {
			return err
		}
	}
}

func readOnce(ctx context.Context, c *client.Client, session string, card Card, o Options) error {
	if err := card.Reset(ctx); err != nil {
		return err
	}
	conn, err := Dial(ctx, c, "v1", "sessions", session, "chip", "relay")
	if err != nil {
		return err
	}
	return Serve(ctx, conn, card, o)
}

// MayRepeat reports whether a reading that has ended with err may succeed on a new connection.
func MayRepeat(err error) bool {
	if failure, ok := errors.AsType[*chiprelay.Failure](err); ok {
		return failure.Again
	}
	return errors.Is(err, ErrLost)
}

// Dial opens a WebSocket to a path of a node, with the client's credential, trust and failover.
func Dial(ctx context.Context, c *client.Client, path ...string) (*websocket.Conn, error) {
	through := &upgrader{client: c, path: path}
	conn, _, err := websocket.Dial(ctx, "wss://"+c.Host(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: through}})
	if through.err != nil { // the library would bury its advice
		return nil, through.err
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w; check that every proxy on the way passes WebSockets", client.ErrAnswer, err)
	}
	conn.SetReadLimit(chiprelay.MaxMessage)
	return conn, nil
}

// upgrader sends the library's handshake through a client.
type upgrader struct {
	client *client.Client
	path   []string
	err    error
}

func (u *upgrader) RoundTrip(r *http.Request) (resp *http.Response, _ error) {
	resp, u.err = u.client.Upgrade(r.Context(), r.Header, u.path...)
	return resp, u.err
}

// Serve relays one reading of a card that was just reset, and closes the connection. Errors: *chiprelay.Failure, ErrLost.
func Serve(ctx context.Context, conn *websocket.Conn, card Card, o Options) error {
	defer func() { _ = conn.CloseNow() }() // the result is known by then
	if o.Progress == nil {
		o.Progress = func(int) {}
	}

	var next any = chiprelay.Start{Type: chiprelay.TypeStart, MaxAnswer: o.MaxAnswer, CAN: o.CAN}
	for {
		step, err := exchange(ctx, conn, next)
		switch {
		case err != nil:
			return err
		case step.Type == chiprelay.TypeDone:
			o.Progress(100)
			return nil
		case step.Type == chiprelay.TypeFailed && step.Failure != nil:
			return step.Failure
		case step.Type != chiprelay.TypeCommands:
			return fmt.Errorf("%w: a message has the type %.20q", client.ErrAnswer, step.Type)
		}
		if step.Progress != nil {
			o.Progress(*step.Progress)
		}
		next = chiprelay.Answers{Type: chiprelay.TypeAnswers, Answers: transmit(ctx, card, step.Commands)}
	}
}

// exchange sends a message, and returns the node's next one.
func exchange(ctx context.Context, conn *websocket.Conn, message any) (*chiprelay.Step, error) {
	text, err := json.Marshal(message)
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	_ = conn.Write(limited, websocket.MessageText, text) // the read fails too, unless the node has said why it has closed
	_, text, err = conn.Read(limited)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %v; read the chip again", ErrLost, err)
	}

	var step chiprelay.Step
	if err := json.Unmarshal(text, &step); err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrAnswer, err)
	}
	return &step, nil
}

// transmit returns the card's answers up to the first command that it does not answer.
func transmit(ctx context.Context, card Card, commands []chiprelay.APDU) []chiprelay.APDU {
	const statusBytes = 2
	answers := []chiprelay.APDU{}
	for _, command := range commands {
		answer, err := card.Transmit(ctx, command)
		if err != nil || len(answer) < statusBytes {
			break
		}
		answers = append(answers, answer)
	}
	return answers
}

package relayconn

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/coder/websocket"

	"gatehouse/appliance/api/chiprelay"
)

// farewellTimeout is how long a relay has to take the last message. One that stalls must not hold the connection.
const farewellTimeout = 2 * time.Second

// conn is a terminal.Relay over a WebSocket.
type conn struct {
	socket *websocket.Conn
	// A goroutine reads, because the library closes a socket whose read times out, and the relay would not learn why.
	received chan received
	finished chan struct{}
	commands int // sent so far
	progress int
}

// received is a message, or why none will follow.
type received struct {
	text []byte
	err  error
}

func newConn(socket *websocket.Conn) *conn {
	socket.SetReadLimit(-1) // read refuses a long message with a reason
	c := &conn{socket: socket, received: make(chan received), finished: make(chan struct{})}
	go func() {
		for {
			text, err := c.read()
			select {
			case c.received <- received{text, err}:
			case <-c.finished:
				return
			}
			if err != nil {
				return
			}
		}
	}()
	return c
}

// tooSlow lets the relay start again, because a phone's network may have stalled.
func tooSlow(limit time.Duration) *chiprelay.Failure {
	return &chiprelay.Failure{Reason: chiprelay.BadRelay, Detail: fmt.Sprintf("the answers did not come within %v", limit), Again: true}
}

func badRelay(format string, args ...any) *chiprelay.Failure {
	return chiprelay.Fail(chiprelay.BadRelay, fmt.Sprintf(format, args...))
}

func connectionLost() *chiprelay.Failure {
	return chiprelay.Fail(chiprelay.Interrupted, "the connection to the relay was lost; read the chip again")
}

func (c *conn) read() ([]byte, error) {
	kind, message, err := c.socket.Reader(context.Background()) // close ends it
	if err != nil {
		return nil, connectionLost()
	}
	if kind != websocket.MessageText {
		return nil, badRelay("a message is binary instead of text")
	}
	text, err := io.ReadAll(io.LimitReader(message, chiprelay.MaxMessage+1))
	if err != nil {
		return nil, connectionLost()
	}
	if len(text) > chiprelay.MaxMessage {
		return nil, badRelay("a message has more than %d bytes", chiprelay.MaxMessage)
	}
	return text, nil
}

func (c *conn) receive(ctx context.Context) ([]byte, error) {
	select {
	case m := <-c.received:
		return m.text, m.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (c *conn) send(ctx context.Context, step chiprelay.Step) error {
	text, err := json.Marshal(step)
	if err != nil {
		return err
	}
	if c.socket.Write(ctx, websocket.MessageText, text) != nil {
		return connectionLost()
	}
	return nil
}

func (c *conn) start(ctx context.Context) (chiprelay.Start, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, chiprelay.StartTimeout, badRelay("start did not come within %v", chiprelay.StartTimeout))
	defer cancel()
	text, err := c.receive(ctx)
	if err != nil {
		return chiprelay.Start{}, err
	}
	return parseStart(text)
}

func (c *conn) setProgress(percent int) { c.progress = min(max(c.progress, percent), 100) }

// Exchange implements terminal.Relay.
func (c *conn) Exchange(ctx context.Context, commands [][]byte) (answers [][]byte, err error) {
	c.commands += len(commands)
	if c.commands > chiprelay.MaxCommands {
		detail := fmt.Sprintf("the chip needs more than %d commands; go on with pictures", chiprelay.MaxCommands)
		return nil, chiprelay.Fail(chiprelay.Unsupported, detail)
	}
	for batch := range slices.Chunk(commands, chiprelay.MaxBatch) {
		some, err := c.roundTrip(ctx, batch)
		if err != nil {
			return nil, err
		}
		answers = append(answers, some...)
		if len(some) < len(batch) {
			break
		}
	}
	return answers, nil
}

func (c *conn) roundTrip(ctx context.Context, commands [][]byte) ([][]byte, error) {
	limit := chiprelay.AnswerTimeout(len(commands))
	ctx, cancel := context.WithTimeoutCause(ctx, limit, tooSlow(limit))
	defer cancel()

	step := chiprelay.Step{Type: chiprelay.TypeCommands, Progress: &c.progress}
	for _, command := range commands {
		step.Commands = append(step.Commands, command)
	}
	if err := c.send(ctx, step); err != nil {
		return nil, err
	}
	text, err := c.receive(ctx)
	if err != nil {
		return nil, err
	}
	return parseAnswers(text, len(commands))
}

// finish sends the last message, and waits a few seconds for the relay to close, lest a reset of the connection overtake the message.
func (c *conn) finish(last chiprelay.Step) {
	ctx, cancel := context.WithTimeout(context.Background(), farewellTimeout)
	defer cancel()
	if c.send(ctx, last) == nil {
		_ = c.socket.Close(websocket.StatusNormalClosure, "") // the outcome stands, whatever the relay does now
	}
}

func (c *conn) close() {
	close(c.finished)
	_ = c.socket.CloseNow() // it fails only if it is closed already
}

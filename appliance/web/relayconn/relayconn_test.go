package relayconn_test

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/client/relay"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/web/relayconn"
	"gatehouse/engine/chip/terminal"
)

const start = `{"type":"start"}`

// pipeListener accepts one connection in memory, so that a test's clock can be simulated.
type pipeListener struct {
	net.Listener
	accept func() net.Conn
}

func (l *pipeListener) Accept() (net.Conn, error) {
	accept := l.accept
	if accept == nil {
		return nil, net.ErrClosed
	}
	l.accept = nil
	return accept(), nil
}

func (*pipeListener) Close() error { return nil }

// connect returns a relay's end of a reading, and a function that waits for what Serve returns.
func connect(t *testing.T, read relayconn.ReadFunc) (*websocket.Conn, func() error) {
	t.Helper()
	ours, theirs := net.Pipe()
	outcome := make(chan error, 1)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { outcome <- relayconn.Serve(w, r, read) })
	err := http.Serve(&pipeListener{accept: func() net.Conn { return theirs }}, handler)
	require.ErrorIs(t, err, net.ErrClosed, "serving")

	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return ours, nil }}
	socket, _, err := websocket.Dial(t.Context(), "ws://node", &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}})
	require.NoError(t, err, "connecting")
	wait := sync.OnceValue(func() error { return <-outcome })
	t.Cleanup(func() {
		_ = socket.CloseNow() // most tests have closed it
		_ = wait()            // the tests that care have checked it
	})
	return socket, wait
}

// exchanging returns a reading that sends a number of commands at a time, until the relay fails.
func exchanging(commands int) relayconn.ReadFunc {
	return func(ctx context.Context, _ session.ChipReading, r terminal.Relay) error {
		for {
			if _, err := r.Exchange(ctx, slices.Repeat([][]byte{{0, 0xb0, 0, 0}}, commands)); err != nil {
				return err
			}
		}
	}
}

// lastFailure sends each message after one of the node's, and then waits for the failure.
func lastFailure(t *testing.T, socket *websocket.Conn, messages ...string) *chiprelay.Failure {
	t.Helper()
	var writes sync.WaitGroup
	defer writes.Wait()
	defer func() { _ = socket.CloseNow() }() // the node may have closed it
	for {
		if len(messages) > 0 {
			text := []byte(messages[0])
			messages = messages[1:]
			writes.Go(func() { _ = socket.Write(t.Context(), websocket.MessageText, text) }) // the node may refuse it unread
		}
		_, text, err := socket.Read(t.Context())
		require.NoError(t, err, "reading the node's message")
		var step chiprelay.Step
		require.NoError(t, json.Unmarshal(text, &step))
		if step.Type != chiprelay.TypeCommands {
			require.NotNil(t, step.Failure, "the last message: %s", text)
			return step.Failure
		}
	}
}

func TestBadRelaysAreRefused(t *testing.T) {
	answers := func(list string) []string { return []string{start, `{"type":"answers","answers":[` + list + `]}`} }
	for name, messages := range map[string][]string{
		"no JSON":            {"\x00\x01"},
		"no start":           {`{"type":"answers"}`},
		"a claimed proof":    {`{"type":"start","proof":"chip_authentication"}`},
		"two objects":        {start + start},
		"a tiny reader":      {`{"type":"start","max_answer":1}`},
		"a second start":     {start, start},
		"no hexadecimal":     answers(`"90zz"`),
		"no status":          answers(`"90"`),
		"too many answers":   answers(`"9000","9000"`),
		"too long an answer": answers(`"` + strings.Repeat("00", chiprelay.ExtendedAnswer+3) + `"`),
		"a long list":        answers(strings.Repeat(`"",`, 100_000) + `""`),
		"too long a message": {start, strings.Repeat(" ", 2*chiprelay.MaxMessage)},
	} {
		t.Run(name, func(t *testing.T) {
			socket, _ := connect(t, exchanging(1))
			failure := lastFailure(t, socket, messages...)
			assert.Equal(t, chiprelay.BadRelay, failure.Reason, failure.Detail)
			assert.False(t, failure.Again, "again")
		})
	}
}

func TestStallingRelaysAreRefused(t *testing.T) {
	for want, messages := range map[string][]string{"start did not come within 5s": nil, "the answers did not come within 10.1s": {start}} {
		synctest.Test(t, func(t *testing.T) {
			socket, _ := connect(t, exchanging(1))
			failure := &chiprelay.Failure{Reason: chiprelay.BadRelay, Detail: want, Again: len(messages) > 0}
			assert.Equal(t, failure, lastFailure(t, socket, messages...))
		})
	}
}

func TestReadingEndsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		socket, _ := connect(t, func(ctx context.Context, _ session.ChipReading, _ terminal.Relay) error {
			<-ctx.Done()
			return ctx.Err()
		})
		assert.Equal(t, "the reading took more than 2m0s", lastFailure(t, socket, start).Detail)
	})
}

func TestEndlessPingsEndTheReading(t *testing.T) {
	outcome := make(chan error, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { outcome <- relayconn.Serve(w, r, exchanging(1)) }))
	defer node.Close()
	raw, err := net.Dial("tcp", node.Listener.Addr().String())
	require.NoError(t, err)
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return raw, nil }}
	socket, _, err := websocket.Dial(t.Context(), node.URL, &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}})
	require.NoError(t, err)
	defer func() { _ = socket.CloseNow() }() // the node may have closed it

	// An unasked pong needs no reply, so nothing slows this relay down.
	pong := append([]byte{0x8a, 0x80 | 125, 0, 0, 0, 0}, make([]byte, 125)...)
	_, _ = raw.Write(slices.Repeat(pong, chiprelay.MaxReceived/len(pong)+1)) // the node may close first
	failure, _ := errors.AsType[*chiprelay.Failure](<-outcome)
	require.NotNil(t, failure, "the outcome")
	assert.Equal(t, chiprelay.Interrupted, failure.Reason, "it has ended before start was due")
}

// card answers a number of commands, and is then lifted.
type card struct{ left int }

func (*card) Reset(context.Context) error { return nil }

func (c *card) Transmit(_ context.Context, command []byte) ([]byte, error) {
	if c.left == 0 {
		return nil, errors.New("no card")
	}
	c.left--
	return slices.Concat(command, []byte{0x90, 0}), nil
}

func TestClientRelaysUntilTheCardIsLifted(t *testing.T) {
	const answered = chiprelay.MaxBatch + 3
	socket, outcome := connect(t, func(ctx context.Context, reading session.ChipReading, r terminal.Relay) error {
		assert.Equal(t, "123456", reading.CAN, "the card access number")
		assert.Equal(t, chiprelay.ShortAnswer, reading.MaxAnswer, "the default of max_answer")
		reading.Progress(40)
		reading.Progress(30)
		answers, err := r.Exchange(ctx, slices.Repeat([][]byte{{1}}, 3*chiprelay.MaxBatch))
		assert.Equal(t, slices.Repeat([][]byte{{1, 0x90, 0}}, answered), answers, "the answers")
		return err
	})
	var shown []int
	options := relay.Options{CAN: "123456", Progress: func(percent int) { shown = append(shown, percent) }}
	require.NoError(t, relay.Serve(t.Context(), socket, &card{answered}, options))
	assert.NoError(t, outcome(), "the node's outcome")
	assert.Equal(t, []int{40, 40, 100}, shown, "the progress")
}

func TestCommandsAreLimited(t *testing.T) {
	socket, _ := connect(t, exchanging(chiprelay.MaxBatch))
	chip := &card{2 * chiprelay.MaxCommands}
	require.ErrorContains(t, relay.Serve(t.Context(), socket, chip, relay.Options{}), "more than 2048 commands")
	assert.Equal(t, chiprelay.MaxCommands, chip.left, "the commands that were not sent")
}

func TestRelayLearnsNothingOfAFault(t *testing.T) {
	for err, want := range map[error]chiprelay.Reason{
		errors.New("secret"):                          chiprelay.Unavailable,
		problem.New(problem.Damaged, "secret"):        chiprelay.Unavailable,
		problem.New(problem.SubjectErased, "is gone"): chiprelay.Refused,
	} {
		socket, _ := connect(t, func(context.Context, session.ChipReading, terminal.Relay) error { return err })
		failure := lastFailure(t, socket, start)
		assert.Equal(t, want, failure.Reason, "the reason for %v", err)
		assert.NotContains(t, failure.Detail, "secret")
	}
}

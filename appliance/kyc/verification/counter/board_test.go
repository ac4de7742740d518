package counter_test

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/counter"
	"gatehouse/store/testwait"
)

// node is a board that can be cut off, with a clock of its own.
type node struct {
	*counter.Board
	others map[string]*node
	isDown atomic.Bool
	ahead  atomic.Int64
}

func (n *node) Others() (all []string) {
	for name := range n.others {
		all = append(all, name)
	}
	return all
}

func (n *node) Do(name string, r *http.Request) (*http.Response, error) {
	if n.isDown.Load() || n.others[name].isDown.Load() {
		return nil, errors.New("no connection")
	}
	w := httptest.NewRecorder()
	n.others[name].ServeSync(w, r)
	return w.Result(), nil
}

func threeNodes() (a, b, c *node) {
	all := map[string]*node{"a": {}, "b": {}, "c": {}}
	for name, n := range all {
		n.others = map[string]*node{}
		for other := range all {
			if other != name {
				n.others[other] = all[other]
			}
		}
		n.Board = counter.NewBoard(n, func() time.Time { return time.Unix(1_800_000_000, n.ahead.Load()) })
	}
	return all["a"], all["b"], all["c"]
}

func otto() access.Caller { return access.Caller{Tenant: "ten_a", Client: "usr_otto"} }

func begin(t *testing.T, n *node) *counter.Attempt {
	t.Helper()
	attempt, err := n.Begin(t.Context(), otto())
	require.NoError(t, err)
	return attempt
}

func TestBrowserAndProgramMeetAcrossNodes(t *testing.T) {
	a, b, c := threeNodes()
	ctx := t.Context()
	assert.False(t, a.Status(ctx, otto()).IsConnected, "before the program calls")
	told := make(chan counter.Request)
	go func() {
		request, _ := b.Await(ctx, otto(), false) // an error leaves it empty
		told <- request
	}()
	testwait.For(t, "the program's call", func() bool { return a.Status(ctx, otto()).IsConnected })

	a.Ask(ctx, otto(), "ses_1", "123456")
	assert.Equal(t, "123456", (<-told).CAN, "what the program is told")
	attempt := begin(t, c)
	assert.Equal(t, "ses_1", attempt.Session(), "the session")
	shown := a.Status(ctx, otto()).Mark()
	attempt.Progress(40)
	a.Watch(ctx, otto(), shown)
	assert.Equal(t, 40, a.Status(ctx, otto()).Percent, "the progress")

	attempt.End(ctx, nil)
	c.isDown.Store(true)
	assert.Equal(t, counter.Done, a.Status(ctx, otto()).Stage, "the stage")
	assert.Empty(t, a.Status(ctx, otto()).CAN, "the number after the reading")
}

func TestReaderReadsOnlyWhenItsTellerAsks(t *testing.T) {
	ctx := t.Context()
	for name, before := range map[string]func(a, b *node){
		"not asked":      func(_, _ *node) {},
		"a colleague":    func(a, _ *node) { a.Ask(ctx, access.Caller{Tenant: "ten_a", Client: "usr_rita"}, "ses_1", "") },
		"another tenant": func(a, _ *node) { a.Ask(ctx, access.Caller{Tenant: "ten_b", Client: "usr_otto"}, "ses_1", "") },
		"too late": func(a, b *node) {
			a.Ask(ctx, otto(), "ses_1", "")
			b.ahead.Store(int64(3 * time.Minute))
		},
		"withdrawn by a node whose clock is behind, while this one was down": func(a, b *node) {
			b.ahead.Store(int64(time.Minute))
			b.Ask(ctx, otto(), "ses_1", "")
			b.isDown.Store(true)
			a.Withdraw(ctx, otto(), "ses_1")
			b.isDown.Store(false)
		},
		"read already": func(a, _ *node) {
			a.Ask(ctx, otto(), "ses_1", "")
			begin(t, a).End(ctx, nil)
		},
		"a wrong number": func(a, _ *node) {
			a.Ask(ctx, otto(), "ses_1", "123456")
			begin(t, a).End(ctx, chiprelay.Fail(chiprelay.WrongAccessData, "wrong"))
		},
	} {
		a, b, _ := threeNodes()
		before(a, b)
		_, err := b.Begin(ctx, otto())
		assert.ErrorIs(t, err, problem.New(problem.NotFound, ""), name)
	}
}

func TestReadingStartsAgainTwice(t *testing.T) {
	a, b, c := threeNodes()
	ctx := t.Context()
	a.Ask(ctx, otto(), "ses_1", "")
	lost := begin(t, a)
	lost.Progress(90)
	a.isDown.Store(true)

	begin(t, b).End(ctx, chiprelay.Fail(chiprelay.Interrupted, "lifted"))
	assert.Equal(t, counter.Waiting, c.Status(ctx, otto()).Stage, "after a node has died and the card was lifted")
	begin(t, b).Progress(10)
	a.isDown.Store(false)
	lost.End(ctx, chiprelay.Fail(chiprelay.BadRelay, "timed out"))
	assert.Equal(t, 10, c.Status(ctx, otto()).Percent, "after the first reading has ended late")

	_, err := c.Begin(ctx, otto())
	assert.ErrorIs(t, err, problem.New(problem.TriesUsedUp, ""), "a fourth reading")
	assert.Equal(t, counter.Failed, a.Status(ctx, otto()).Stage, "after the fourth")
}

func TestNewRequestEndsARunningReading(t *testing.T) {
	a, b, _ := threeNodes()
	ctx := t.Context()
	a.Ask(ctx, otto(), "ses_1", "")
	attempt := begin(t, b)
	a.Withdraw(ctx, otto(), "ses_other")
	assert.True(t, attempt.IsWanted(), "after a withdrawal for another session")

	a.Ask(ctx, otto(), "ses_2", "")
	assert.False(t, attempt.IsWanted(), "after the teller has turned to the next customer")
	attempt.End(ctx, nil)
	assert.Equal(t, counter.Waiting, a.Status(ctx, otto()).Stage, "the next customer's request")
}

func TestOneCredentialHoldsFewCalls(t *testing.T) {
	a, _, _ := threeNodes()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 5)
	for range cap(ended) {
		go func() {
			_, err := a.Await(ctx, otto(), false)
			ended <- err
		}()
	}
	assert.ErrorIs(t, <-ended, problem.New(problem.TooMany, ""), "the fifth call")
}

func FuzzServeSync(f *testing.F) {
	f.Add([]byte(`{"teller":{"tenant":"ten_a","user":"usr_otto"},"request":{"stage":"waiting","asked_ns":1,"failure":{"again":true}}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		w := httptest.NewRecorder()
		counter.NewBoard(nil, time.Now).ServeSync(w, httptest.NewRequest(http.MethodPost, counter.SyncPath, bytes.NewReader(body)))
		assert.Contains(t, []int{http.StatusOK, http.StatusBadRequest}, w.Code, "the status")
	})
}

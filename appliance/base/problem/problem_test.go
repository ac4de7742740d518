package problem_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/problem"
)

func TestKinds(t *testing.T) {
	titles := map[string]bool{}
	if len(problem.Kinds()) < 30 {
		t.Fatalf("%d kinds", len(problem.Kinds()))
	}
	for _, k := range problem.Kinds() {
		assert.Regexp(t, `^[a-z]+(-[a-z]+)*$`, string(k))
		assert.GreaterOrEqual(t, k.Status(), 400, "%s: Status", k)
		assert.NotEmpty(t, http.StatusText(k.Status()), "%s: StatusText", k)
		assert.NotEmpty(t, k.Title(), "%s: Title", k)
		assert.NotEmpty(t, problem.New(k, "").Advice(), "%s: Advice", k)
		assert.False(t, titles[k.Title()], "%s: titles[k.Title()]", k)
		titles[k.Title()] = true
	}
}

func TestProblem(t *testing.T) {
	p := problem.New(problem.TooLarge, "%d", 7).WithField("a").WithLimit("b").WithCause(io.ErrClosedPipe)
	err := fmt.Errorf("above: %w", p)
	assert.ErrorIs(t, err, problem.New(problem.TooLarge, ""))
	assert.NotErrorIs(t, err, problem.New(problem.TooSlow, ""))
	assert.ErrorIs(t, err, io.ErrClosedPipe)
	assert.Equal(t, "7", p.Detail, "Detail")
	assert.Equal(t, "a", p.Field, "Field")
	assert.Equal(t, "b", p.Limit, "Limit")
	assert.NotEmpty(t, p.Error(), "WithCause")
	p.Next = "go home"
	assert.Equal(t, "go home", p.Advice(), "Advice")
}

// A problem is unchanged when it is passed between nodes.
func TestToldByAnotherNode(t *testing.T) {
	for _, c := range []struct {
		err  error
		want *problem.Problem
	}{
		{fmt.Errorf("above: %w", problem.New(problem.ClusterState, "50%% of it").WithCause(io.ErrClosedPipe)), problem.New(problem.ClusterState, "50%% of it")},
		{io.ErrClosedPipe, problem.New(problem.Unavailable, "%v", io.ErrClosedPipe)},
	} {
		w := httptest.NewRecorder()
		problem.WriteToPeer(w, c.err)
		if got := problem.ParseFromPeer(w.Body.Bytes()); got == nil || got.Kind != c.want.Kind || got.Detail != c.want.Detail ||
			w.Code != c.want.Kind.Status() {
			t.Errorf("%d, %v, want %v", w.Code, got, c.want)
		}
	}
	if got := problem.ParseFromPeer([]byte(`{"kind":"of-tomorrow","detail":"it says why"}`)); got == nil ||
		got.Kind != problem.Unavailable || got.Detail != "it says why" {
		t.Errorf("of a newer node: %v", got)
	}
	for _, none := range []string{"", "{}", "null", "<html>"} {
		assert.Nil(t, problem.ParseFromPeer([]byte(none)), "%q: ParseFromPeer", none)
	}
}

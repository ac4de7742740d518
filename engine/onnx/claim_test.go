package onnx_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/onnx"
	"gatehouse/store/testwait"
)

// testPool runs work that ends on demand, on a fake clock.
type testPool struct {
	t *testing.T
	*onnx.Workers
}

type run struct{ begun, end, ended chan struct{} }

func (d testPool) wants(ctx context.Context, c onnx.Claim) run {
	one := run{make(chan struct{}), make(chan struct{}), make(chan struct{})}
	go func() {
		defer close(one.ended)
		leave, err := d.Enter(c.Context(ctx))
		if err != nil {
			assert.ErrorIs(d.t, err, context.Canceled)
			return
		}
		close(one.begun)
		<-one.end
		leave()
	}()
	return one
}

func (d testPool) begins(one run) run {
	d.t.Helper()
	select {
	case <-one.begun:
	case <-time.After(time.Minute):
		d.t.Fatal("it does not begin")
	}
	return one
}

// waits blocks until n callers are waiting.
func (d testPool) waits(n int) {
	d.t.Helper()
	testwait.Until(d.t, func() bool { return d.Waiting() == n }, func() string { return fmt.Sprintf("%d wait, not %d", d.Waiting(), n) })
}

// ends advances the clock and ends a run.
func (d testPool) ends(one run, took time.Duration) {
	d.Pass(took)
	close(one.end)
	<-one.ended
}

// A caller that has used more time pauses between runs while another has work, but still gets its share. A
// caller that leaves is not waited for.
func TestBulkWorkPauses(t *testing.T) {
	d, ctx := testPool{t, onnx.NewWorkers(1)}, t.Context()
	bulk, single := onnx.Claim{Owner: "bulk"}, onnx.Claim{Owner: "single"}
	now := d.begins(d.wants(ctx, bulk))
	waiting := map[string]run{"bulk": d.wants(ctx, bulk)}
	d.waits(1)
	gone, cancel := context.WithCancel(ctx)
	left := d.wants(gone, onnx.Claim{Owner: "gone"})
	d.waits(2)
	cancel()
	<-left.ended
	waiting["single"] = d.wants(ctx, single)
	d.waits(2)
	var order []string
	of := map[string]int{}
	for range 100 {
		d.ends(now, 100*time.Millisecond)
		next := "single"
		select {
		case <-waiting["single"].begun:
		case <-waiting["bulk"].begun:
			next = "bulk"
		}
		now = waiting[next]
		order = append(order, next)
		of[next]++
		waiting[next] = d.wants(ctx, onnx.Claim{Owner: next})
		d.waits(2)
	}
	assert.Equal(t, "single", order[0], "order[0]")
	assert.GreaterOrEqual(t, of["single"], 45, "of[single]")
	assert.GreaterOrEqual(t, of["bulk"], 45, "of[bulk]")
	for _, one := range []run{now, waiting["single"], waiting["bulk"]} {
		close(one.end)
	}
	<-waiting["single"].ended
	<-waiting["bulk"].ended
}

// A caller that was idle for long gets at most a second of priority.
func TestAwayForLong(t *testing.T) {
	d, ctx := testPool{t, onnx.NewWorkers(1)}, t.Context()
	d.ends(d.begins(d.wants(ctx, onnx.Claim{Owner: "bulk"})), time.Hour)
	now := d.begins(d.wants(ctx, onnx.Claim{Owner: "new"}))
	bulk := d.wants(ctx, onnx.Claim{Owner: "bulk"})
	d.waits(1)
	runs := 0
	for ; d.Waiting() > 0; runs++ {
		next := d.wants(ctx, onnx.Claim{Owner: "new"})
		d.waits(2)
		d.ends(now, 300*time.Millisecond)
		select {
		case <-next.begun:
			now = next
		case <-bulk.begun:
			d.ends(bulk, 0)
			now = d.begins(next)
		}
	}
	d.ends(now, 0)
	if runs != 4 {
		t.Errorf("%d runs of 0.3 s came before the others", runs)
	}
}

// Low-priority work yields to all other work, but is not starved.
func TestLaterWaits(t *testing.T) {
	d, ctx := testPool{t, onnx.NewWorkers(1)}, t.Context()
	person := onnx.Claim{Owner: "bank"}
	now := d.begins(d.wants(ctx, person))
	batch := d.wants(ctx, onnx.Claim{Owner: "another", Background: true})
	d.waits(1)
	before := 0
	for begun := false; !begun; before++ {
		next := d.wants(ctx, person)
		d.waits(2)
		d.ends(now, time.Second)
		select {
		case <-next.begun:
			now = next
		case <-batch.begun:
			d.ends(batch, time.Second)
			now, begun = d.begins(next), true
		}
	}
	d.ends(now, 0)
	if before < 10 || before > 20 {
		t.Errorf("%d runs that people wait for came before it", before)
	}
}

// Between its runs a task keeps its core, so that its next run finds one; one run is always
// under way.
func TestTasksKeepTheirCores(t *testing.T) {
	d, ctx := testPool{t, onnx.NewWorkers(2)}, t.Context()
	d.ends(d.begins(d.wants(ctx, onnx.Claim{Owner: "bulk"})), time.Millisecond)
	single, end := d.Begin(ctx)
	bulk := []run{d.begins(d.wants(ctx, onnx.Claim{Owner: "bulk"})), d.wants(ctx, onnx.Claim{Owner: "bulk"})}
	d.waits(1)
	own := d.begins(d.wants(single, onnx.Claim{Owner: "single"}))
	d.ends(own, time.Millisecond)
	d.waits(1)
	_, endOther := d.Begin(ctx)
	d.ends(bulk[0], time.Millisecond)
	d.begins(bulk[1])
	last := d.wants(ctx, onnx.Claim{Owner: "bulk"})
	d.waits(1)
	endOther()
	d.waits(1)
	end()
	d.ends(d.begins(last), 0)
	d.ends(bulk[1], 0)
}

// A reserved share is guaranteed beside any number of others, and the rest is shared equally by all.
func TestReserved(t *testing.T) {
	d, ctx := testPool{t, onnx.NewWorkers(1)}, t.Context()
	claims := map[string]onnx.Claim{"own": {Owner: "own", Reserved: 60}}
	for _, who := range []string{"a", "b", "c"} {
		claims[who] = onnx.Claim{Owner: who}
	}
	now := d.begins(d.wants(ctx, onnx.Claim{}))
	waiting := map[string]run{}
	for who, c := range claims {
		waiting[who] = d.wants(ctx, c)
	}
	d.waits(4)
	of := map[string]int{}
	for range 200 {
		d.ends(now, 100*time.Millisecond)
		next := ""
		select {
		case <-waiting["own"].begun:
			next = "own"
		case <-waiting["a"].begun:
			next = "a"
		case <-waiting["b"].begun:
			next = "b"
		case <-waiting["c"].begun:
			next = "c"
		}
		of[next]++
		now = waiting[next]
		waiting[next] = d.wants(ctx, claims[next])
		d.waits(4)
	}
	if of["own"] < 120 || of["own"] > 150 || min(of["a"], of["b"], of["c"]) < 12 {
		t.Errorf("60 %% are reserved: %v", of)
	}
	close(now.end)
	for _, one := range waiting {
		close(one.end)
	}
	for _, one := range waiting {
		<-one.ended
	}
}

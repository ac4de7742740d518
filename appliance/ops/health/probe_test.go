package health

import (
	"slices"
	"testing"
	"time"

	"gatehouse/store/state"
)

func TestProbe(t *testing.T) {
	now, up := int64(100), false
	p := &Probe{Up: func() bool { return up }, Now: func() time.Time { return time.Unix(now, 0) }}
	run := func(isUp bool, seconds int) {
		for up = isUp; seconds > 0; seconds-- {
			p.Sample(t.Context())
			now++
		}
	}
	want := func(recorded int64, changes ...int64) {
		t.Helper()
		got := p.Report(t.Context(), recorded*1e9).ChangesNs
		if !slices.EqualFunc(got, changes, func(ns, s int64) bool { return ns == s*1e9 }) {
			t.Errorf("got %v, want %v", got, changes)
		}
	}
	run(false, 5)
	want(0)
	run(true, 20)
	run(false, 3)
	run(true, 2)
	want(110, 105, 125, 128)
	now += 60 // the process was frozen
	want(126, 128, 130, 190)
	for i := range 100 {
		run(i%2 == 1, 1)
	}
	if got := p.Report(t.Context(), 0).ChangesNs; len(got) > state.MaxProbeChanges || len(got)%2 != 1 {
		t.Errorf("after flapping: %v", got)
	}
}

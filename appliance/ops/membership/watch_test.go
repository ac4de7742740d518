package membership

import (
	"path/filepath"
	"testing"
	"time"

	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/proposal"
	alarm "gatehouse/cluster/watch"
	"gatehouse/store/state"
)

// The time that this node waits for its own disk is not the other node's clock skew.
func TestSlowDiskCausesNoClockSkew(t *testing.T) {
	st, err := state.Open(filepath.Join(t.TempDir(), "state"), true)
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	now, waits := time.Unix(1, 0), 0
	s := New(Config{Clock: clock.New(func() time.Time { return now }),
		Proposer: &proposal.Proposer{Now: func() time.Time { return now }}, State: st, Local: func() Report {
			now, waits = now.Add(10*time.Second), waits+1
			return Report{}
		}})
	s.watch.peers["b"] = &peerState{}
	for missing := range 2 {
		s.recordPoll("b", &Report{Clock: now, Missing: missing}, now, nil)
		if r, up := s.LastReport("b"); !up || r.Behind != 0 || waits != missing {
			t.Errorf("with %d pictures missing: up %v, %v behind, %d waits for the disk", missing, up, r.Behind, waits)
		}
	}
}

// A stalled leader waits for its disk if the others' are slow too, but not if they are only full.
func TestCountFastDisks(t *testing.T) {
	s, at := New(Config{}), time.Unix(1, 0)
	s.watch.peers = map[string]*peerState{
		"healthy": {at: at},
		"full":    {at: at, report: Report{Full: true, Alarms: []alarm.Kind{alarm.Full}}},
		"slow":    {at: at, report: Report{Alarms: []alarm.Kind{alarm.SlowDisk}}},
		"stalled": {at: at, report: Report{Stalled: true}},
		"down":    {at: at, missed: downAfterPolls},
	}
	for node, want := range map[string]int{"healthy": 1, "full": 1, "slow": 0, "stalled": 0, "down": 0, "unknown": 0} {
		if got := s.CountFastDisks([]string{node}); got != want {
			t.Errorf("%s counts as %d, want %d", node, got, want)
		}
	}
}

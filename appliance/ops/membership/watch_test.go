package membership

import (
	"path/filepath"
	"testing"
	"time"

	"gatehouse/appliance/base/proposal"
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
	s := New(Config{Proposer: &proposal.Proposer{Now: func() time.Time { return now }}, State: st, Local: func() Report {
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

package membership

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	alarm "gatehouse/cluster/watch"
	"gatehouse/store/state"
)

func TestCaughtUpNeedsTheStateButNoPictures(t *testing.T) {
	st, err := state.Open(filepath.Join(t.TempDir(), "state"), true)
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	s := New(Config{State: st})
	assert.True(t, s.isCaughtUp(&Report{Applied: 1, Missing: 84}), "caught up without some pictures")
	assert.True(t, s.isCaughtUp(&Report{Applied: 1, Missing: -1, Starting: true}), "caught up before it has counted them")
	assert.False(t, s.isCaughtUp(&Report{}), "caught up without any entry")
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

package offline

import (
	"slices"
	"testing"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// The old site was lost long ago, and the picture of its last seconds still does not count as lost.
func TestLostPictures(t *testing.T) {
	s := &Standby{StandbyConfig: StandbyConfig{Watch: time.Minute}}
	s.progress.Until = time.Unix(1000, 0)
	recent, old := time.Unix(990, 0).UnixNano(), time.Unix(900, 0).UnixNano()
	s.pictures.absent = map[string]absence{"late": {sinceNs: recent}, "damaged": {damaged: true, sinceNs: recent}, "overdue": {sinceNs: old}}
	n, names := s.lostPictures()
	if slices.Sort(names); n != 2 || !slices.Equal(names, []string{"damaged", "overdue"}) {
		t.Errorf("%d lost: %v", n, names)
	}
}

func TestFindSourceSlot(t *testing.T) {
	at := func(path string, enabled int64) *command.Backup {
		return &command.Backup{Target: path + "/data", Keys: path + "/keys", EnabledNs: enabled}
	}
	for i, tc := range []struct {
		both   state.Backups
		source string
		want   int
	}{
		{state.Backups{at("/a", 1)}, "/elsewhere", 0},
		{state.Backups{at("/a", 0), at("/b", 1)}, "/elsewhere", 1},
		{state.Backups{at("/x/b", 1), at("/b", 1)}, "/b", 1},
		{state.Backups{at("/a", 1), at("/b", 1)}, "/site2/b", 1},
		{state.Backups{at("/a", 1), at("/b", 1)}, "/elsewhere", 0},
	} {
		if got := findSourceSlot(tc.both, at(tc.source, 1)); got != tc.want {
			t.Errorf("case %d: slot %d", i, got)
		}
	}
}

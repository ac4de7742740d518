package backup

import (
	"strings"
	"testing"

	"gatehouse/appliance/offline"
	"gatehouse/store/backup"
)

func TestStandbyOffersOnlyAPossiblePromotion(t *testing.T) {
	two, ready := make([]offline.PendingApproval, 2), backup.StandbyReport{Approvers: true}
	for _, tc := range []struct {
		status           offline.StandbyStatus
		promotable, next string
	}{
		{offline.StandbyStatus{StandbyReport: ready, Approvals: two}, "can promote it", "Next: "},
		{offline.StandbyStatus{StandbyReport: ready, Approvals: two, Blocker: "new secret"}, "IMPOSSIBLE: new secret", "cannot be promoted yet"},
		{offline.StandbyStatus{StandbyReport: ready, Approvals: two, NotApproved: "not approved: related"}, "can promote it", "still not approved"},
		{offline.StandbyStatus{StandbyReport: backup.StandbyReport{Approvers: true, PicturesLost: 1}}, "only with --accept-loss", "A second"},
	} {
		promotable, next := describePromotable(&tc.status), describeNextStep(&tc.status, "dir")
		if !strings.Contains(promotable, tc.promotable) || !strings.Contains(next, tc.next) {
			t.Errorf("%q and %q, want %q and %q", promotable, next, tc.promotable, tc.next)
		}
	}
}

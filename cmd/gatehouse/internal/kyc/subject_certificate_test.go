package kyc

import (
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/api"
)

func TestDescribeCertificate(t *testing.T) {
	yes, at := true, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	nodes := []api.ErasureNode{{Node: "v1"}, {Node: "i2", Down: &yes}}
	for want, k := range map[string]api.ErasureCertificate{
		"node i2 is down": {Nodes: nodes},
		"node v1 finishes after the keys are destroyed": {Nodes: nodes},
		"for the nodes that are down":                   {Nodes: nodes, KeysDestroyedAt: &at},
		"node v1 has not removed everything yet\n":      {Nodes: nodes[:1], KeysDestroyedAt: &at},
		"Do NOT wipe the disk that it has used since":   {RemovedNodes: &[]api.ErasureNode{{Node: "v1", At: &at, Replaced: &yes}}},
		"deleted from the storage tier":                 {TierPending: &yes},
		"may still hold encrypted pictures":             {FormerTiers: &[]time.Time{at}},
		"copy from a trial restore":                     {Copy: &yes},
	} {
		if got := describeCertificate(&k); !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, got)
		}
	}
}

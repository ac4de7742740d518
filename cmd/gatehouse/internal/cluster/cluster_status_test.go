package cluster

import (
	"testing"

	"gatehouse/appliance/api"
)

// A script stops the next node once the cluster is steady, so every node must serve by then.
func TestSteadyNeedsEveryNodeToServe(t *testing.T) {
	for name, c := range map[string]struct {
		member api.Member
		steady bool
	}{
		"serving":    {api.Member{Up: true, Lag: new(int64(300))}, true},
		"starting":   {api.Member{Up: true, Lag: new(int64(300)), Starting: new(true)}, false},
		"far behind": {api.Member{Up: true, Lag: new(int64(3000))}, false},
		"away":       {api.Member{}, false},
	} {
		if got := isSteady(&api.Cluster{Quorum: true, Members: []api.Member{c.member}}); got != c.steady {
			t.Errorf("%s: steady is %v", name, got)
		}
	}
}

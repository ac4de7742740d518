package membership

import (
	"math"
	"slices"
	"testing"
	"time"
)

// A burst between two polls is divided by the nodes' speed, whether that comes from more workers or from shorter jobs.
func TestAssignFollowsCapacity(t *testing.T) {
	w := peerTracker{peers: map[string]*peerState{
		"slow":   {report: Report{Workers: 2}}, // an earlier release
		"wide":   {report: Report{Workers: 8, Service: time.Second}},
		"quick":  {report: Report{Workers: 2, Service: time.Second / 10}},
		"sealed": {report: Report{Workers: 64, Sealed: true}},
	}}
	nodes, now, got := []string{"slow", "wide", "quick", "sealed"}, time.Unix(1, 0), map[string]int{}
	if node := w.assign(nodes, 0, time.Second, now); node != "" {
		t.Errorf("an idle node gave its job to %s", node)
	}
	for range 300 {
		got[w.assign(nodes, math.MaxInt64, time.Second, now)]++
	}
	if got["slow"] != 20 || got["wide"] != 80 || got["quick"] != 200 {
		t.Errorf("the jobs went to %v", got)
	}
	if node := w.assign(nodes, time.Second, time.Second, now.Add(time.Minute)); node != "quick" {
		t.Errorf("among idle nodes, the job went to %q", node)
	}
}

// No copy on an inference node counts, not even the one on the node that received the data.
func TestCopyTargets(t *testing.T) {
	a, b, c, gpu := Member{Node: "a"}, Member{Node: "b"}, Member{Node: "c"}, Member{Node: "gpu", NoVote: true}
	for _, test := range []struct {
		members []Member
		node    string
		want    []string
		copies  int
	}{
		{nil, "a", nil, 0},
		{[]Member{a, gpu, {Node: "gone", Removed: true}}, "a", nil, 0},
		{[]Member{a, gpu}, "gpu", []string{"a"}, 1},
		{[]Member{a, b, c, gpu}, "a", []string{"b", "c"}, 1},
		{[]Member{a, b, c, gpu}, "gpu", []string{"a", "b", "c"}, 2},
	} {
		d := &Directory{}
		d.current.Store(&memberList{Members: test.members})
		if got, copies := d.CopyTargets(test.node); !slices.Equal(got, test.want) || copies != test.copies {
			t.Errorf("%s among %v: %d of %v", test.node, test.members, copies, got)
		}
	}
}

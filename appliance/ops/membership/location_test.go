package membership_test

import (
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestZoneMajority(t *testing.T) {
	for nodes, want := range map[string]string{ // each node is ROLE:SITE:ZONE
		"leader::a":                             "",
		"leader:: voter:: voter::":              "",
		"leader::a voter::b voter::c":           "",
		"leader::a voter::b":                    "",
		"leader::a voter::b voter::B":           "2 of 3",
		"leader::a voter::a voter::":            "2 of 3",
		"leader:x:a voter:y:a voter:z:a":        "",
		"leader:x:a voter::a voter:x:b":         "2 of 3",
		"leader::a inference::a joining::a":     "",
		"leader::a voter::a voter::b voter::b":  "",
		"leader::a voter::a voter::a joining::": "3 of 3",
	} {
		var o membership.Overview
		for node := range strings.FieldsSeq(nodes) {
			f := strings.Split(node, ":")
			o.Members = append(o.Members, membership.MemberStatus{Role: f[0], Location: audit.Location{Site: f[1], Zone: f[2]}})
		}
		if got := o.ZoneMajority(); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", nodes, got, want)
		}
	}
}

// restartAt restarts a node with another location, and with frequent probes.
func (n *node) restartAt(t *testing.T, l audit.Location) {
	t.Helper()
	n.stop()
	n.open(t, cluster.Restart)
	n.Location, n.ProbeInterval = l, 20*time.Millisecond
	n.run()
}

func (n *node) waitForAdvice(t *testing.T, text string, want bool) {
	t.Helper()
	testwait.For(t, "the advice about "+text, func() bool {
		return strings.Contains(n.advice(t), text) == want
	})
}

func TestStatusWarnsOfLocations(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := three(t)
	a, b, c := h.nodes[0], h.nodes[1], h.nodes[2]
	b.restartAt(t, audit.Location{Zone: "room 1", Site: "Zürich", Country: "CH"})
	c.restartAt(t, audit.Location{Zone: "room 1", Site: "Zürich", Country: "CH"})
	a.waitForAdvice(t, "are in the zone room 1", true)
	c.restartAt(t, audit.Location{})
	a.waitForAdvice(t, "are in the zone", false)

	// Only b and c are far apart, and a learns of it from their reports.
	b.distant.Store(&c.id)
	c.distant.Store(&b.id)
	a.waitForAdvice(t, "A round trip", true)
	if links := a.overview(t).SlowLinks(); !strings.HasSuffix(links, "between b and c") && !strings.HasSuffix(links, "between c and b") {
		t.Errorf("the slow links are %q", links)
	}
	b.distant.Store(nil)
	a.waitForAdvice(t, "A round trip", false)
}

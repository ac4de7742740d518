package health

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
)

// Release 0.5.0 would take the new wording of an old alarm for a new problem of the node that it upgrades.
func TestAdviceDoesNotRollBackAnUpgrade(t *testing.T) {
	o := &membership.Overview{Active: 6, Members: []membership.MemberStatus{{Member: membership.Member{Name: "server-1"}}}}
	p := membership.AlarmProblem(watch.Alarm{Kind: watch.SnapshotsUnreadable}, "server-1")
	words := func() []string {
		return strings.FieldsFunc(adviceLine(o, p), func(r rune) bool { return strings.ContainsRune(" :,;'", r) })
	}
	assert.NotContains(t, words(), "server-1", "words before finalisation")
	o.Active = 7
	assert.Contains(t, words(), "server-1", "words after finalisation")
}

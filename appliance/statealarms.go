package appliance

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gatehouse/cluster/watch"
	"gatehouse/store/state"
)

const (
	// faultAlarmFor is how long the alarm of a refused command stays: over any weekend.
	faultAlarmFor = 7 * 24 * time.Hour
	// parkedNamed is how many parked tasks an alarm names.
	parkedNamed = 5
)

// watchState raises the alarms that follow from the state, so that every node has them, also
// after a restart.
func (n *Node) watchState() {
	var fault, related string
	var parked []string
	err := n.state.View(func(v *state.View) (err error) {
		for _, t := range v.Parked(parkedNamed) {
			parked = append(parked, t.String())
		}
		if related, err = v.RelatedApprovals(v.Time()); err != nil {
			return err
		}
		f, err := v.LastFault()
		if err == nil && f.Version == v.Version() && time.Duration(v.Time()-f.AtNs) < faultAlarmFor {
			fault = fmt.Sprintf("%v at entry %d, %s", f.Type, f.Index, time.Unix(0, f.AtNs).UTC().Format(time.RFC3339))
		}
		return err
	})
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return // the node is about to stop
	}
	n.watch.Set(watch.CommandFault, fault != "", fault)
	n.watch.Set(watch.ApproversRelated, related != "", related)
	n.watch.Set(watch.TaskParked, len(parked) > 0, strings.Join(parked, "; "))
}

// appliedBy returns the last entry that a member has reported as applied.
func (n *Node) appliedBy(node string) uint64 {
	if !n.known.Load() {
		return 0
	}
	r, _ := n.members.Told(node)
	return r.Applied
}

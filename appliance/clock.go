package appliance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/pki"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// resumeClock tells the clock when the cluster last ran.
func (n *Node) resumeClock() error {
	return n.state.View(func(v *state.View) error {
		c, err := v.Clock()
		if !n.Demo { // a laptop's sleep looks like a jump, and a restart must get over it
			n.clock.Resume(clock.Record{At: time.Unix(0, v.LastTick()), Skew: time.Duration(c.Unconfirmed.GetSkewNs())})
		}
		return err
	})
}

// awaitTime waits until the node knows the cluster's time.
func (n *Node) awaitTime(ctx context.Context) error {
	for pause := time.Duration(0); !n.clock.Status().Known; pause = time.Second / 10 {
		if err := task.Sleep(ctx, pause); err != nil {
			return err
		}
		n.members.CompareClocks(ctx)
		n.members.YieldToOldNodes(ctx)
	}
	n.started = n.Now().Add(-n.Now().Sub(n.started))
	return nil
}

// checkCommandTime keeps a wrong time out of the log: this node's before it knows the cluster's, and that of a node that
// was paused, or whose release dates commands by its own clock.
func (n *Node) checkCommandTime(c *command.Command) error {
	if !n.clock.Status().Known {
		return errors.New("the node does not know the cluster's time yet")
	}
	ahead := time.Unix(0, c.ProposedAtNs).Sub(n.Now())
	if c.Proposer == n.proposer.Node || -clock.MaxStep < ahead && ahead < clock.Tolerance {
		return nil
	}
	return fmt.Errorf("the clock of %s is %s: correct it", n.directory.Name(c.Proposer), clock.Describe(ahead))
}

// stateTime returns the latest time that a command has had.
func (n *Node) stateTime() time.Time {
	ns, _ := state.Read(n.state, func(v *state.View) (int64, error) { return v.Time(), nil }) // the state reports its own errors
	return time.Unix(0, ns)
}

// describeSkew says how far this node's clock is from the majority's, or returns "" if it agrees or there is none.
func (n *Node) describeSkew() string {
	if s := n.clock.Status(); !s.Unconfirmed && s.Skew.Abs() > watch.MaxSkew {
		return clock.Describe(s.Skew)
	}
	return ""
}

// updateTimeAlarms raises or clears the alarms about the cluster's time.
func (n *Node) updateTimeAlarms() {
	s := n.clock.Status()
	n.watchdog.SetAlarm(watch.ClockUnconfirmed, s.Unconfirmed, n.members.DescribeClocks(s.Voters))
	at := n.stateTime()
	n.watchdog.SetAlarm(watch.ClockBehind, s.Known && !s.Unconfirmed && at.Sub(n.Now()) > clock.Tolerance,
		"the cluster's time stands at "+at.UTC().Format(time.RFC3339))
}

// mayDateCertificate reports whether this server's clock may date the API's certificate. While it may not, the node keeps
// the one that it has.
func (n *Node) mayDateCertificate(ca *command.Authority) bool {
	if _, exists := n.apiCertificate(); !exists || n.clock.Agrees() {
		return true
	}
	// A single node's clock may have gone back because it was corrected. People must be able to connect, and confirm it.
	s := n.clock.Status()
	issuer, err := pki.Parse(ca.GetCertificate())
	return s.Unconfirmed && len(s.Voters) == 1 && s.Skew < 0 && err == nil && pki.IsValidAt(issuer, n.clock.System())
}

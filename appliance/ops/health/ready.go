package health

import (
	"context"
	"fmt"
	"time"

	"gatehouse/store/state"
)

// ReadinessCheck is the result of one readiness check.
type ReadinessCheck struct {
	Name   string
	OK     bool
	Detail string
}

// readTimeout is how long the test read of the state may take before the node is considered not ready.
const readTimeout = 2 * time.Second

// Ready reports whether the node can do its work: it can make a consistent read of the state, has disk space,
// is unsealed, has loaded its models, galleries, lists and the current key-ring, and is not alone with a wrong clock or
// failed GPUs. A node with peers must also be set up and vote, because an orchestrator sends it customers, and stops the next
// node, as soon as it is ready.
func Ready(ctx context.Context, s Sources) (bool, []ReadinessCheck) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	read := make(chan error, 1)
	go func() {
		err := s.Node.Read(ctx)
		if err == nil {
			err = s.State.View(func(v *state.View) error { _, err := v.BootstrapRecord(); return err })
		}
		if err == nil && s.CheckServing != nil {
			err = s.CheckServing()
		}
		read <- err
	}()
	var err error
	select {
	case err = <-read:
	case <-ctx.Done():
		err = fmt.Errorf("no answer within %v", readTimeout)
	}
	voters := s.electorate()
	checks := []ReadinessCheck{
		{"read", err == nil, errorText(err)},
		{"disk", !s.Disk.Full(), ""},
		{"seal", !s.Keys.Sealed(), ""},
		{"models", true, ""},
		{"gallery", true, ""},
		{"keyring", s.HasCurrentRing(), ""},
		{"lists", true, ""},
		voters.checkClock(s.Alarms()),
		voters.checkDevices(s.Devices()),
	}
	checks[6].OK, checks[6].Detail = s.Lists.Ready()
	checks[3].OK, checks[3].Detail = s.Models.Ready()
	checks[4].OK, checks[4].Detail = s.Faces.Ready()
	if s.Disk.Full() {
		free, _ := s.Disk.Space()
		checks[1].Detail = fmt.Sprintf("%d MiB free: new evidence is refused", free>>20)
	}
	if !s.HasCurrentRing() {
		checks[5].Detail = "this node does not have the cluster's current key-ring yet, and no reachable node has provided it"
	}
	if s.Keys.Sealed() {
		checks[2].Detail = "sealed"
	}
	if s.Members.Peers.IsSet() {
		checks = append(checks, s.checkSetUp(), voters.checkVote())
	}
	ready := true
	for _, c := range checks {
		ready = ready && c.OK
	}
	return ready, checks
}

func (s Sources) checkSetUp() ReadinessCheck {
	if setUp, _ := state.Read(s.State, func(v *state.View) (bool, error) { return v.IsSetUp(), nil }); !setUp { // the check of the read has the error
		return ReadinessCheck{"setup", false, "the cluster is not set up: if 'gatehouse cluster found' was interrupted, repeat it"}
	}
	return ReadinessCheck{"setup", true, ""}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
	"gatehouse/engine/onnx"
)

// maxClockOffset is how far a ready node's clock may be from the majority's. A joining node has the same limit.
const maxClockOffset = time.Minute

// electorate is what a node knows of the voters. A node with a wrong clock or without its GPUs still works, so it steps
// back only for a majority that is better off. One fault, or the same one everywhere, then never empties a load balancer.
type electorate struct {
	voters int // including this node, if it votes
	votes  bool
	others []membership.PeerReport // of the other voters that are up
}

func (s Sources) electorate() (e electorate) {
	servers, _ := s.Node.Servers() // if Raft has stopped, the check of the read fails
	for _, server := range servers {
		if !server.Voter {
			continue
		}
		e.voters++
		e.votes = e.votes || server.ID == s.Members.Node
		if r, up := s.Members.LastReport(server.ID); up && server.ID != s.Members.Node {
			e.others = append(e.others, r)
		}
	}
	return e
}

// hasMajority reports whether a condition holds for more than half of all voters, without this node.
func (e electorate) hasMajority(holds func(membership.PeerReport) bool) bool {
	n := 0
	for _, r := range e.others {
		if holds(r) {
			n++
		}
	}
	return 2*n > e.voters
}

func (e electorate) checkVote() ReadinessCheck {
	if !e.votes {
		return ReadinessCheck{"vote", false, "this node does not vote yet: it must have caught up, and all other peers must run"}
	}
	return ReadinessCheck{"vote", true, ""}
}

// checkClock fails if most voters' clocks are far off on the same side of this node's. The voter with the middle
// clock therefore always passes.
func (e electorate) checkClock(alarms []watch.Alarm) ReadinessCheck {
	switch {
	case e.hasMajority(func(r membership.PeerReport) bool { return r.Behind > maxClockOffset }):
		return ReadinessCheck{"clock", false, "more than a minute ahead of most voters: check this server's time synchronisation"}
	case e.hasMajority(func(r membership.PeerReport) bool { return r.Behind < -maxClockOffset }):
		return ReadinessCheck{"clock", false, "more than a minute behind most voters: check this server's time synchronisation"}
	}
	if i := slices.IndexFunc(alarms, func(a watch.Alarm) bool { return a.Kind == watch.ClockBehind || a.Kind == watch.Skewed }); i >= 0 {
		return ReadinessCheck{"clock", true, fmt.Sprintf("%s (%s), but no majority is a minute away from this node", alarms[i].Kind, alarms[i].Detail)}
	}
	return ReadinessCheck{"clock", true, ""}
}

// checkDevices fails if all of this node's GPUs have failed, and most voters can take its work on theirs.
func (e electorate) checkDevices(gpus []onnx.DeviceStatus) ReadinessCheck {
	var failed []string
	for _, d := range gpus {
		if d.Problem != "" {
			failed = append(failed, d.Name+": "+d.Problem)
		}
	}
	detail := strings.Join(failed, "; ")
	switch {
	case len(failed) == 0 || len(failed) < len(gpus):
		return ReadinessCheck{"device", true, detail}
	case e.hasMajority(canRelieve):
		return ReadinessCheck{"device", false, detail}
	}
	return ReadinessCheck{"device", true, detail + "; the CPU does the work"}
}

// canRelieve reports whether a voter verifies on working GPUs. Its clock must agree with this node's, or else the two
// checks together could fail everywhere.
func canRelieve(r membership.PeerReport) bool {
	return r.CanVerify() && r.Behind.Abs() <= maxClockOffset && !slices.Contains(r.Alarms, watch.DeviceFailed) &&
		r.Sizing != nil && slices.ContainsFunc(r.Sizing.Current.Devices, func(name string) bool { return name != "cpu" })
}

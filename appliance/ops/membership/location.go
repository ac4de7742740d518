package membership

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/barrier"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// announceLocation records this node's zone, site and country in its member row if they have changed. It is repeated,
// because a cluster accepts them only once its upgrade is finalised.
func (s *Service) announceLocation(ctx context.Context) {
	if !s.isLocationOutdated() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*pollInterval)
	defer cancel()
	if s.Raft.Read(ctx) != nil || !s.isLocationOutdated() { // the node's state may have been behind
		return
	}
	l := s.Location
	change := &command.ChangeMember{Node: s.Node, Location: cmp.Or(command.NewLocation(l), &command.Location{})}
	_, err := s.Propose(ctx, access.Caller{}, command.Type_CHANGE_MEMBER, change, nil,
		&command.Event{Action: string(audit.NodeMemberChange), ObjectType: "node", ObjectId: s.Node, Result: string(audit.OK),
			Facts: map[string]string{"zone": l.Zone, "site": l.Site, "country": l.Country}})
	if err != nil && ctx.Err() == nil {
		s.Log.Warn("the cluster cannot be told this node's location yet", "error", err)
	}
}

// isLocationOutdated reports whether this node has a member row whose location can and must be changed.
func (s *Service) isLocationOutdated() (outdated bool) {
	err := s.view(func(v *state.View) error {
		m, err := v.Member(s.Node)
		outdated = err == nil && m.RemovedNs == 0 && barrier.CheckCluster(v) == nil && m.Location.Value() != s.Location
		return err
	})
	return err == nil && outdated
}

// sharesZone reports whether two nodes are in the same zone. Different sites may use the same name for their zones.
func sharesZone(a, b audit.Location) bool {
	return a.Zone != "" && strings.EqualFold(a.Zone, b.Zone) && (a.Site == "" || b.Site == "" || strings.EqualFold(a.Site, b.Site))
}

// ZoneMajority describes the majority of the voters that shares a zone, or returns "" if there is none. A single voter
// is not reported, because no other placement would help it.
func (o *Overview) ZoneMajority() string {
	var voters []*MemberStatus
	for i := range o.Members {
		if m := &o.Members[i]; m.Votes() {
			voters = append(voters, m)
		}
	}
	for _, m := range voters {
		var names []string
		for _, other := range voters {
			if sharesZone(m.Location, other.Location) {
				names = append(names, cmp.Or(other.Name, other.Node))
			}
		}
		if len(names) > 1 && len(names) > len(voters)/2 {
			return fmt.Sprintf("%d of %d voters (%s) are in the zone %s", len(names), len(voters), strings.Join(names, ", "), m.Location.Zone)
		}
	}
	return ""
}

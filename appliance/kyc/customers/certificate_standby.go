package customers

import (
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// addStandbys lists each standby like a node, because it holds the same data and keys. A standby that was made
// after the rotation r counts too: it may have started from an older copy of the state.
func (c *Certificate) addStandbys(standbys []*command.Standby, u *command.Subject, r *command.Renewal) {
	for _, s := range standbys {
		c.Names[s.Id] = "standby " + s.Name
		if s.RemovedNs == 0 {
			c.Standbys = append(c.Standbys, s.Id)
		}
		wiped := r.EndedNs != 0 && s.WipedUntil >= r.Until
		switch {
		case s.RemovedNs == 0 && wiped:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: s.Id, At: truncateToSecond(max(s.WipedNs, r.EndedNs))})
		case s.RemovedNs == 0:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: s.Id})
		case !wiped && s.RemovedNs > u.CreatedNs:
			c.Removed = append(c.Removed, audit.NodeErasure{Node: s.Id, At: truncateToSecond(s.RemovedNs)})
			c.FormerDisks = append(c.FormerDisks, state.DataDirRecord{Node: s.Id, Name: c.Names[s.Id], SinceNs: s.SinceNs, UntilNs: s.RemovedNs})
		}
	}
}

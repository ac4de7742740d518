package tenantkey

import (
	"cmp"
	"context"
	"sync"
	"time"
)

// The states of a protected tenant on a node.
const (
	Unlocked  = "unlocked"
	Unchecked = "unchecked" // the node serves the tenant, but its HSM does not answer
	Locked    = "locked"
	Unknown   = "unknown" // the node does not answer, or is sealed
)

// Status describes a protected tenant.
type Status struct {
	Tenant, Name, Label string
	Since               time.Time
	// SubjectsSince is the time from which no person's data can be decrypted without the key. It is zero until then.
	SubjectsSince time.Time
	// Complete means that this also holds for the tenant's users, settings and secrets.
	Complete bool
	Nodes    []NodeStatus
}

// NodeStatus is the state of a protected tenant on one node.
type NodeStatus struct {
	Node    string `json:"-"`
	Name    string `json:"-"`
	State   string `json:"state"`
	Problem string `json:"problem,omitempty"`
}

// Status returns the protected tenants, with their state on each member.
func (m *Manager) Status(ctx context.Context) (all []Status, err error) {
	if err := m.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	rows, err := m.protectedTenants()
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	nodes := m.members()
	answers := m.askStatus(ctx, nodes)
	for _, row := range rows {
		t, err := m.Keys.Tenant(row.Id, row.Key)
		if err != nil {
			return nil, err
		}
		_, unprotected, err := t.KeyProgress()
		if err != nil {
			return nil, err
		}
		s := Status{Tenant: row.Id, Name: row.Name, Label: row.HsmKey.Label, Since: time.Unix(0, row.HsmKey.SinceNs).UTC()}
		if ns := row.HsmKey.SubjectsNs; ns != 0 {
			s.SubjectsSince, s.Complete = time.Unix(0, ns).UTC(), !unprotected
		}
		for i, node := range nodes {
			told := answers[i][row.Id]
			s.Nodes = append(s.Nodes, NodeStatus{Node: node, Name: m.Name(node), State: cmp.Or(told.State, Unknown), Problem: told.Problem})
		}
		all = append(all, s)
	}
	return all, nil
}

// askStatus returns each node's status by tenant, or nil for a node that does not answer.
func (m *Manager) askStatus(ctx context.Context, nodes []string) []map[string]NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	answers := make([]map[string]NodeStatus, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			if node == m.Node {
				answers[i], _ = m.localStatus()
			} else if m.ask(ctx, node, StatusPath, nil, &answers[i]) != nil {
				answers[i] = nil
			}
		})
	}
	asking.Wait()
	return answers
}

// localStatus returns this node's status by tenant. It covers unprotected tenants too, because this node may not yet
// have applied the change that the asking node has.
func (m *Manager) localStatus() (map[string]NodeStatus, error) {
	rows, err := m.tenants()
	if err != nil {
		return nil, err
	}
	checks, all := m.lastChecks(), map[string]NodeStatus{}
	for _, row := range rows {
		t, err := m.Keys.Tenant(row.Id, row.Key)
		if err != nil {
			all[row.Id] = NodeStatus{State: Unknown, Problem: err.Error()}
			continue
		}
		s := NodeStatus{State: Unlocked}
		if err := checks[row.Id].err; err != nil {
			s = NodeStatus{State: Unchecked, Problem: err.Error()}
		}
		if t.Locked() {
			s.State = Locked
		}
		all[row.Id] = s
	}
	return all, nil
}

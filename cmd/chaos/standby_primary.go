package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/internal/process"
)

// diskSize returns the size of a machine's sparse disk, which leaves room for several copies of the state.
func (r *siteLoss) diskSize() int64 { return 4<<30 + int64(r.sessions)*(96<<10) }

// siteFlags returns the flags of every node in a site.
func siteFlags(site string) []string { return []string{"--workers", "1", "--site", site} }

// primarySite is the cluster that is lost.
type primarySite struct {
	*process.Cluster
	machines  []*testbed.Machine
	branchKey string
	approvers []string // keys of two platform administrators
	oldest    string   // a real verification, which is older than all other sessions
}

// formPrimary creates a cluster of three nodes that holds the sessions.
func (r *siteLoss) formPrimary(ctx context.Context) (err error) {
	p := &r.primary
	p.Cluster, err = process.Form(ctx, process.Config{Binary: r.binary, Dir: r.dir, Nodes: 3, Flags: siteFlags("primary"),
		Dial: r.bed.Dial, Tell: r.tell, Prepare: r.fill, Timeout: r.copyLimit(),
		Place: func(member *process.Member) error {
			m, err := r.bed.AddMachine(ctx, r.diskSize())
			if err == nil {
				m.Place(member)
				p.machines = append(p.machines, m)
			}
			return err
		}})
	return err
}

// fill creates the credentials and the sessions, while the first node is alone.
func (r *siteLoss) fill(ctx context.Context, c *process.Cluster) error {
	p, first := &r.primary, c.Members[0]
	admin, err := c.Only(c.Admin, first)
	if err != nil {
		return err
	}
	branch, err := process.CreateClient(ctx, admin, "branch", api.RoleOperator, api.RoleReviewer)
	if err != nil {
		return err
	}
	p.branchKey = *branch.Key
	for _, name := range []string{"first approver", "second approver"} {
		key, err := c.NewKey(ctx, name, api.RolePlatformAdmin)
		if err != nil {
			return err
		}
		p.approvers = append(p.approvers, key)
	}
	caller, err := c.Only(p.branchKey, first)
	if err != nil {
		return err
	}
	oldest, err := r.decide(ctx, caller, "oldest")
	if err != nil {
		return fmt.Errorf("the first verification: %w", err)
	}
	p.oldest = oldest.Id
	if err := first.Stop(); err != nil {
		return err
	}
	r.tell("%s is filled with %d sessions", first.Name, r.sessions)
	_, err = past.FillForCopying(ctx, os.Stdout, first.Data, past.Owner{Tenant: branch.Tenant, Client: branch.Client.Id},
		r.sessions/r.visits, r.visits)
	return err
}

// decide verifies the customer, and returns an error unless the session is decided.
func (r *siteLoss) decide(ctx context.Context, c *client.Client, key string) (*api.Session, error) {
	s, err := r.verify(ctx, c, key, "customer")
	if err == nil && s.Decision == nil {
		err = fmt.Errorf("session %s is %s", s.Id, s.State)
	}
	return s, err
}

// enableBackup enables the backup, and waits until it is complete.
func (r *siteLoss) enableBackup(ctx context.Context) error {
	admin, err := r.primary.Client(r.primary.Admin, 0)
	if err != nil {
		return err
	}
	if _, err := admin.EnableBackup(ctx, r.archive.request); err != nil {
		return fmt.Errorf("enabling the backup: %w", err)
	}
	return process.Await(ctx, "a complete backup", r.copyLimit(), func(ctx context.Context) error {
		b, err := admin.Backup(ctx)
		if err == nil && (b.StateCopiedAt == nil || b.PicturesMissing == nil || *b.PicturesMissing != 0) {
			return errors.New("it lacks the state or pictures")
		}
		return err
	})
}

// cutOff separates the primary from the archive and the standby. Its nodes still reach each other and their clients.
// It returns the function that reconnects them.
func (r *siteLoss) cutOff(ctx context.Context) (reconnect func() error, err error) {
	var cuts []*testbed.Fault
	for _, m := range r.primary.machines {
		for _, other := range []*testbed.Endpoint{r.archive.Endpoint, r.second.endpoint} {
			for _, way := range [][2]*testbed.Endpoint{{m.Endpoint, other}, {other, m.Endpoint}} {
				cut, err := r.bed.CutOneWay(ctx, way[0], way[1])
				if err != nil {
					return nil, err
				}
				cuts = append(cuts, cut)
			}
		}
	}
	return func() (err error) {
		for _, cut := range cuts {
			err = errors.Join(err, cut.End())
		}
		return err
	}, nil
}

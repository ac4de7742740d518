package sitetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/localcluster"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/eval/past"
)

// diskSize returns the size of a machine's sparse disk, which leaves room for several copies of the state.
func (r *run) diskSize() int64 { return 4<<30 + int64(r.Sessions)*(96<<10) }

// nodeFlags returns the flags of every node in a site.
func nodeFlags(site string) []string { return []string{"--workers", "1", "--site", site} }

// primary is the cluster that is lost.
type primary struct {
	*localcluster.Cluster
	machines  []*testbed.Machine
	branchKey string
	approvers []string // keys of two platform administrators
	oldest    string   // a real verification, which is older than all other sessions
}

// formPrimary creates a cluster of three nodes that holds the sessions.
func (r *run) formPrimary(ctx context.Context) (err error) {
	p := &r.primary
	p.Cluster, err = localcluster.Form(ctx, localcluster.Config{Binary: r.Binary, Dir: r.Dir, Nodes: 3, Flags: nodeFlags("primary"),
		Dial: r.bed.Dial, Tell: r.Tell, Prepare: r.fill, Timeout: r.copyLimit(),
		Host: func(string) (localcluster.Host, error) {
			m, err := r.bed.AddMachine(ctx, r.diskSize())
			p.machines = append(p.machines, m)
			return localcluster.OnMachine(m), err
		}})
	return err
}

// fill creates the credentials and the sessions, while the first node is alone.
func (r *run) fill(ctx context.Context, c *localcluster.Cluster) error {
	p, first := &r.primary, c.Nodes[0]
	admin, err := c.Only(c.Admin, first)
	if err != nil {
		return err
	}
	branch, err := admin.CreateClient(ctx, "", api.ClientRequest{Name: "branch", Roles: []api.Role{api.RoleOperator, api.RoleReviewer}})
	if err != nil {
		return err
	}
	p.branchKey = *branch.Key
	for _, name := range []string{"first approver", "second approver"} {
		made, err := admin.CreateClient(ctx, "", api.ClientRequest{Name: name, Roles: []api.Role{api.RolePlatformAdmin}})
		if err != nil {
			return err
		}
		p.approvers = append(p.approvers, *made.Key)
	}
	caller, err := c.Only(p.branchKey, first)
	if err != nil {
		return err
	}
	oldest, err := r.verify(ctx, caller, "oldest")
	if err != nil {
		return fmt.Errorf("the first verification: %w", err)
	}
	p.oldest = oldest.Id
	if err := c.Stop(first); err != nil {
		return err
	}
	r.Tell("%s is filled with %d sessions", first.Name, r.Sessions)
	_, err = past.FillForCopying(ctx, os.Stdout, first.Host.Data(), past.Owner{Tenant: branch.Tenant, Client: branch.Client.Id},
		r.Sessions/r.Visits, r.Visits)
	return err
}

// verify runs a verification with the real models, and returns the decided session. Repeating a key repeats nothing.
func (r *run) verify(ctx context.Context, c *client.Client, key string) (*api.Session, error) {
	document, err := newPicture(r.Document)
	if err != nil {
		return nil, err
	}
	selfie, err := newPicture(r.Selfie)
	if err != nil {
		return nil, err
	}
	request := r.sessionRequest()
	request.SubjectRef = new("customer")
	s, err := c.Verify(ctx, key, 30*time.Second, client.Verification{Session: request, DocumentFront: document, Selfie: selfie})
	for err == nil && (s.State == api.SessionStateSubmitted || s.State == api.SessionStateProcessing) {
		s, err = c.Session(ctx, s.Id, 30*time.Second)
	}
	if err == nil && s.Decision == nil {
		err = fmt.Errorf("session %s is %s", s.Id, s.State)
	}
	return s, err
}

// enableBackup enables the backup, and waits until it is complete.
func (r *run) enableBackup(ctx context.Context) error {
	admin, err := r.primary.Client(r.primary.Admin, 0)
	if err != nil {
		return err
	}
	if _, err := admin.EnableBackup(ctx, r.archive.request); err != nil {
		return fmt.Errorf("enabling the backup: %w", err)
	}
	return await(ctx, "a complete backup", r.copyLimit(), func(ctx context.Context) error {
		b, err := admin.Backup(ctx)
		if err == nil && (b.StateCopiedAt == nil || b.PicturesMissing == nil || *b.PicturesMissing != 0) {
			return errors.New("it lacks the state or pictures")
		}
		return err
	})
}

// cutOff separates the primary from the archive and the standby. Its nodes still reach each other and their clients.
// It returns the function that reconnects them.
func (r *run) cutOff(ctx context.Context) (reconnect func() error, err error) {
	var cuts []*testbed.Fault
	for _, m := range r.primary.machines {
		for _, other := range []*testbed.Endpoint{r.archive.Endpoint, r.standby.Endpoint} {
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

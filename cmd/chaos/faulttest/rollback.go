package faulttest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/backup"
)

// rollBack takes a snapshot of running nodes as a hypervisor would, calls meanwhile, and restarts them from the snapshot.
func (t *testCluster) rollBack(ctx context.Context, nodes []*node, meanwhile func() error) error {
	onDisks := func(kind Kind, do func(path, snapshot string) error) error {
		return t.during(ctx, kind, nodes, func() (err error) {
			for _, n := range nodes {
				for _, path := range []string{n.Data, n.Data + ".seal"} {
					err = errors.Join(err, do(path, path+".snapshot"))
				}
			}
			return err
		})
	}
	if err := onDisks(Pause, func(path, snapshot string) error { return process.Run(ctx, nil, "cp", "-a", path, snapshot) }); err != nil {
		return err
	}
	if err := meanwhile(); err != nil {
		return err
	}
	return onDisks(Kill, func(path, snapshot string) (err error) {
		if log := filepath.Join("raft", "log"); filepath.Ext(path) != ".seal" &&
			process.Run(ctx, nil, "diff", "-rq", filepath.Join(path, log), filepath.Join(snapshot, log)) == nil {
			err = fmt.Errorf("the log in %s has not changed since the snapshot: %w", path, errMissed)
		}
		return errors.Join(err, os.RemoveAll(path), os.Rename(snapshot, path))
	})
}

// enableBackup starts a backup outside the machines' disks. No other fault may then be mistaken for a rollback.
func (t *testCluster) enableBackup(ctx context.Context) error {
	secret, err := backup.NewSecret(rand.Reader)
	if err != nil {
		return err
	}
	r := api.BackupRequest{Target: filepath.Join(t.Dir, "backup"), KeysTarget: filepath.Join(t.Dir, "backup-keys"), Secret: secret.Text()}
	if err := errors.Join(os.Mkdir(r.Target, 0o700), os.Mkdir(r.KeysTarget, 0o700)); err != nil {
		return err
	}
	_, err = t.targets[0].admin.EnableBackup(ctx, r)
	return err
}

// rollBackCluster rolls all nodes back behind a revocation, a hold and an erasure. They must stop serving, and have all
// three once an administrator continues. It runs before a round's traffic, whose writes would be lost by design.
func (t *testCluster) rollBackCluster(ctx context.Context) error {
	officer, name := t.team.first[0], fmt.Sprintf("r%d-rollback", t.result.Number)
	held, err1 := officer.CreateSession(ctx, "", t.request(name+"-held"))
	erased, err2 := officer.CreateSession(ctx, "", t.request(name+"-erased"))
	leaver, err3 := officer.CreateClient(ctx, "", api.ClientRequest{Name: name, Roles: []api.Role{api.RoleOperator}})
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	revoked, err := t.cluster.Each(*leaver.Key)
	if err != nil {
		return err
	}
	err = t.rollBack(ctx, t.nodes, func() error {
		if err := process.Await(ctx, "a whole cluster", recoveryTime, t.steady); err != nil {
			return err
		}
		_, err1 := officer.SetHold(ctx, held.Subject, api.HoldRequest{Reason: t.canary})
		_, err2 := officer.EraseSubject(ctx, erased.Subject, api.ErasureReasonSubjectRequest)
		_, err3 := officer.RevokeClient(ctx, leaver.Client.Id)
		return errors.Join(err1, err2, err3, t.awaitBackup(ctx))
	})
	if err != nil {
		return err
	}
	if err := t.continueAfterRollback(ctx, held.Id); err != nil {
		return err
	}
	for i, n := range t.nodes {
		isRevoked := fact{"a key is revoked", func(ctx context.Context, _ *client.Client) (bool, error) {
			_, err := revoked[i].Session(ctx, held.Id, 0)
			return Status(err) == http.StatusUnauthorized, nil
		}}
		for _, f := range []fact{isRevoked, onHold(held.Subject, true), inState(erased.Id, api.SessionStateErased)} {
			if holds, err := f.holds(ctx, t.team.first[i]); err != nil || !holds {
				t.found(Lost, "on %s, after the rollback: %s: %v", n.Name, f.what, err)
			}
		}
	}
	return t.followNewEpoch(ctx)
}

// awaitBackup waits until the backup holds all that the first node has applied, because only that can reveal a rollback. A requested
// backup may end without it, for example while another node is due to write.
func (t *testCluster) awaitBackup(ctx context.Context) error {
	admin := t.targets[0].admin
	s, err := admin.Status(ctx)
	if err != nil {
		return err
	}
	return process.Await(ctx, "a backup", recoveryTime, func(ctx context.Context) error {
		b, err := admin.RunBackup(ctx)
		if err == nil && (b.Index == nil || *b.Index < s.AppliedIndex) {
			return fmt.Errorf("the backup lacks entry %d", s.AppliedIndex)
		}
		return err
	})
}

// continueAfterRollback checks that no node serves a session until the administrator continues, and waits until all do.
func (t *testCluster) continueAfterRollback(ctx context.Context, session string) error {
	for i, n := range t.nodes {
		t.expectProblem(ctx, n, "rolled_back")
		if _, err := t.team.first[i].Session(ctx, session, 0); err == nil {
			t.found(WrongValue, "%s serves a session although the cluster was rolled back", n.Name)
		}
	}
	limit, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	if _, err := t.targets[0].admin.ContinueAfterRollback(limit, false); err != nil {
		return err
	}
	return process.Await(ctx, "all nodes to serve", recoveryTime, func(ctx context.Context) error {
		for _, officer := range t.team.first {
			if _, err := officer.Session(ctx, session, 0); err != nil {
				return err
			}
		}
		return nil
	})
}

// followNewEpoch starts new copies of the audit logs, and keeps what the closed ones have recorded.
func (c *checker) followNewEpoch(ctx context.Context) error {
	closed := c.tenant
	c.tenant, c.system = newLog(c, api.LogTenant), newLog(c, api.LogSystem)
	c.tenant.events, c.tenant.creations, c.tenant.faces = closed.events, closed.creations, closed.faces
	return c.trustKeys(ctx)
}

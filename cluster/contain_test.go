package cluster_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"gatehouse/cluster"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/statetest"
)

// loseRow deletes the row of ses_1 from a closed node's state, so that erasing its subject fails. On every
// node this simulates a bug; on one node, corruption.
func loseRow(t *testing.T, dir string) {
	t.Helper()
	db, err := bolt.Open(filepath.Join(dir, "state.db"), 0o600, nil)
	must(t, err)
	must(t, db.Update(statetest.RemoveChecksums))
	must(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte("sessions")).Delete([]byte("ten_a\x00ses_1")) }))
	must(t, db.Close())
}

func erasure() *command.Command {
	c := commandOf(command.Type_ERASE_SUBJECT, &command.EraseSubject{Subject: "sub_ses_1"}, "subject.erase.restrict")
	c.Tenant = "ten_a"
	return c
}

// spoilt returns three nodes, of which some have lost the row.
func spoilt(t *testing.T, nodes ...int) *threeNodes {
	c := three(t)
	_, err := c.leader(t).node.Propose(t.Context(), create("ses_1"))
	must(t, err)
	c.same(t)
	for _, i := range nodes {
		c.nodes[i].crash(t)
		loseRow(t, c.nodes[i].dir)
		c.open(t, c.nodes[i], cluster.Restart)
	}
	return c
}

// lead makes a node the leader.
func (c *threeNodes) lead(t *testing.T, s *seat) {
	t.Helper()
	for now := c.leader(t); now != s; now = c.leader(t) {
		if err := now.node.TransferLeadership(t.Context(), s.id); err != nil {
			t.Log(err) // it is tried again
		}
	}
}

// awaitStop waits for a node to stop by itself, and takes it out of the cluster.
func (s *seat) awaitStop(t *testing.T) error {
	t.Helper()
	err := <-s.ran
	must(t, s.port.Close())
	s.port = nil
	t.Cleanup(func() { s.node.Close(); s.state.Close() })
	return err
}

func TestFaultOfASingleNodeIsRefused(t *testing.T) {
	m := founded(t)
	_, err := m.node.Propose(t.Context(), create("ses_1"))
	must(t, err)
	m.close(t)
	loseRow(t, m.dir)
	m = open(t, m.dir, false)
	defer m.close(t)
	a, err := m.node.Propose(t.Context(), erasure())
	require.NoError(t, err)
	require.Equal(t, string(state.Faulted), a.Refusal, "Refusal")
	_, err = m.node.Propose(t.Context(), create("ses_2"))
	must(t, err)
	has(t, m.state, "ses_2")
}

func TestSharedFaultIsRefusedByAll(t *testing.T) {
	t.Parallel()
	c := spoilt(t, 0, 1, 2)
	late := c.others(c.leader(t))[0]
	late.crash(t)
	late.port = nil
	a, err := c.leader(t).node.Propose(t.Context(), erasure())
	require.NoError(t, err)
	require.Equal(t, string(state.Faulted), a.Refusal, "Refusal")
	c.propose(t, c.leader(t))
	// The nodes that agreed still report it after a restart, to a node that returns much later.
	for _, s := range c.others(late) {
		s.crash(t)
		c.open(t, s, cluster.Restart)
	}
	c.open(t, late, cluster.Restart)
	c.propose(t, c.leader(t))
	must(t, late.node.WaitReady(t.Context()))
	c.same(t)
}

func TestDamageOfOneNodeStopsIt(t *testing.T) {
	for name, leader := range map[string]int{"the leader": 0, "a follower": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := spoilt(t, 0)
			damaged := c.nodes[0]
			c.lead(t, c.nodes[leader])
			if a, _ := c.nodes[leader].node.Propose(t.Context(), erasure()); a.GetRefusal() != "" {
				t.Errorf("the client is told %v", a)
			}
			if err := damaged.awaitStop(t); !errors.Is(err, state.ErrUnusable) {
				t.Errorf("it has stopped with %v", err)
			}
			leads := c.leader(t)
			c.propose(t, leads)
			must(t, leads.state.View(func(v *state.View) error {
				if u, err := v.Subject("ten_a", "sub_ses_1"); err != nil || u.ErasedNs == 0 {
					t.Errorf("the others have not erased the person: %v", err)
				}
				return nil
			}))
		})
	}
}

// With one node down and the other two disagreeing, neither is known to be right.
func TestUndecidedFaultWaits(t *testing.T) {
	t.Parallel()
	c := spoilt(t, 0)
	damaged, sound, away := c.nodes[0], c.nodes[1], c.nodes[2]
	c.lead(t, sound)
	away.crash(t)
	away.port = nil
	a, err := sound.node.Propose(t.Context(), erasure())
	must(t, err)
	c.propose(t, sound)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	for look := time.Tick(10 * time.Millisecond); damaged.node.UndecidedFault() != a.Index; {
		select {
		case <-look:
		case <-ctx.Done():
			t.Fatal("it does not say that it waits")
		}
	}
	damaged.crash(t) // it can be stopped meanwhile, and has applied nothing
	if applied, _ := damaged.state.Applied(); applied >= a.Index {
		t.Errorf("it has applied entry %d", applied)
	}
	c.open(t, damaged, cluster.Restart)
	c.open(t, away, cluster.Restart)
	if err := damaged.awaitStop(t); !errors.Is(err, state.ErrUnusable) {
		t.Errorf("it has stopped with %v", err)
	}
}

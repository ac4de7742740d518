package keyrotation_test

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"crypto/rand"

	"gatehouse/appliance/base/problem"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

func tenant() string { return id.New(id.Tenant, time.Now(), rand.Reader) }

// Concurrent changes through different nodes are serialised, and all succeed.
func TestChangesAtOnce(t *testing.T) {
	t.Parallel()
	c := three(t)
	before := c.same(t)
	type made struct {
		tenant  string
		wrapped []byte
	}
	var mu sync.Mutex
	var all []made
	var at sync.WaitGroup
	for _, n := range c.nodes {
		for range 3 {
			at.Go(func() {
				m := made{tenant: tenant()}
				var err error
				if m.wrapped, err = n.NewTenant(t.Context(), m.tenant); err != nil {
					t.Error(err)
					return
				}
				// It can be used where it was made, at once.
				if _, err := n.keys.Tenant(m.tenant, m.wrapped); err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				all = append(all, m)
			})
		}
	}
	at.Wait()
	if got := c.same(t) - before; got != 9 {
		t.Errorf("%d changes became active, want 9", got)
	}
	for _, n := range c.nodes {
		for _, m := range all {
			if _, err := n.keys.Tenant(m.tenant, m.wrapped); err != nil {
				t.Errorf("a tenant is lost: %v", err)
			}
		}
	}
}

// Rotated and retired through a follower, the keys are the same everywhere.
func TestSigningKeys(t *testing.T) {
	t.Parallel()
	c := three(t)
	f := c.followers(t)[0]
	old, fresh, err := f.RotateSigning(t.Context())
	must(t, err)
	assert.NotEqual(t, fresh.ID, old.ID, "old.ID")
	must(t, f.RetireSigning(t.Context(), old.ID))
	c.same(t)
	for _, n := range c.nodes {
		if got := active(n); !slices.Equal(got, []uint32{fresh.ID}) {
			t.Errorf("%v sign, want %d", got, fresh.ID)
		}
	}
	if err := f.RetireSigning(t.Context(), fresh.ID); err == nil {
		t.Error("the last signing key is gone")
	}
	if got := active(c.leader(t)); !slices.Equal(got, []uint32{fresh.ID}) {
		t.Errorf("%v sign, want %d", got, fresh.ID)
	}
}

// active returns a node's active signing keys.
func active(n *node) (all []uint32) {
	for _, k := range n.keys.SigningKeys() {
		if k.State != "retired" {
			all = append(all, k.ID)
		}
	}
	return all
}

// If the leader crashes after the peers stored a prepared key-ring, it never becomes active, and the next
// change succeeds and removes it.
func TestLeaderDiesBeforeTheAgreement(t *testing.T) {
	t.Parallel()
	c := three(t)
	before := c.same(t)
	dead := c.leader(t)
	sum := dead.keys.RingSum()
	dead.before = func(cmd *command.Command) error {
		if cmd.Type != command.Type_SET_RING {
			return nil
		}
		dead.port.Close()
		return unavailable()
	}
	_, err := dead.NewTenant(t.Context(), tenant())
	assert.ErrorIs(t, err, errCut)
	if dead.keys.RingSum() != sum {
		t.Error("the leader uses what was not committed")
	}
	dead.stop()
	for _, n := range c.nodes {
		if n != dead {
			assert.Len(t, n.files(t), 2, "files")
			assert.Equal(t, sum, n.keys.RingSum(), "RingSum")
		}
	}
	name := tenant()
	by := c.followers(t)[0]
	wrapped, err := by.NewTenant(t.Context(), name)
	must(t, err)
	if got := c.same(t); got != before+1 {
		t.Errorf("serial %d after %d", got, before)
	}
	dead.before = nil
	dead.open(t, cluster.Restart)
	must(t, dead.raft.WaitReady(t.Context()))
	c.same(t)
	if _, err := dead.keys.Tenant(name, wrapped); err != nil {
		t.Error(err)
	}
}

// If the leader crashes after the commit but before learning of it, the peers have the key-ring, and it
// fetches it after its restart.
func TestLeaderDiesAfterTheAgreement(t *testing.T) {
	t.Parallel()
	c := three(t)
	before := c.same(t)
	dead := c.leader(t)
	dead.before = func(cmd *command.Command) error {
		if cmd.Type != command.Type_SET_RING {
			return nil
		}
		if _, err := dead.raft.Propose(t.Context(), cmd); err != nil {
			t.Error(err)
		}
		return unavailable()
	}
	_, err := dead.NewTenant(t.Context(), tenant())
	assert.ErrorIs(t, err, errCut)
	dead.before = nil
	dead.stop()
	if got := c.same(t); got != before+1 {
		t.Errorf("serial %d after %d", got, before)
	}
	dead.open(t, cluster.Restart)
	must(t, dead.raft.WaitReady(t.Context()))
	c.same(t)
}

// A key-ring that no peer has stored is not committed. The error explains this, and nothing changes.
func TestNobodyElseKeepsIt(t *testing.T) {
	t.Parallel()
	c := three(t)
	before := c.same(t)
	leader := c.leader(t)
	followers := c.followers(t)
	for _, n := range followers {
		n.deaf.Store(true)
	}
	for _, by := range c.nodes { // a follower returns the same error
		_, err := by.NewTenant(t.Context(), tenant())
		var p *problem.Problem
		require.ErrorAs(t, err, &p)
		assert.Equal(t, problem.Unavailable, p.Kind, "Kind")
		assert.Contains(t, p.Detail, "no other member has stored the new key-ring")
	}
	if got := c.same(t); got != before {
		t.Errorf("serial %d after %d", got, before)
	}
	followers[0].deaf.Store(false) // one is enough
	if _, err := leader.NewTenant(t.Context(), tenant()); err != nil {
		t.Error(err)
	}
	followers[1].deaf.Store(false)
	if got := c.same(t); got != before+1 {
		t.Errorf("serial %d after %d", got, before)
	}
}

// A node that was down reports that it lacks the active key-ring as soon as it learns of it, and fetches it
// from any peer.
func TestAwayMeanwhile(t *testing.T) {
	t.Parallel()
	c := three(t)
	c.same(t)
	away := c.followers(t)[0]
	away.stop()
	by := c.leader(t)
	name := tenant()
	wrapped, err := by.NewTenant(t.Context(), name)
	must(t, err)
	_, _, err = by.RotateSigning(t.Context())
	must(t, err)
	for _, n := range c.nodes {
		n.deaf.Store(true) // no peer can send it one
	}
	away.open(t, cluster.Restart)
	must(t, away.raft.WaitReady(t.Context()))
	if away.HasCurrentRing() {
		t.Error("an older key-ring is taken for the active one")
	}
	assert.ErrorContains(t, away.Sync(t.Context()), "no member has the key-ring")
	for _, n := range c.nodes {
		n.deaf.Store(false)
	}
	c.same(t)
	if _, err := away.keys.Tenant(name, wrapped); err != nil {
		t.Error(err)
	}
}

// A hung member does not block a change that another member has stored.
func TestAMemberThatHangs(t *testing.T) {
	t.Parallel()
	c := three(t)
	c.same(t)
	hangs := c.followers(t)[0]
	hangs.hung.Store(true)
	_, err := c.leader(t).NewTenant(t.Context(), tenant()) // it hangs until this is done
	must(t, err)
	hangs.hung.Store(false)
	c.same(t)
}

// A key-ring from a peer is validated.
func TestWhatIsNoKeyRing(t *testing.T) {
	t.Parallel()
	c := three(t)
	before := c.same(t)
	n, to := c.nodes[0], c.nodes[1]
	file, err := n.keys.RingFile()
	must(t, err)
	good := strings.Repeat("0", 64)
	for _, one := range []struct {
		method, path, body string
		status             int
	}{
		{"PUT", "/keyring/" + good, string(file), http.StatusServiceUnavailable}, // wrong checksum
		{"PUT", "/keyring/" + good, "", http.StatusServiceUnavailable},
		{"PUT", "/keyring/x", string(file), http.StatusBadRequest},
		{"PUT", "/keyring/" + good[:62], string(file), http.StatusBadRequest},
		{"GET", "/keyring/" + good, "", http.StatusNotFound},
		{"POST", "/keyring-change", "{", http.StatusServiceUnavailable},
		{"POST", "/keyring-change", strings.Repeat(" ", 2<<10), http.StatusServiceUnavailable},
	} {
		r, err := http.NewRequestWithContext(t.Context(), one.method, one.path, strings.NewReader(one.body))
		must(t, err)
		a, err := n.port.Do(peer.RPC, to.id, r)
		must(t, err)
		a.Body.Close()
		if a.StatusCode != one.status {
			t.Errorf("%s %s: %d, want %d", one.method, one.path, a.StatusCode, one.status)
		}
	}
	if got := c.same(t); got != before || slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.HasCurrentRing() }) {
		t.Errorf("serial %d after %d", got, before)
	}
}

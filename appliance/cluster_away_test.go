package appliance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testwait"
)

// nodeOtherThan returns a node that is not among the given ones.
func (c *testCluster) nodeOtherThan(than ...*appliancetest.Node) *appliancetest.Node {
	for _, n := range c.Nodes {
		free := true
		for _, o := range than {
			free = free && n != o
		}
		if free {
			return n
		}
	}
	return nil
}

// restart starts a node that was down, and waits until all nodes vote and respond.
func (c *testCluster) restart(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	c.StartAgain(t, n)
	n.Serving(t)
	c.Steady(t, 3)
}

// testNewTenant checks that a tenant created through a follower is usable at once on every node.
func (c *testCluster) testNewTenant(t *testing.T) {
	leader, followers := c.Leader(t), c.Followers(t)
	for round := range 4 {
		by := followers[round%2]
		home := by.Tenant(t)
		for i, n := range []*appliancetest.Node{c.nodeOtherThan(by, leader), leader, by} {
			admin := n.At(home.Admin)
			a := admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": fmt.Sprint("operator ", i), "roles": []string{"operator"}}))
			if a.Status != 201 {
				t.Fatalf("round %d: a credential of a new tenant, at node %d: %d %s", round, i, a.Status, a.Body)
			}
			op := n.As(a.Text(t, "key"))
			if a := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer"))); a.Status != 201 {
				t.Errorf("round %d: a session of a new tenant, at node %d: %d %s", round, i, a.Status, a.Body)
			}
		}
	}
}

// readKeyRings returns the key-ring files on a node's disk.
func readKeyRings(t *testing.T, n *appliancetest.Node) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(n.Data, "*keyring*"))
	require.NoError(t, err)
	all := map[string]string{}
	for _, f := range files {
		b, err := os.ReadFile(f)
		require.NoError(t, err)
		all[filepath.Base(f)] = string(b)
	}
	return all
}

// waitForEqualKeyRings checks that all nodes have the same key-ring, and no other on disk.
func (c *testCluster) waitForEqualKeyRings(t *testing.T) {
	t.Helper()
	var all []map[string]string
	testwait.Until(t, func() bool {
		all = nil
		for _, n := range c.Nodes {
			all = append(all, readKeyRings(t, n))
		}
		for _, r := range all {
			if len(r) != 1 || r["keyring"] != all[0]["keyring"] {
				return false
			}
		}
		return true
	}, func() string {
		var names []string
		for _, r := range all {
			for name, b := range r {
				names = append(names, fmt.Sprintf("%s (%d bytes)", name, len(b)))
			}
		}
		return fmt.Sprintf("one key-ring on all nodes: %v", names)
	})
}

// checkpointSigners returns the signers of a node's checkpoint.
func checkpointSigners(t *testing.T, n *appliancetest.Node) string {
	t.Helper()
	b := string(n.Home.Admin.Do(t, "GET", "/v1/audit/checkpoint?log=system", nil).Want(t, 200).Body)
	var signers []string
	for line := range strings.SplitSeq(b, "\n") {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "—" {
			signers = append(signers, f[2][:5]) // the key's hash has 32 bits; the sixth character has bits of the signature
		}
	}
	return strings.Join(signers, " ")
}

// testSigningKeyRotation checks that key rotation and retirement through a follower reach all nodes, including one that
// was down.
func (c *testCluster) testSigningKeyRotation(t *testing.T) {
	same := func(what string, keys int, nodes ...*appliancetest.Node) string {
		t.Helper()
		var all []string
		for _, n := range nodes {
			all = append(all, checkpointSigners(t, n))
		}
		for _, s := range all {
			assert.Equal(t, all[0], s, "%s: result", what)
			assert.Len(t, strings.Fields(s), keys, "%s: result", what)
		}
		return all[0]
	}
	first := same("before", 1, c.Nodes...)
	follower := c.Followers(t)[0]
	admin := follower.Home.Admin
	admin.Do(t, "POST", "/v1/audit/keys/rotate", nil).Want(t, 200)
	same("rotated", 2, c.Nodes...)
	admin.Do(t, "POST", "/v1/audit/keys/retire?early=true", nil).Want(t, 200)
	if now := same("retired", 1, c.Nodes...); now == first {
		t.Error("the same key signs")
	}
	c.waitForEqualKeyRings(t)

	away := c.nodeOtherThan(c.Leader(t), follower)
	c.Stop(t, away)
	admin.Do(t, "POST", "/v1/audit/keys/rotate", nil).Want(t, 200)
	admin.Do(t, "POST", "/v1/audit/keys/retire?early=true", nil).Want(t, 200)
	home := follower.Tenant(t)
	made := home.Key(t, access.Operator).Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 201)
	reviewer := home.Key(t, access.Reviewer)
	c.StartAgain(t, away)
	// Its first successful response must already be correct.
	testwait.Until(t, func() bool {
		a, err := away.At(reviewer).Send(away.At(reviewer).Request(t, "GET", "/v1/subjects/"+made.Text(t, "subject"), nil, "Purpose: review"))
		require.NoError(t, err)
		if a.Status != 200 && a.Status != 503 {
			t.Fatalf("a node that was away says %d %s", a.Status, a.Body)
		}
		return a.Status == 200
	}, func() string { return "the node serves" })
	same("after a node was away", 1, c.Nodes...)
	c.waitForEqualKeyRings(t)
	c.Steady(t, 3)
}

// testErasure checks that an erasure reaches all nodes, including those that were down.
func (c *testCluster) testErasure(t *testing.T) {
	home := c.Nodes[0].Tenant(t)
	op, review, compliance := home.Key(t, access.Operator), c.clientPerNode(home.Key(t, access.Reviewer)), c.clientPerNode(home.Key(t, access.Compliance))
	selfie := appliancetest.Evidence(t).Selfie
	found := func(n int) int {
		t.Helper()
		a := compliance[n].Do(t, "POST", "/v1/faces/search", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: selfie}),
			"Purpose: review").Want(t, 200)
		var f struct {
			Subjects struct{ Candidates []any }
		}
		a.JSON(t, &f)
		return len(f.Subjects.Candidates)
	}
	person := func() (session, subject string, pictures map[string]bool) {
		t.Helper()
		before := c.countCopies(t)
		id := op.Filled(t)
		op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
		a := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		require.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
		pictures = map[string]bool{}
		testwait.Until(t, func() bool { // on all disks
			for _, n := range c.Nodes {
				n.Appliance().Replica().Wake()
			}
			whole := 0
			for name, n := range c.countCopies(t) {
				if before[name] == 0 {
					pictures[name] = true
					if n == 3 {
						whole++
					}
				}
			}
			return whole == 2
		}, func() string { return "two pictures on all disks" })
		for i := range c.Nodes {
			if n := found(i); n != 1 {
				t.Errorf("node %d finds %d faces", i, n)
			}
		}
		return id, a.Text(t, "subject"), pictures
	}
	gone := func(i int, session string, pictures map[string]bool) {
		t.Helper()
		for _, what := range []string{"result", "evidence/selfie"} {
			if a := review[i].Do(t, "GET", "/v1/sessions/"+session+"/"+what, nil, "Purpose: review"); a.Status != 410 {
				t.Errorf("node %d: %s of an erased person: %d %s", i, what, a.Status, a.Body)
			}
		}
		if n := found(i); n != 0 {
			t.Errorf("node %d finds %d faces of an erased person", i, n)
		}
		testwait.Until(t, func() bool {
			for name := range blobNames(t, c.Nodes[i]) {
				if pictures[name] {
					return false
				}
			}
			return true
		}, func() string { return fmt.Sprintf("node %d: the pictures of an erased person are gone", i) })
	}
	session, subject, pictures := person()
	by := c.Nodes[2].At(home.Key(t, access.Compliance))
	by.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	for i := range c.Nodes {
		gone(i, session, pictures)
	}

	session, subject, pictures = person()
	away := c.Nodes[1]
	c.Stop(t, away)
	by.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	c.restart(t, away)
	for i := range c.Nodes {
		gone(i, session, pictures)
	}
}

// testNoQuorum checks that a node without a quorum reports its status and acknowledges nothing. Started alone, it
// reports that it is waiting.
func (c *testCluster) testNoQuorum(t *testing.T) {
	n := c.Nodes[0]
	op := n.Home.Key(t, access.Operator)
	session := op.Create(t)
	for _, other := range c.Nodes[1:] {
		c.kill(t, other)
	}
	// Until it notices that they are down, it assumes a leader change.
	testwait.Until(t, func() bool {
		s := n.ClusterStatus(t)
		return !s.Quorum && len(s.Members) == 3 && len(s.Advice) > 0 && strings.Contains(s.Advice[0], "not a majority")
	}, func() string { return fmt.Sprintf("the node sees that it is alone: %+v", n.ClusterStatus(t)) })
	n.Anonymous().Do(t, "GET", "/livez", nil).Want(t, 200)
	if a := n.Home.Admin.Do(t, "GET", "/readyz", nil); a.Status != 503 {
		t.Errorf("ready without a majority: %d %s", a.Status, a.Body)
	}
	n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200)
	if a := op.Do(t, "GET", "/v1/sessions/"+session, nil); a.Problem(t) != "unavailable" {
		t.Errorf("a session without a majority: %d %s", a.Status, a.Body)
	}

	c.kill(t, n)
	c.StartAgain(t, n)
	n.Anonymous().Do(t, "GET", "/livez", nil).Want(t, 200)
	for _, what := range []string{"/readyz", "/v1/status", "/v1/cluster", "/v1/sessions/" + session, "/nowhere"} {
		a := n.Home.Admin.Do(t, "GET", what, nil)
		assert.Equal(t, 503, a.Status, "%s while it waits: Status: %s", what, a.Body)
		assert.Equal(t, "unavailable", a.Problem(t), "%s while it waits: Problem", what)
		assert.NotEmpty(t, a.Text(t, "next"), "%s while it waits: next", what)
	}
	if !n.Appliance().Members().Local().Starting {
		t.Error("the node does not report that it is starting")
	}
	for _, other := range c.Nodes[1:] {
		c.StartAgain(t, other)
	}
	for _, one := range c.Nodes {
		one.Serving(t)
	}
	c.Steady(t, 3)
	testwait.For(t, "all nodes to report that they serve", func() bool {
		return !strings.Contains(string(n.Home.Admin.Do(t, "GET", "/v1/cluster", nil).Want(t, 200).Body), `"starting"`)
	})
	op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200)
}

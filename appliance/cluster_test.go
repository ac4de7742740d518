package appliance_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/offline"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// TestCluster checks a three-node cluster's guarantees to its clients. Each part but the last leaves all
// three running and voting.
func TestCluster(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := &testCluster{Cluster: appliancetest.StartCluster(t, appliancetest.Config(allowLocalWebhooks), appliancetest.Config(frequentBackups)),
		backup: offline.Source{Target: t.TempDir(), Keys: t.TempDir()}}
	for _, part := range []struct {
		name string
		do   func(*testCluster, *testing.T)
	}{
		{"evidence and decision", (*testCluster).testDecision},
		{"progress as it is watched", (*testCluster).testProgressEvents},
		{"copies of pictures", (*testCluster).testPictureReplication},
		{"a tenant made through a follower", (*testCluster).testNewTenant},
		{"a policy of a tenant", (*testCluster).testPolicies},
		{"names on screening lists", (*testCluster).testScreening},
		{"a revoked credential", (*testCluster).testRevocation},
		{"one key on two nodes", (*testCluster).testIdempotencyKey},
		{"one face on two nodes", (*testCluster).testConcurrentDuplicate},
		{"webhooks", (*testCluster).testWebhooks},
		{"people who sign in", (*testCluster).testSignIn},
		{"a draining node", (*testCluster).testDraining},
		{"signing keys", (*testCluster).testSigningKeyRotation},
		{"erasure", (*testCluster).testErasure},
		{"pictures that one node lacks", (*testCluster).testMissingPictures},
		{"a node that is sealed", (*testCluster).testSealedNode},
		{"rotation of the authority", (*testCluster).testAuthorityRotation},
		{"a node that stops in order", (*testCluster).testGracefulStop},
		{"a node that is cut off", (*testCluster).testPartitionedLeader},
		{"a node without the others", (*testCluster).testNoQuorum},
		{"two nodes that are lost for good", (*testCluster).testRecovery},
		{"all that were left are lost", (*testCluster).testRestore},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.do(c, t) }) {
			break // it may have left the cluster as no other part expects it
		}
	}
}

// testCluster is the test cluster.
type testCluster struct {
	*appliancetest.Cluster
	backup offline.Source // its backup
}

// operators returns a client for each node, all with the same credential.
func (c *testCluster) operators(t *testing.T) []*appliancetest.Client {
	return c.clientPerNode(c.Nodes[0].Home.Key(t, access.Operator))
}

// clientPerNode returns a copy of the client for each node.
func (c *testCluster) clientPerNode(client *appliancetest.Client) (all []*appliancetest.Client) {
	for _, n := range c.Nodes {
		all = append(all, n.At(client))
	}
	return all
}

// sessionRow returns a session's row on a node.
func sessionRow(t *testing.T, n *appliancetest.Node, tenant, id string) *command.Session {
	t.Helper()
	var s *command.Session
	err := n.Appliance().State().View(func(v *state.View) (err error) { s, err = v.Session(tenant, id); return err })
	require.NoError(t, err)
	return s
}

// submitNewSessionTo submits a session for a subject reference, with its job assigned to a given node.
func submitNewSessionTo(t *testing.T, op *appliancetest.Client, home *appliancetest.Tenant, through, to *appliancetest.Node, reference string) string {
	t.Helper()
	id := op.FilledOf(t, reference)
	submitTo(t, op, home, through, to, id)
	return id
}

// submitTo submits a session for a node.
func submitTo(t *testing.T, op *appliancetest.Client, home *appliancetest.Tenant, through, to *appliancetest.Node, id string) {
	t.Helper()
	caller := callerOf(home, op)
	_, err := through.Appliance().Records().Propose(t.Context(), caller, command.Type_SUBMIT, &command.Submit{Session: id, Node: to.ID(t)},
		nil, proposal.Event(caller, audit.SessionSubmit, "session", id))
	require.NoError(t, err)
}

// blobNames returns the names of the pictures on a node's disk.
func blobNames(t *testing.T, n *appliancetest.Node) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	err := filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // it was removed meanwhile
			return nil
		}
		if err == nil && d.Type().IsRegular() && len(d.Name()) == 64 {
			all[d.Name()] = true
		}
		return err
	})
	require.NoError(t, err)
	return all
}

// countCopies returns the number of disks that hold each picture.
func (c *testCluster) countCopies(t *testing.T) map[string]int {
	t.Helper()
	all := map[string]int{}
	for _, n := range c.Nodes {
		for name := range blobNames(t, n) {
			all[name]++
		}
	}
	return all
}

// testDecision uploads evidence through two nodes, submits through the second, waits at the third, and reads
// through all.
func (c *testCluster) testDecision(t *testing.T) {
	ops := c.operators(t)
	p := appliancetest.Evidence(t)
	id := ops[0].Create(t)
	before := c.countCopies(t)
	for i, picture := range [][]byte{p.Document, p.Selfie} {
		ops[i].Put(t, id, []string{"document_front", "selfie"}[i], picture).Want(t, 200)
		now := c.countCopies(t) // at the time of the response
		fresh := 0
		for name, n := range now {
			if before[name] == 0 {
				if fresh++; n < 2 {
					t.Errorf("an acknowledged picture is on %d disks", n)
				}
			}
		}
		if fresh != 1 {
			t.Errorf("%d new pictures on the disks after one was put", fresh)
		}
		before = now
	}
	c.Nodes[2].Appliance().Jobs().Pause() // another one decides
	waits := make(chan *appliancetest.Response, 1)
	r := ops[2].Request(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil)
	go func() {
		a, err := ops[2].Send(r)
		assert.NoError(t, err)
		waits <- a
	}()
	ops[1].Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
	told := <-waits
	c.Nodes[2].Appliance().Jobs().Resume()
	if told == nil {
		t.Fatal("who waits has no answer")
	}
	if told = ops[2].Decided(t, told); told.Text(t, "state") != "approved" {
		t.Errorf("who waits at a third node was told %s", told.Body)
	}
	reviewers := c.clientPerNode(c.Nodes[0].Home.Key(t, access.Reviewer))
	var sessions, results [][]byte
	for i := range c.Nodes { // before reading the results, which is audited and changes the log size that a session reports
		sessions = append(sessions, ops[i].Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Body)
	}
	for i := range c.Nodes {
		results = append(results, reviewers[i].Do(t, "GET", "/v1/sessions/"+id+"/result", nil, "Purpose: review").Want(t, 200).Body)
		for slot, picture := range map[string][]byte{"document_front": p.Document, "selfie": p.Selfie} {
			a := reviewers[i].Do(t, "GET", "/v1/sessions/"+id+"/evidence/"+slot, nil, "Purpose: review").Want(t, 200)
			if !bytes.Equal(a.Body, picture) {
				t.Errorf("node %d gives another %s", i, slot)
			}
		}
	}
	for i := range c.Nodes {
		assert.Equal(t, sessions[0], sessions[i], "node %d answers otherwise: sessions[i]", i)
		assert.Equal(t, results[0], results[i], "node %d answers otherwise: results[i]", i)
	}
	if got := sessionRow(t, c.Nodes[0], c.Nodes[0].Home.ID, id).Node; got == c.Nodes[2].ID(t) {
		t.Error("the node whose workers pause has decided")
	}
}

// testProgressEvents checks that a change through one node reaches a watcher on another at once.
func (c *testCluster) testProgressEvents(t *testing.T) {
	ops := c.operators(t)
	id := ops[0].Create(t)
	watch := c.Nodes[2].Dial(t, nil)
	a, err := watch.Do(ops[2].Request(t, "GET", "/v1/sessions/"+id+"/events", nil))
	require.NoError(t, err)
	defer a.Body.Close()
	told := make(chan string, 16)
	go func() {
		defer close(told)
		for lines := bufio.NewScanner(a.Body); lines.Scan(); {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				told <- data
			}
		}
	}()
	next := func(what string) {
		t.Helper()
		select {
		case data := <-told:
			if !strings.Contains(data, what) {
				t.Errorf("%s, want %s", data, what)
			}
		case <-time.After(5 * time.Minute):
			t.Errorf("who watches at another node is not told of %s", what)
		}
	}
	next(`"created"`)
	ops[0].Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	next(`"selfie"`)
}

// testPictureReplication checks that, after healing, each picture is on all disks.
func (c *testCluster) testPictureReplication(t *testing.T) {
	testwait.Until(t, func() bool {
		for _, n := range c.Nodes {
			n.Appliance().Replica().Wake()
		}
		for _, n := range c.countCopies(t) {
			if n < len(c.Nodes) {
				return false
			}
		}
		return true
	}, func() string {
		return fmt.Sprintf("each picture on all nodes: %v", slices.Collect(maps.Values(c.countCopies(t))))
	})
}

// testRevocation checks that a credential revoked on one node is rejected by all.
func (c *testCluster) testRevocation(t *testing.T) {
	home := c.Nodes[0].Home
	for round := range 20 {
		key := home.NewKey(t, access.Operator)
		at := c.clientPerNode(key)
		for i := range at {
			at[i].Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
		}
		by := round % len(c.Nodes)
		c.Nodes[by].At(home.Admin).Do(t, "DELETE", "/v1/clients/"+key.ID, nil).Want(t, 200)
		for i := range at {
			if a := at[(by+1+i)%len(at)].Do(t, "GET", "/v1/sessions", nil); a.Status != 401 {
				t.Errorf("round %d: revoked by node %d, and node %d answers %d", round, by, (by+1+i)%len(at), a.Status)
			}
		}
	}
}

// sendConcurrently sends requests concurrently.
func sendConcurrently(t *testing.T, requests ...func() *appliancetest.Response) []*appliancetest.Response {
	t.Helper()
	all := make([]*appliancetest.Response, len(requests))
	begin, done := make(chan struct{}), make(chan struct{})
	for i, do := range requests {
		go func() {
			<-begin
			all[i] = do()
			done <- struct{}{}
		}()
	}
	close(begin)
	for range requests {
		<-done
	}
	return all
}

// prepareRequest sends a request without Do's fatal checks.
func prepareRequest(t *testing.T, c *appliancetest.Client, method, path string, body *appliancetest.Body, headers ...string) func() *appliancetest.Response {
	r := c.Request(t, method, path, body, headers...)
	return func() *appliancetest.Response {
		a, err := c.Send(r)
		if err != nil {
			t.Error(err)
			return &appliancetest.Response{}
		}
		return a
	}
}

// testIdempotencyKey checks that concurrent requests to two nodes with one idempotency key have one effect and the same
// response.
func (c *testCluster) testIdempotencyKey(t *testing.T) {
	home := c.Nodes[0].Home
	admin, ops := c.clientPerNode(home.Admin), c.operators(t)
	count := func(path string) int {
		t.Helper()
		var all map[string]json.RawMessage
		var list []json.RawMessage
		admin[0].Do(t, "GET", path, nil).Want(t, 200).JSON(t, &all)
		for _, v := range all {
			if json.Unmarshal(v, &list) == nil {
				return len(list)
			}
		}
		t.Fatalf("%s is no list", path)
		return 0
	}
	one := func(what string, status int, do ...func() *appliancetest.Response) {
		t.Helper()
		a := sendConcurrently(t, do...)
		assert.Equal(t, status, a[0].Status, "%s: status of the first: %s", what, a[0].Body)
		assert.Equal(t, status, a[1].Status, "%s: status of the second: %s", what, a[1].Body)
		assert.Equal(t, a[1].Body, a[0].Body, "%s: sendConcurrently[0].Body", what)
	}
	clients, sessions := count("/v1/clients"), appliancetest.Counts(home.Leaves(t))["session.create"]
	const rounds = 10
	for i := range rounds {
		a, b := i%3, (i+1)%3
		key := fmt.Sprintf("Idempotency-Key: session-%d", i)
		body := appliancetest.JSON(appliancetest.Request(""))
		one("a session", 201, prepareRequest(t, ops[a], "POST", "/v1/sessions", body, key), prepareRequest(t, ops[b], "POST", "/v1/sessions", body, key))
		key = fmt.Sprintf("Idempotency-Key: client-%d", i)
		body = appliancetest.JSON(map[string]any{"name": "same", "roles": []string{"operator"}})
		one("a credential", 201, prepareRequest(t, admin[a], "POST", "/v1/clients", body, key), prepareRequest(t, admin[b], "POST", "/v1/clients", body, key))
	}
	if got := appliancetest.Counts(home.Leaves(t))["session.create"] - sessions; got != rounds {
		t.Errorf("%d sessions by %d keys", got, rounds)
	}
	// and the auditor's
	got := count("/v1/clients") - clients
	assert.GreaterOrEqual(t, got, rounds, "result")
	assert.LessOrEqual(t, got, rounds+1, "result")
	made := appliancetest.Counts(home.Leaves(t))["decision.make"]
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationFormOf(t, "customer of one key", p.Document, p.Selfie)
	v := sendConcurrently(t, prepareRequest(t, ops[1], "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: v"),
		prepareRequest(t, ops[2], "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: v"))
	assert.Equal(t, 200, v[0].Status, "a verification: status of the first: %s", v[0].Body)
	assert.Equal(t, 200, v[1].Status, "a verification: status of the second: %s", v[1].Body)
	assert.Equal(t, v[1].Text(t, "id"), v[0].Text(t, "id"), "a verification: id")
	assert.Equal(t, v[1].Text(t, "state"), v[0].Text(t, "state"), "a verification: state")
	if got := appliancetest.Counts(home.Leaves(t))["decision.make"] - made; got != 1 {
		t.Errorf("%d decisions by one key", got)
	}
	tenants := count("/v1/tenants")
	body := appliancetest.JSON(map[string]string{"organisation": "same", "name": "administrator"})
	one("a tenant", 201, prepareRequest(t, admin[1], "POST", "/v1/tenants", body, "Idempotency-Key: t"),
		prepareRequest(t, admin[2], "POST", "/v1/tenants", body, "Idempotency-Key: t"))
	if got := count("/v1/tenants") - tenants; got != 1 {
		t.Errorf("%d tenants by one key", got)
	}
}

// testConcurrentDuplicate checks that when two nodes verify a new face concurrently, the later finds the earlier.
func (c *testCluster) testConcurrentDuplicate(t *testing.T) {
	testtier.Sequential(t)
	for round := range 5 {
		home := c.Nodes[round%3].Tenant(t) // an empty gallery
		op := home.Key(t, access.Operator, access.Reviewer)
		var all []string
		for range 2 {
			all = append(all, op.Filled(t))
		}
		one, other := c.Nodes[round%3], c.Nodes[(round+1)%3]
		sendConcurrently(t, func() *appliancetest.Response { submitTo(t, op, home, one, one, all[0]); return nil },
			func() *appliancetest.Response { submitTo(t, op, home, other, other, all[1]); return nil })
		approved, duplicates := 0, 0
		for _, id := range all {
			switch state, rules := waitForOutcome(t, op, id); {
			case state == "approved":
				approved++
			case isDuplicate(state, rules):
				duplicates++
			default:
				t.Errorf("round %d: %s %v", round, state, rules)
			}
		}
		assert.Equal(t, 1, approved, "round %d: approved", round)
		assert.Equal(t, 1, duplicates, "round %d: duplicates", round)
	}
}

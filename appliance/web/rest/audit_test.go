package rest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
)

// fetchCheckpoint fetches a checkpoint and verifies its signature.
func fetchCheckpoint(t *testing.T, c *appliancetest.Client, log string) (*audit.Checkpoint, note.Verifier) {
	t.Helper()
	key := strings.TrimSpace(string(c.Do(t, "GET", "/v1/audit/key?log="+log, nil).Want(t, 200).Body))
	v, err := note.NewVerifier(key)
	require.NoError(t, err)
	cp, err := audit.VerifyCheckpoint(c.Do(t, "GET", "/v1/audit/checkpoint?log="+log, nil).Want(t, 200).Body, v.Name(), note.VerifierList(v))
	require.NoError(t, err)
	return cp, v
}

// checkAuditProofs checks every event of a tenant's log against a signed checkpoint,
// with an implementation that is not ours.
func checkAuditProofs(t *testing.T, home *appliancetest.Tenant) {
	t.Helper()
	c := home.Key(t, access.Auditor)
	cp, v := fetchCheckpoint(t, c, "tenant")
	require.NotZero(t, cp.Size, "Size")
	require.Contains(t, cp.Origin, home.ID)
	for seq := range cp.Size {
		var p struct{ Leaf, Proof string }
		c.Do(t, "GET", fmt.Sprintf("/v1/audit/proof/%d", seq), nil).Want(t, 200).JSON(t, &p)
		parsed, err := audit.ParseProof([]byte(p.Proof))
		require.NoError(t, err)
		under, err := parsed.Verify([]byte(p.Leaf), cp.Origin, note.VerifierList(v))
		if err != nil {
			t.Fatalf("event %d: %v", seq, err)
		}
		var path [][]byte
		for _, h := range parsed.Hashes {
			path = append(path, h[:])
		}
		if err := proof.VerifyInclusion(rfc6962.DefaultHasher, uint64(seq), uint64(under.Size), rfc6962.DefaultHasher.HashLeaf([]byte(p.Leaf)),
			path, under.Root[:]); err != nil {
			t.Errorf("event %d: %v", seq, err)
		}
		leaf, err := audit.DecodeLeaf([]byte(p.Leaf))
		require.NoError(t, err, "event %d", seq)
		assert.Equal(t, seq, leaf.Seq, "event %d: leaf.Seq", seq)
	}
	checkLogExtends(t, c, "tenant", cp)
}

// checkLogExtends checks that the current log is consistent with earlier.
func checkLogExtends(t *testing.T, c *appliancetest.Client, log string, earlier *audit.Checkpoint) {
	t.Helper()
	now, _ := fetchCheckpoint(t, c, log)
	if now.Size < earlier.Size {
		t.Fatalf("the log shrank from %d to %d", earlier.Size, now.Size)
	}
	var got struct {
		Origin   string
		From, To int64
		Hashes   []string
	}
	c.Do(t, "GET", fmt.Sprintf("/v1/audit/consistency?log=%s&from=%d&to=%d", log, earlier.Size, now.Size), nil).Want(t, 200).JSON(t, &got)
	var path [][]byte
	for _, s := range got.Hashes {
		h, err := tlog.ParseHash(s)
		require.NoError(t, err)
		path = append(path, h[:])
	}
	require.NoError(t, proof.VerifyConsistency(rfc6962.DefaultHasher, uint64(got.From), uint64(got.To), path, earlier.Root[:], now.Root[:]),
		"%d to %d", got.From, got.To)
	assert.Equal(t, now.Size, got.To, "%d to %d: To", got.From, got.To)
	assert.Equal(t, now.Origin, got.Origin, "%d to %d: Origin", got.From, got.To)
}

func TestAuditProofs(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	op, c := home.Key(t, access.Operator), home.Key(t, access.Auditor)
	op.Create(t)
	first, _ := fetchCheckpoint(t, c, "tenant")
	system, _ := fetchCheckpoint(t, n.Home.Admin, "system")
	for range 5 {
		op.Create(t)
	}
	n.Tenant(t)
	n.Restart(t, nil)
	checkAuditProofs(t, home)
	checkLogExtends(t, c, "tenant", first)
	checkLogExtends(t, n.Home.Admin, "system", system)
	now, _ := fetchCheckpoint(t, c, "tenant")
	for _, size := range []int64{1, now.Size + 1000, audit.MaxSize} {
		if a := c.Do(t, "GET", fmt.Sprintf("/v1/audit/proof/%d", size), nil); (a.Status == 404) != (size > 1) {
			t.Errorf("proof %d of %d: %d", size, now.Size, a.Status)
		}
	}
	for _, bad := range []string{"proof/-1", "proof/x", "proof/99999999999999999999", "consistency", "consistency?from=x",
		"consistency?from=5&to=4", "consistency?from=1&to=999999",
		"consistency?from=-1", "events?from=-1001", "events?limit=201", "events?log=other", "checkpoint?log=" + home.ID} {
		c.Do(t, "GET", "/v1/audit/"+bad, nil).Refused(t, "bad-value")
	}
	var page struct{ Events []appliancetest.Leaf }
	c.Do(t, "GET", "/v1/audit/events?from=-2&limit=1", nil).Want(t, 200).JSON(t, &page)
	require.Len(t, page.Events, 1, "from the end: page.Events")
	assert.GreaterOrEqual(t, page.Events[0].Seq, now.Size-2, "from the end: page.Events[0].Seq")
	c.Do(t, "GET", "/v1/audit/events?from=1000000", nil).Want(t, 200).JSON(t, &page)
	if len(page.Events) != 0 {
		t.Errorf("after the end: %+v", page)
	}
}

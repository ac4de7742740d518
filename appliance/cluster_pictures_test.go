package appliance_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// testMissingPictures checks that a picture that is damaged or does not fit on one node is read from another, so no
// verification fails.
func (c *testCluster) testMissingPictures(t *testing.T) {
	testtier.Sequential(t)
	at := c.nodeOtherThan(c.Leader(t))
	through := c.nodeOtherThan(at)
	home := through.Tenant(t)
	op := home.Key(t, access.Operator)
	id := op.FilledOf(t, "customer 1")
	for _, e := range sessionRow(t, through, home.ID, id).Evidence {
		path := filepath.Join(at.Data, "blobs", e.Blob[:2], e.Blob[2:4], e.Blob)
		testwait.Until(t, func() bool { return blobNames(t, at)[e.Blob] }, func() string { return "the picture on this node too" })
		b, err := os.ReadFile(path)
		require.NoError(t, err)
		b[len(b)/2] ^= 1
		require.NoError(t, os.WriteFile(path, b, 0o600))
	}
	a := at.At(home.Key(t, access.Reviewer)).Do(t, "GET", "/v1/sessions/"+id+"/evidence/selfie", nil, "Purpose: review").Want(t, 200)
	if !bytes.Equal(a.Body, appliancetest.Evidence(t).Selfie) {
		t.Error("another picture")
	}
	submitTo(t, op, home, through, at, id)
	c.assertDecidedOnce(t, op, home, []string{id})
	r := sessionRow(t, through, home.ID, id)
	assert.Equal(t, at.ID(t), r.Node, "Node")
	assert.EqualValues(t, 1, r.Attempt, "Attempt")

	c.Stop(t, at)
	at.Change(func(c *appliance.Config) { c.Reserve = 1 << 60 })
	c.StartAgain(t, at) // it does not become ready
	testwait.Until(t, func() bool {
		for _, m := range through.ClusterStatus(t).Members {
			if !m.Up {
				return false
			}
		}
		return at.Appliance().Report().Full
	}, func() string { return "all are up, one of them full" })
	for _, n := range c.Nodes {
		if n != at {
			testwait.For(t, "the other nodes to learn that it is full", func() bool {
				told, ok := n.Appliance().Members().LastReport(at.ID(t))
				return ok && told.Full
			})
		}
	}
	var all []string
	for i := range 4 {
		id := op.FilledOf(t, "customer 1")
		if i == 3 { // assigned to it before the others knew
			submitTo(t, op, home, through, at, id)
		} else {
			op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
		}
		all = append(all, id)
	}
	c.assertDecidedOnce(t, op, home, all)
	for i, id := range all {
		r := sessionRow(t, through, home.ID, id)
		assert.NotEqual(t, at.ID(t), r.Node, "Node")
		assert.Zero(t, r.Deaths, "Deaths")
		assert.Equal(t, i == 3, r.Attempt > 1, "Attempt > 1: %d, %s, %d, %d", i, r.Node, r.Attempt, r.Deaths)
	}
	c.Stop(t, at)
	at.Change(func(c *appliance.Config) { c.Reserve = 1 << 20 })
	c.restart(t, at)
}

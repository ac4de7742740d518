package appliance_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// When retention expires, pictures are deleted from all three disks, and the face from all galleries. The
// decision is kept.
func TestDataGoesFromEveryNode(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := &testCluster{Cluster: appliancetest.StartCluster(t)}
	home := c.Nodes[0].Tenant(t)
	one, other := home.Key(t, access.Operator, access.Compliance), home.Key(t, access.TenantAdmin, access.Auditor, access.Monitor)
	id := one.FilledOf(t, "customer 7")
	one.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
	c.assertDecidedOnce(t, one, home, []string{id})
	all := func(pictures int, templates string) {
		t.Helper()
		var has string
		testwait.Until(t, func() bool {
			has = ""
			for _, n := range c.Nodes {
				g := n.At(other).Do(t, "GET", "/v1/gallery", nil)
				if count := len(blobNames(t, n)); count != pictures || g.Status != 200 || g.Text(t, "subjects.templates") != templates {
					has += fmt.Sprintf("%d pictures, %s; ", count, g.Body)
				}
			}
			return has == ""
		}, func() string {
			return fmt.Sprintf("%d pictures and %s templates on each node: %s", pictures, templates, has)
		})
	}
	all(2, "1")

	subject := one.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Text(t, "subject")
	one.Do(t, "PUT", "/v1/subjects/"+subject+"/relationship", appliancetest.JSON(`{"state":"ended"}`)).Want(t, 200)
	month := appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", month).Want(t, 200)
	other.Do(t, "POST", "/v1/retention/approve", month).Want(t, 200)
	pass := func(d time.Duration) {
		for _, n := range c.Nodes {
			n.Clock.Advance(d)
		}
		c.Leader(t).At(other).Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // advances the state's clock
	}
	pass(25 * 24 * time.Hour) // a node's certificate is valid for 30 days
	testwait.Until(t, func() bool {
		for _, n := range c.Nodes {
			i, err := membership.OpenIdentity(filepath.Join(n.Data, "peer"))
			require.NoError(t, err)
			if i.Leaf().NotAfter.Sub(n.Clock.Now()) < 20*24*time.Hour {
				return false
			}
		}
		return true
	}, func() string { return "the nodes renew their certificates" })
	all(2, "1")
	pass(8 * 24 * time.Hour)
	all(2, "1") // the clock has jumped
	for range 2 {
		pass(23 * time.Hour)
	}
	all(0, "0")
	for _, n := range c.Nodes {
		a := n.At(one).Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
		assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
	}
}

package appliance_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/testwait"
)

// authorityJSON is the cluster CA as the API reports it.
type authorityJSON struct {
	Authority struct {
		SHA256, Phase string
		Waits         []struct{ Node, Why string }
	}
}

// getAuthority returns the CA that a node reports.
func getAuthority(t *testing.T, n *appliancetest.Node) (a authorityJSON) {
	t.Helper()
	n.Home.Admin.Do(t, "GET", "/v1/cluster", nil).Want(t, 200).JSON(t, &a)
	return a
}

// waitForNewAuthority waits until every node reports a new CA and no rotation in progress.
func (c *testCluster) waitForNewAuthority(t *testing.T, before string) string {
	t.Helper()
	var a authorityJSON
	testwait.Until(t, func() bool {
		for _, n := range c.Nodes {
			if a = getAuthority(t, n); a.Authority.Phase != "settled" || a.Authority.SHA256 == before {
				return false
			}
		}
		return true
	}, func() string { return fmt.Sprintf("another authority on all nodes: %+v", a) })
	return a.Authority.SHA256
}

// testAuthorityRotation tests CA rotation. Nodes restart midway, and one has its disk rolled back to that point.
func (c *testCluster) testAuthorityRotation(t *testing.T) {
	leader := c.Leader(t)
	b := c.Followers(t)[0]
	away := c.nodeOtherThan(leader, b)
	first := getAuthority(t, leader).Authority.SHA256
	c.Stop(t, away)
	early := filepath.Join(t.TempDir(), "early")
	copyDataDir(t, away.Data, early)
	b.Home.Admin.Do(t, "POST", "/v1/cluster/authority/rotate", nil).Want(t, 200)
	testwait.Until(t, func() bool {
		a := getAuthority(t, b)
		return a.Authority.Phase == "introducing" && a.Authority.SHA256 == first && len(a.Authority.Waits) == 1 && a.Authority.Waits[0].Node == away.ID(t)
	}, func() string { return fmt.Sprintf("it waits for the node that is away alone: %+v", getAuthority(t, b)) })
	c.Stop(t, b)
	middle := filepath.Join(t.TempDir(), "middle")
	copyDataDir(t, b.Data, middle)
	for _, n := range []*appliancetest.Node{b, away} {
		c.StartAgain(t, n)
		n.Serving(t)
	}
	second := c.waitForNewAuthority(t, first)

	renewed := func(dir, want string) {
		t.Helper()
		_, by, err := offline.RenewCertificate(t.Context(), dir, hsm.Config{})
		require.NoError(t, err)
		if got := fmt.Sprintf("%x", sha256.Sum256(by.Raw)); got != want {
			t.Errorf("certified by %s, want %s", got, want)
		}
	}
	renewed(early, first) // no longer trusted: the command prints the remedy
	c.Stop(t, b)
	require.NoError(t, os.RemoveAll(b.Data))
	copyDataDir(t, middle, b.Data)
	renewed(b.Data, second)
	c.restart(t, b)

	// Rotate again under traffic through the two running nodes, while the third starts.
	op := b.Home.Key(t, access.Operator)
	stop, done := make(chan struct{}), make(chan struct{})
	var served atomic.Int64
	for _, n := range []*appliancetest.Node{leader, b} {
		r := n.At(op)
		go func() {
			defer func() { done <- struct{}{} }()
			for {
				select {
				case <-stop:
					return
				default:
				}
				a, err := r.Send(r.Request(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer"))))
				if err != nil || a.Status != 201 {
					t.Errorf("a request while the authority is rotated: %v, %+v", err, a)
					return
				}
				served.Add(1)
				time.Sleep(20 * time.Millisecond) // the rate limit is 200 a second per credential
			}
		}()
	}
	c.Stop(t, away)
	leader.Home.Admin.Do(t, "POST", "/v1/cluster/authority/rotate", nil).Want(t, 200)
	c.StartAgain(t, away)
	away.Serving(t)
	c.waitForNewAuthority(t, second)
	close(stop)
	<-done
	<-done
	if served.Load() == 0 {
		t.Error("there was no traffic")
	}
	c.Steady(t, 3)
}

// copyDataDir copies a stopped node's directory.
func copyDataDir(t *testing.T, from, to string) {
	t.Helper()
	require.NoError(t, os.CopyFS(to, os.DirFS(from)))
	// CopyFS creates world-readable files, but the node's files must be private.
	err := filepath.WalkDir(to, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return os.Chmod(path, 0o600)
	})
	require.NoError(t, err)
}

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
	"gatehouse/store/testwait"
)

// Events reach the sinks promptly, and the status reports their progress.
func TestForwardingOfANode(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "siem.jsonl")
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Forward = []string{"file://" + file} }))
	id := n.Home.Key(t, access.Operator).Create(t)
	seen := func() bool {
		b, err := os.ReadFile(file)
		return err == nil && bytes.Contains(b, []byte(id)) && bytes.Contains(b, []byte("cluster.found"))
	}
	testwait.For(t, "the events to reach the file", seen)
	var status struct {
		Forwarding []struct {
			Sink  string
			Alarm bool
			Error string
		}
	}
	n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).JSON(t, &status)
	f := status.Forwarding
	require.Len(t, f, 1, "status.Forwarding")
	assert.NotEmpty(t, f[0].Sink, "status.Forwarding[0].Sink")
	assert.False(t, f[0].Alarm, "status.Forwarding[0].Alarm")
	assert.Empty(t, f[0].Error, "status.Forwarding[0].Error")
}

package console_test

import (
	"net/http"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testtier"
)

func sampleManual() fstest.MapFS { return fstest.MapFS{"manual/index.html": {Data: []byte("index")}} }

// wantStatus sends a request without a credential.
func wantStatus(t *testing.T, n *appliancetest.Node, address, path string, want int) {
	t.Helper()
	resp, err := n.Dial(t, nil).Get("https://" + address + path)
	require.NoError(t, err)
	resp.Body.Close()
	if resp.StatusCode != want {
		t.Errorf("%s%s: %d, want %d", address, path, resp.StatusCode, want)
	}
}

func TestSealedNodeServesTheManualOnlyToStaff(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Manual, c.Console, c.Capture.Listen = sampleManual(), "127.0.0.1:0", "127.0.0.1:0"
	}))
	wantStatus(t, n, n.Appliance().CaptureAddress(), "/manual/", http.StatusNotFound)
	n.Restart(t, func() { n.LoseKeyFile(t) })
	wantStatus(t, n, n.Address(), "/readyz", http.StatusServiceUnavailable)
	wantStatus(t, n, n.Address(), "/manual/", http.StatusOK)
	wantStatus(t, n, n.Appliance().ConsoleAddress(), "/manual/", http.StatusOK)
}

func TestManualIsServedWithoutAMajority(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t, appliancetest.Config(func(c *appliance.Config) { c.Manual = sampleManual() }))
	n := c.Nodes[0]
	c.Stop(t, c.Nodes[1])
	c.Stop(t, c.Nodes[2])
	wantStatus(t, n, n.Address(), "/manual/", http.StatusOK)
	c.Stop(t, n)
	c.StartAgain(t, n) // it now waits for the others, and has no gate yet
	wantStatus(t, n, n.Address(), "/readyz", http.StatusServiceUnavailable)
	wantStatus(t, n, n.Address(), "/manual/", http.StatusOK)
}

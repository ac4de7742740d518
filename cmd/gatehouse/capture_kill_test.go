package main_test

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The leader is killed while it receives a step of the challenge. The customer goes on through the other nodes.
// No acknowledged write is lost, and the killed node catches up when it is back.
func TestCaptureSurvivesAKilledNode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := startCluster(t, binary)
	first, roots := c.nodes[0], x509.NewCertPool()
	for _, s := range c.nodes {
		roots.AppendCertsFromPEM(readFile(t, s.CA))
	}
	pins := runJSON[api.CapturePins](t, first, "branch", "session", "pins")
	// its own and the CA's
	assert.Equal(t, first.Address+"/capture", pins.Url, "pins.Url")
	assert.Len(t, pins.Pins, 2, "pins.Pins")
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	defer transport.CloseIdleConnections()
	device, turn := &appliancetest.Device{HTTP: &http.Client{Transport: transport}, Token: first.key(t, "admin")}, 0
	// send takes turns among the running nodes, as a load balancer does, and repeats a request that may be repeated.
	send := func(method, path string, body *appliancetest.Body) (a *appliancetest.Response) {
		t.Helper()
		testwait.Until(t, func() bool {
			for turn++; c.nodes[turn%3].Node == nil; {
				turn++
			}
			a = device.Do(t, method, c.nodes[turn%3].Address+path, body, "Gatehouse-Version: 3")
			return a.Status != 503 && a.Status != 429
		}, func() string { return string(a.Body) })
		require.LessOrEqual(t, a.Status, 201, "%s %s: Status: %s", method, path, a.Body)
		return a
	}
	device.Token = send("POST", "/v1/tenants", appliancetest.JSON(`{"organisation":"Test","name":"Admin","test":"specimens"}`)).Text(t, "key")
	branch := send("POST", "/v1/clients", appliancetest.JSON(`{"name":"Branch","roles":["operator"],"may_vouch":true}`)).Text(t, "key")
	device.Token = branch
	_, ticket, _ := strings.Cut(send("POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Text(t, "capture_link.url"), "/start/")
	device.Token = ""
	start := send("POST", "/capture/start/"+ticket, appliancetest.JSON(`{"device_secret":"0123456789abcdefghijkl"}`))
	at, picture := start.Text(t, "session_url"), appliancetest.Outcome(t, "approved")
	device.Token = start.Text(t, "token")
	send("POST", at+"/consent", appliancetest.JSON(map[string]any{"agree": true, "version": start.Text(t, "state.consent.version")}))
	for _, slot := range []string{"document_front", "document_back", "selfie"} {
		send("PUT", at+"/evidence/"+slot, &appliancetest.Body{Kind: "image/jpeg", Bytes: picture})
	}
	a := send("POST", at+"/challenge/steps", appliancetest.ChallengeStep(t, send("POST", at+"/challenge", nil), picture, 6))

	c.assertServing("before the kill")
	c.transferLeadership(first)
	r := device.Request(t, "POST", first.Address+at+"/challenge/steps", appliancetest.ChallengeStep(t, a, picture, 6))
	r.Body, r.GetBody = io.NopCloser(io.MultiReader(io.LimitReader(r.Body, r.ContentLength/2), killingReader{first})), nil
	if _, err := device.HTTP.Do(r); err == nil {
		t.Fatal("a killed node has answered")
	}
	first.Node = nil

	for a.Text(t, "state") != "finished" {
		if a.Text(t, "state") == "try_again" { // the election made the step late
			a = send("POST", at+"/challenge", nil)
			continue
		}
		a = send("POST", at+"/challenge/steps", appliancetest.ChallengeStep(t, a, picture, 6))
	}
	send("POST", at+"/submit", nil)
	send("POST", at+"/submit", nil)
	testwait.Until(t, func() bool { a = send("GET", at, nil); return a.Text(t, "step") == "done" }, func() string { return string(a.Body) })
	device.Token = branch
	a = send("GET", "/v1/sessions/"+start.Text(t, "session"), nil)
	assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)

	c.assertServing("after the kill")
	first.start(t)
	c.waitForEqualStates()
	c.assertNoLostWrites()
}

// killingReader kills a node when a body has been read up to it.
type killingReader struct{ node *testNode }

func (k killingReader) Read([]byte) (int, error) {
	k.node.Kill()
	return 0, io.ErrClosedPipe
}

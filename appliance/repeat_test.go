package appliance_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testtier"
)

// busyCluster answers every other request, from the first on, as a cluster does that has lost its leader.
type busyCluster struct {
	node     http.RoundTripper
	requests int
}

func (b *busyCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	b.requests++
	res, err := b.node.RoundTrip(r)
	if err != nil || b.requests%2 == 0 {
		return res, err
	}
	defer res.Body.Close()
	res.StatusCode = http.StatusServiceUnavailable
	res.Header.Set("Content-Type", "application/problem+json")
	res.Body = io.NopCloser(strings.NewReader(`{"type":"urn:gatehouse:problem:unavailable","status":503,"title":"The cluster cannot answer now",
		"detail":"the request may or may not have taken effect","next":"repeat the request","request_id":"` + res.Header.Get("X-Request-Id") + `"}`))
	return res, nil
}

func TestFixtureRepeatsOnlyAnUnwantedTimeout(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t)
	admin, busy := n.At(n.Home.Admin), &busyCluster{node: n.Dial(t, nil).Transport}
	admin.HTTP = &http.Client{Transport: busy}
	admin.Do(t, "GET", "/v1/tier", nil).Want(t, 200)
	admin.Do(t, "GET", "/v1/tier", nil).Want(t, 503)
	assert.Equal(t, 3, busy.requests, "requests sent")
}

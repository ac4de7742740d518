package appliance_test

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"image/jpeg"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// startExampleConnector runs the manual's service until the test ends, and returns its address.
func startExampleConnector(t *testing.T, secret string) string {
	service := exec.CommandContext(t.Context(), "python3", "../docs/integrate/examples/connector.py.txt", "127.0.0.1", "0")
	service.Env = append(os.Environ(), "CONNECTOR_SECRET="+secret)
	out, err := service.StdoutPipe()
	if err == nil {
		err = service.Start()
	}
	require.NoError(t, err)
	t.Cleanup(func() { _ = service.Wait() }) // it is killed
	var port int
	_, err = fmt.Fscanf(out, "listening on port %d", &port)
	require.NoError(t, err)
	return fmt.Sprintf("http://127.0.0.1:%d/", port)
}

func TestConnectorReceivesPictures(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	r := newSimulation(t)
	var mu sync.Mutex
	var asked []string // the kind and the pictures of each query about a document
	documents := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var query struct {
			Kind     string
			Pictures []struct {
				Name string
				JPEG []byte
			}
		}
		err := json.NewDecoder(q.Body).Decode(&query)
		for _, p := range query.Pictures {
			_, bad := jpeg.Decode(bytes.NewReader(p.JPEG))
			query.Kind, err = query.Kind+" "+p.Name, cmp.Or(err, bad)
		}
		assert.NoError(t, err)
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, query.Kind)
		fmt.Fprint(w, `{"result":"pass"}`)
	}))
	t.Cleanup(documents.Close)
	secretOf := func(name string) string {
		return r.app.Do(t, "POST", "/v1/connectors/secrets", appliancetest.JSON(map[string]string{"name": name})).Want(t, 201).Text(t, "secret")
	}
	secretOf("documents")
	settings := fmt.Sprintf("format: 1\nconnectors:\n- {name: live, url: '%s', send: [selfie, challenge_frames], timeout_seconds: 30}\n"+
		"- {name: documents, url: '%s', send: [portrait, document_front, document_back], timeout_seconds: 30}",
		startExampleConnector(t, secretOf("live")), documents.URL)
	tried := r.app.Do(t, "POST", "/v1/connectors/test", appliancetest.JSON(map[string]string{"name": "live", "document": settings})).Want(t, 200)
	assert.Equal(t, "failed", tried.Text(t, "signal.status"), "the test with a black picture: signal.status")
	assert.NotEmpty(t, tried.Text(t, "sent.selfie"), "the test with a black picture: sent.selfie")
	r.app.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": settings})).Want(t, 200)

	reference, good := rand.Text(), appliancetest.Outcome(t, "approved")
	verify := func(document []byte) *appliancetest.Response {
		return r.app.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, document, good))
	}
	for _, c := range []struct {
		answer *appliancetest.Response
		state  string
		live   bool
	}{
		{verify(good), state.Approved, true},
		{r.app.VerifyKind(t, state.KindReauthentication, reference, good), state.Approved, true},
		{r.app.VerifyKind(t, state.KindDocument, rand.Text(), good), state.Approved, false},
		{verify(appliancetest.Outcome(t, "document.unknown_layout")), state.InReview, true}, // no name was read
	} {
		if body := string(r.waitForState(t, c.answer.Text(t, "id"), c.state).Body); strings.Contains(body, "the selfie has") != c.live {
			t.Errorf("asked about the selfie: %v, in %s", !c.live, body)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	if got := strings.Join(asked, ", "); got != "identity portrait document_front, document portrait document_front, identity portrait document_front" {
		t.Errorf("the service for documents got: %s", got)
	}
	if log := fmt.Sprint(r.tenant.Leaves(t)); !strings.Contains(log, "portrait document_front") {
		t.Error("the audit log does not name the pictures")
	}
}

package connector_test

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

type received struct {
	header http.Header
	body   []byte
}

// bank is a tenant with a secret for the connector "registry", and a service on loopback with its own CA.
type bank struct {
	*kyctest.Cluster
	*connector.Service
	t           *testing.T
	url, secret string
	session     string
	mu          sync.Mutex
	requests    map[string][]received // by path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newBank(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, try int)) *bank {
	b := &bank{Cluster: kyctest.New(t), t: t, requests: map[string][]received{}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		b.mu.Lock()
		b.requests[r.URL.Path] = append(b.requests[r.URL.Path], received{r.Header, body})
		try := len(b.requests[r.URL.Path])
		b.mu.Unlock()
		answer(w, r, try)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	b.Service = connector.New(connector.Config{Store: b.Cluster.Store, IsCopy: func() bool { return false }, Pause: time.Nanosecond,
		Sender: egress.Sender{Allow: egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}, Authority: ca}})
	var err error
	b.url = server.URL
	b.secret, err = b.AddSecret(t.Context(), kyctest.Caller(kyctest.Bank, "admin"), "registry", nil)
	must(t, err)
	b.session = b.Cluster.Store.NewID(id.Session)
	b.CreateSession(b.Cluster.Store.NewID(id.Subject), b.session)
	return b
}

func pass(w http.ResponseWriter, _ *http.Request, _ int) { io.WriteString(w, `{"result":"pass"}`) }

func anna() connector.Person {
	return connector.Person{"surname": "ERIKSSON", "document_number": "L898902C3"}
}

func (b *bank) definition(path string) connector.Definition {
	return connector.Definition{Name: "registry", URL: b.url + path, Send: []string{"surname"}, TimeoutSeconds: 30}
}

func (b *bank) ask(d connector.Definition, test string, who connector.Person) engine.Signal {
	b.t.Helper()
	c := kyctest.Caller(kyctest.Bank, "app")
	c.Test = test
	all, err := b.Ask(b.t.Context(), c, b.Session(b.session), []connector.Definition{d}, who, nil)
	must(b.t, err)
	return all[0]
}

func (b *bank) got(path string) []received {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.requests[path]
}

func TestOnlyAPositiveAnswerPasses(t *testing.T) {
	b := newBank(t, func(w http.ResponseWriter, r *http.Request, try int) {
		switch path := r.URL.Path; {
		case path == "/redirect":
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		case path == "/down", path == "/flaky" && try < 3:
			w.WriteHeader(http.StatusServiceUnavailable)
			pass(w, r, try)
		case path == "/cut":
			w.Header().Set("Content-Length", "100")
			pass(w, r, try)
		case path == "/long":
			io.WriteString(w, `{"result":"pass"}`+strings.Repeat(" ", 1<<20))
		case path == "/fail", path == "/unknown":
			io.WriteString(w, `{"result":"`+path[1:]+`","text":"not on file"}`)
		case path != "/empty":
			pass(w, r, try)
		}
	})
	for _, c := range []struct {
		path   string
		status engine.Status
		tries  int
		note   string
	}{
		{"/pass", engine.Passed, 1, ""},
		{"/fail", engine.Failed, 1, "not on file"},
		{"/unknown", engine.Unavailable, 1, "not on file"},
		{"/flaky", engine.Passed, 3, ""},
		{"/down", engine.Unavailable, 3, "503"},
		{"/redirect", engine.Unavailable, 3, "redirect"},
		{"/cut", engine.Unavailable, 3, "connection failed"},
		{"/long", engine.Unavailable, 3, "more than 65536 bytes"},
		{"/empty", engine.Unavailable, 3, "not a JSON object"},
	} {
		s := b.ask(b.definition(c.path), "", anna())
		if s.Name != "connector.registry" || s.Status != c.status || !strings.Contains(s.Note, c.note) || len(b.got(c.path)) != c.tries {
			t.Errorf("%s: %+v after %d tries", c.path, s, len(b.got(c.path)))
		}
	}
	if len(b.got("/elsewhere")) > 0 {
		t.Error("a redirect was followed")
	}
	if h := b.Health(); h != (connector.Health{Answered: 4, Failed: 5, Failing: 1}) {
		t.Errorf("after five failures in a row: %+v", h)
	}
	if b.ask(b.definition("/pass"), "", anna()); b.Health().Failing != 0 {
		t.Error("an answer does not end the alarm")
	}
	b.Sender.Authority = ""
	if s := b.ask(b.definition("/pass"), "", anna()); s.Status != engine.Unavailable || !strings.Contains(s.Note, "certificate") {
		t.Errorf("without the bank's CA: %+v", s)
	}
}

// The time limit covers the body. A node that stops meanwhile produces no signal.
func TestASilentService(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	b := newBank(t, func(w http.ResponseWriter, r *http.Request, try int) {
		pass(w, r, try)
		w.(http.Flusher).Flush()
		if r.URL.Path == "/stop" {
			stop()
		}
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	})
	c, d := kyctest.Caller(kyctest.Bank, "admin"), b.definition("/")
	d.TimeoutSeconds = 1
	got, err := b.Test(ctx, c, d, nil, nil)
	require.NoError(t, err)
	assert.Equal(t, engine.Unavailable, got.Signal.Status, "Signal.Status: %+v", got)
	assert.ErrorContains(t, got.Failure, "did not answer within 1s")
	if _, err := b.Ask(ctx, c, b.Session(b.session), []connector.Definition{b.definition("/stop")}, anna(), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("when the node stops: %v", err)
	}
}

// A request has only the chosen fields, and the reference library verifies it with either secret.
func TestRequestsAndSecrets(t *testing.T) {
	b, admin := newBank(t, pass), kyctest.Caller(kyctest.Bank, "admin")
	signedBy := func(secret string) bool {
		b.ask(b.definition("/"), "", anna())
		all := b.got("/")
		v, err := standardwebhooks.NewWebhook(secret)
		must(t, err)
		return v.VerifyIgnoringTimestamp(all[len(all)-1].body, all[len(all)-1].header) == nil
	}
	idem := &proposal.Idempotency{Key: make([]byte, 32), Request: make([]byte, 32)}
	b.Advance(time.Second)
	second, err := b.AddSecret(t.Context(), admin, "registry", idem)
	must(t, err)
	if again, err := b.AddSecret(t.Context(), admin, "registry", idem); again != second || err != nil {
		t.Errorf("a repeated request got another secret: %v", err)
	}
	if !signedBy(b.secret) || !signedBy(second) {
		t.Error("not both secrets sign")
	}
	want := `{"type":"connector.query","connector":"registry","tenant":"ten_a","session":"` + b.session +
		`","test":false,"person":{"surname":"ERIKSSON"}}`
	if got := string(b.got("/")[0].body); got != want {
		t.Errorf("the service received %s", got)
	}
	_, err = b.AddSecret(t.Context(), admin, "registry", nil)
	kyctest.WantProblem(t, err, problem.Busy)
	kyctest.WantProblem(t, b.DropSecret(t.Context(), kyctest.Caller(kyctest.OtherBank, "admin"), "registry"), problem.NotFound)
	must(t, b.DropSecret(t.Context(), admin, "registry"))
	if signedBy(b.secret) || !signedBy(second) {
		t.Error("the wrong secret was dropped")
	}
	if file, err := os.ReadFile(filepath.Join(b.Dir, "state.db")); err != nil || strings.Contains(string(file), second) {
		t.Errorf("the secret is stored in the clear: %v", err)
	}
}

func TestWhenNothingIsSent(t *testing.T) {
	b := newBank(t, pass)
	d, other := b.definition("/"), b.definition("/")
	other.Name = "credit"
	all := map[string]engine.Signal{ruleset.NoName: b.ask(d, "", connector.PersonOf(nil)), "load test": b.ask(d, state.LoadTestTenant, anna()),
		"no secret": b.ask(other, "", anna())}
	b.IsCopy = func() bool { return true }
	all["trial restore"] = b.ask(d, "", anna())
	for why, s := range all {
		assert.Equal(t, engine.Unavailable, s.Status, "%s: Status: %+v", why, s)
		assert.Contains(t, s.Note, why)
		assert.Empty(t, b.got("/"), "%s: got", why)
	}
}

// The check only parses addresses: it resolves no name and opens no connection.
func TestCheck(t *testing.T) {
	for says, change := range map[string]func(*connector.Definition){
		"":                  func(*connector.Definition) {},
		"lower-case":        func(d *connector.Definition) { d.Name = "Credit file" },
		"has this name":     func(d *connector.Definition) { d.Name = "registry" },
		"https://":          func(d *connector.Definition) { d.URL = "http://credit.test/" },
		"--webhook-allow":   func(d *connector.Definition) { d.URL = "https://192.0.2.1/" },
		"link-local":        func(d *connector.Definition) { d.URL = "https://[fe80::1]/" },
		"send must name":    func(d *connector.Definition) { d.Send = nil },
		"send must be some": func(d *connector.Definition) { d.Send = []string{"template"} },
		"1 to 30":           func(d *connector.Definition) { d.TimeoutSeconds = 31 },
	} {
		all := []connector.Definition{{Name: "registry", URL: "https://10.0.0.1/", Send: connector.Fields()},
			{Name: "credit", URL: "https://credit.test/", Send: []string{"surname"}}}
		change(&all[1])
		d := &strictyaml.Document{}
		connector.Check(d, all, egress.Sender{}.CheckAddress)
		err := d.Err()
		assert.Equal(t, says == "", err == nil, "%q: whether Err succeeds: %v", says, err)
		if err != nil {
			assert.ErrorContains(t, err, says)
		}
	}
}

package capture_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/ui/browser/tabtest"
)

// credo runs that independent wallet in a folder where its packages are installed.
type credo struct{ dir, statusURI string }

func newCredo(t *testing.T, statusURI string) credo {
	if os.Getenv("CREDO") == "" {
		t.Skip("left to make interop")
	}
	c := credo{t.TempDir(), statusURI}
	script, err := os.ReadFile("testdata/credo/wallet.mjs.txt")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(c.dir, "wallet.mjs"), script, 0o600))
	require.NoError(t, os.Symlink(filepath.Join(os.Getenv("CREDO"), "node_modules"), filepath.Join(c.dir, "node_modules")))
	c.run(t, "keys", "", 0)
	return c
}

func (c credo) run(t *testing.T, way, link string, serial int) []byte {
	t.Helper()
	certificate, _ := tabtest.CertificateFiles(t)
	cmd := exec.CommandContext(t.Context(), "node", "wallet.mjs", way, link, c.statusURI, fmt.Sprint(serial))
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "NODE_EXTRA_CA_CERTS="+certificate)
	var errors strings.Builder
	cmd.Stderr = &errors
	out, err := cmd.Output()
	require.NoError(t, err, "Credo, in the way %s: %s", way, &errors)
	return out
}

func (c credo) form(t *testing.T, role string, files ...string) *appliancetest.Body {
	var parts []appliancetest.Part
	if role != "" {
		parts = append(parts, appliancetest.Part{Name: "wallet", Bytes: []byte(role)})
	}
	for _, name := range files {
		data, err := os.ReadFile(filepath.Join(c.dir, name))
		require.NoError(t, err)
		parts = append(parts, appliancetest.Part{Name: "file", Bytes: data})
	}
	return appliancetest.Form(t, parts...)
}

// startBalancedCluster starts three nodes behind a proxy that sends each request to the next.
func startBalancedCluster(t *testing.T) *appliancetest.Cluster {
	var turn atomic.Int64
	var proxies atomic.Pointer[[]*httputil.ReverseProxy]
	base := tabtest.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		all := *proxies.Load()
		all[int(turn.Add(1))%len(all)].ServeHTTP(w, r)
	}))
	c := appliancetest.StartCluster(t, appliancetest.Config(func(c *appliance.Config) {
		c.Capture.URL, c.Waivers.Specimens = base, false
	}))
	var all []*httputil.ReverseProxy
	for _, n := range c.Nodes {
		proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: n.Appliance().CaptureAddress()})
		proxy.Transport = n.Dial(t, nil).Transport
		all = append(all, proxy)
	}
	proxies.Store(&all)
	return c
}

func TestCredo(t *testing.T) {
	named := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the status list's address was fetched") }))
	defer named.Close()
	wallet := newCredo(t, named.URL+"/status")
	home := startBalancedCluster(t).Nodes[0].Home
	admin := home.Key(t, access.TenantAdmin)
	officer := home.Key(t, access.Compliance)
	branch := home.Key(t, access.Operator)
	admin.Do(t, "POST", "/v1/trust", wallet.form(t, "issuer", "provider.pem")).Want(t, 200)
	version := admin.Do(t, "POST", "/v1/trust", wallet.form(t, "access", "bank.pem", "bank.key")).Want(t, 200).Text(t, "waiting.version")
	officer.Do(t, "POST", "/v1/trust/approval", appliancetest.JSON(map[string]any{"version": version, "approve": true})).Want(t, 200)
	admin.Do(t, "POST", "/v1/trust/status-lists", wallet.form(t, "", "status.jwt")).Want(t, 200)
	agreeOnSettings(t, home, walletSettings)

	for i, c := range []struct{ way, want string }{
		{"plain", "approved"}, {"full", "approved"}, {"domestic", "approved"},
		{"issuer", "unknown_issuer"}, {"changed", "wallet.forged"}, {"repeated", "wallet.forged"}, {"key", "wallet.other_key"},
		{"audience", "wallet.replayed"}, {"nonce", "wallet.replayed"}, {"revoked", "wallet.revoked"},
		{"type", "other_type"}, {"expired", "expired"}, {"browser", "other_browser"},
	} {
		t.Run(c.way, func(t *testing.T) {
			created := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201)
			path, tab := "/v1/sessions/"+created.Text(t, "id"), tabtest.Open(t)
			tab.Go(created.Text(t, "capture_link.url"))
			for _, control := range []string{"#start", "#agree", "#continue"} {
				tab.Click(control)
			}
			tab.See("#wallet")
			tab.Shot("wallet")
			var answer struct {
				Fits     bool
				Redirect string
				Replay   int
			}
			require.NoError(t, json.Unmarshal(wallet.run(t, c.way, tabtest.Ask[string](tab, `document.querySelector("#wallet").href`), i), &answer))
			assert.Equal(t, c.way != "issuer" && c.way != "type", answer.Fits, "whether an honest wallet would offer this credential")
			assert.Equal(t, http.StatusConflict, answer.Replay, "the status of the same response again")

			if c.way == "browser" {
				tab = tabtest.Open(t)
			}
			tab.Go(answer.Redirect)
			if outcome := branch.Do(t, "GET", path, nil).Text(t, "capture.wallet"); outcome != "presented" {
				assert.Equal(t, c.want, outcome, "why the customer goes on with pictures")
				return
			}
			tab.Click("#submit")
			tab.Until(`document.body.dataset.state === "done"`)
			got := branch.Do(t, "GET", path, nil).Text(t, "state")
			if got != "approved" {
				var opened struct{ Reasons []string }
				officer.Do(t, "GET", "/v1/cases/"+officer.Do(t, "GET", path, nil).Text(t, "case"), nil, "Purpose: review").Want(t, 200).JSON(t, &opened)
				got = strings.Join(opened.Reasons, " ")
			}
			assert.Equal(t, c.want, got, "the decision")
			if c.way == "full" {
				result := string(officer.Do(t, "GET", path+"/result", nil, "Purpose: review").Want(t, 200).Body)
				for _, want := range []string{"AUT ITA", "Graz", "Ring 1, Wien"} {
					assert.Contains(t, result, want, "the result")
				}
			}
		})
	}
}

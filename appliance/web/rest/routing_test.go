package rest_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
)

var update = flag.Bool("update", false, "write testdata/routing.txt anew")

// Clients depend on the response for each path and method, whichever router is used.
func TestRouting(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	c := home.Key(t, access.Roles()[1:]...)
	id := c.Create(t)
	var got strings.Builder
	for _, path := range []string{
		"/", "/livez", "/livez/", "/v1", "/v2/sessions", "/V1/sessions", "/favicon.ico", "/v1/openapi.yaml", "/v1/docs/x",
		"/v1/sessions", "/v1/sessions/", "/v1//sessions", "/v1/./sessions", "/v1/x/../sessions", "/v1/sessions?", "/v1/sessions?x=1",
		"/v1/%73essions", "/v1%2Fsessions", "/v1/sessions%2F", "/v1/sessions%20", "/v1/sessions%3F",
		"/v1/sessions/ID", "/v1/sessions/ID/", "/v1/sessions/ID/x", "/v1/sessions/ID%2F", "/v1/sessions/ID%2Fresult", "/v1/sessions/%49D",
		"/v1/sessions/:session", "/v1/sessions/%7Bsession%7D", "/v1/sessions/*", "/v1/sessions/%2e%2e", "/v1/sessions/a%252Fb", "/v1/sessions/a+b;c,d",
		"/v1/sessions/ID/result", "/v1/sessions/ID/submit/x", "/v1/sessions/ID/evidence/selfie", "/v1/sessions/ID/evidence/selfie/x",
		"/v1/sessions/ID/evidence/self%69e",
		"/v1/subjects/x", "/v1/subjects/x/y", "/v1/subjects/x%2Fy", "/v1/blocklist/x/y", "/v1/clients/x/y", "/v1/clients/x%2Fy",
		"/v1/audit/key", "/v1/audit/keys", "/v1/audit/keys/rotate/x", "/v1/audit/proof/0/1", "/v1/audit/proof/x", "/v1/seal/slots", "/v1/cluster/members",
	} {
		fmt.Fprintln(&got, path)
		sent := strings.Replace(strings.Replace(path, "ID", id, 1), "%49D", fmt.Sprintf("%%%x%s", id[0], id[1:]), 1)
		last, methods := "", ""
		for _, method := range []string{"GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "PROPFIND", "get"} {
			a, err := c.Send(c.Request(t, method, sent, nil))
			require.NoError(t, err)
			answer := fmt.Sprint(a.Status, " ", a.Header.Get("Content-Type"))
			if a.Status >= 400 && method != "HEAD" {
				answer = fmt.Sprint(a.Status, " ", a.Problem(t))
			}
			if allow := a.Header.Get("Allow"); allow != "" {
				answer += ", allowed: " + allow
			}
			if answer != last && last != "" {
				fmt.Fprintf(&got, "\t%s: %s\n", methods[1:], last)
				methods = ""
			}
			last, methods = answer, methods+" "+method
		}
		fmt.Fprintf(&got, "\t%s: %s\n", methods[1:], last)
	}
	const golden = "testdata/routing.txt"
	if *update {
		require.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	if got.String() != string(want) {
		t.Errorf("answers changed; with -update, git shows how:\n%s", got.String())
	}
}

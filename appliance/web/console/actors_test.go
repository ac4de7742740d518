package console_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// The audit log shows users and API clients by name, and finds their events by it.
func TestAuditLogByActorName(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p := newUser(t, n, home, "Carl Meyer", access.Auditor)
	newUser(t, n, home, "Carl Meyer-Lind", access.Reviewer)
	newUser(t, n, n.Tenant(t), "Dora Elsewhere", access.Reviewer)
	branch := home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"harbour-branch","roles":["auditor"]}`)).Want(t, 201)
	n.As(branch.Text(t, "key")).Do(t, "GET", "/v1/audit/events", nil).Want(t, 200)
	branchID := find(t, p.get(t, "/console/audit?action=access.audit").want(t, 200).page, `<code>client (cli_[0-9a-z]+)`)

	for _, c := range []struct{ actor, shows, omits string }{
		{"carl meyer", "<b><bdi>Carl Meyer</bdi></b>", "Meyer-Lind"},
		{" lind ", "<b><bdi>Carl Meyer-Lind</bdi></b>", "<b><bdi>Carl Meyer</bdi></b>"},
		{"Carl", "Several actors have this name", "<table"},
		{"Harbour", "<b><bdi>harbour-branch</bdi></b>", "<b><bdi>Carl"},
		{branchID, "<b><bdi>harbour-branch</bdi></b>", "<b><bdi>Carl"},
		{"Dora", "No event matches", "Elsewhere"},
	} {
		page := p.get(t, "/console/audit?actor="+url.QueryEscape(c.actor)).want(t, 200).page
		assert.Contains(t, page, c.shows, "%q", c.actor)
		assert.NotContains(t, page, c.omits, "%q", c.actor)
	}
}

// A bundle has names only on request, and the auditor's verifier shows them.
func TestBundleWithNames(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.Tenant(t), "Carl <Meyer>", access.Auditor)
	p.get(t, "/console/audit").want(t, 200).has(t, `name="names"`, `value="review.decide">Review: a reviewer decided a case`)
	policy, err := trust.ParsePolicy([]byte(p.get(t, "/console/audit/trust").want(t, 200).page))
	require.NoError(t, err)
	for _, form := range []url.Values{{"names": {"on"}}, {}} {
		file := p.post(t, "/console/audit/export", form).want(t, 200).page
		out, err := auditor.Verify(t.Context(), strings.NewReader(file), auditor.Options{Options: bundle.Options{Policy: policy, Now: time.Now()},
			Report: true})
		require.NoError(t, err)
		require.True(t, out.Good, "Verify.Good: %v", out)
		for text, name := range map[string]string{file: "names.jsonl", fmt.Sprint(out.Facts()): ": Carl <Meyer>",
			string(out.Report): "Carl &lt;Meyer&gt;</bdi></b> <bdi>user usr_"} {
			if strings.Contains(text, name) != form.Has("names") {
				t.Errorf("with %v, %q is wrongly present or missing", form, name)
			}
		}
	}
}

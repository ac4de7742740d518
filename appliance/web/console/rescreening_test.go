package console_test

import (
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	restore "gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// screenedBackup is the manifest of testdata/screened-0.3.0.tar.gz, a backup that the program of 0.3.0 wrote.
// It has three approved specimens, who are all on the active list watch.csv. The hit of "judged" was cleared.
// The list gives "missed" and "missed-pep" more names than their documents do, and 0.3.0 found neither.
type screenedBackup struct {
	Secret, Admin, Operator string
	Until                   time.Time
	People                  map[string]struct{ Session string }
}

// restoreScreenedBackup returns a node that was restored from the backup, at the time when that was written.
func restoreScreenedBackup(t *testing.T) (*appliancetest.Node, *screenedBackup) {
	t.Helper()
	b, dir := &screenedBackup{}, t.TempDir()
	output, err := exec.Command("tar", "xzf", "testdata/screened-0.3.0.tar.gz", "--no-same-owner", "-C", dir).CombinedOutput()
	require.NoError(t, err, "%s", output)
	manifest, err := os.ReadFile(filepath.Join(dir, "manifest.json"))
	require.NoError(t, errors.Join(err, json.Unmarshal(manifest, b)))
	from := restore.Source{Target: filepath.Join(dir, "data"), Keys: filepath.Join(dir, "keys"), Secret: b.Secret}
	out, err := restore.Restore(t.Context(), restore.RestoreOptions{Source: from, Data: filepath.Join(dir, "node"), ClusterIsGone: true}, b.Until)
	require.NoError(t, err)
	n := appliancetest.Open(t, func(n *appliancetest.Node) { n.Clock.Advance(time.Until(b.Until) + time.Minute) },
		appliancetest.Config(func(c *appliance.Config) { c.Data, c.SealFile = out.Data, out.Data+".seal" }))
	testwait.Until(t, func() bool { return n.As(b.Admin).Do(t, "GET", "/v1/cluster", nil).Status == 200 }, n.Log)
	return n, b
}

// Compliance previews, paces and starts the rescreening that finds the customers whom 0.3.0 has missed.
func TestRescreeningAfterUpgrade(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, b := restoreScreenedBackup(t)
	admin, staff := n.As(b.Admin), n.As(b.Operator)
	var f api.FullRescreening
	waitFor := func(stage string, cases int, states string) {
		t.Helper()
		testwait.Until(t, func() bool {
			f = api.FullRescreening{}
			staff.Do(t, "GET", "/v1/rescreening", nil).Want(t, 200).JSON(t, &f)
			return f.Stage == stage && f.Cases == cases
		}, func() string { return f.Summary + "\n" + n.Log() })
		var got []string
		for _, name := range []string{"judged", "missed", "missed-pep"} {
			got = append(got, staff.Do(t, "GET", "/v1/sessions/"+b.People[name].Session, nil).Want(t, 200).Text(t, "state"))
		}
		if strings.Join(got, " ") != states {
			t.Fatalf("%s: the sessions are %v, want %s", stage, got, states)
		}
	}
	testwait.Until(t, func() bool { return admin.Do(t, "POST", "/v1/cluster/finalise", nil).Status == 200 }, n.Log)
	testwait.Until(t, func() bool { return staff.Do(t, "GET", "/v1/rescreening", nil).Status == 200 }, n.Log)
	waitFor("due", 0, "approved approved approved")
	want := []api.RescreeningCount{{List: "watch", Category: "own", Alerts: 1, Customers: 1}, {List: "watch", Category: "pep", Alerts: 1, Customers: 1}}
	rescreeningPreview := f.Preview
	assert.Equal(t, 3, rescreeningPreview.Compared, "Compared")
	assert.Equal(t, 2, rescreeningPreview.Cases, "Cases")
	assert.Equal(t, want, rescreeningPreview.Lists, "Lists")
	assert.NotNil(t, f.StartsAt, "StartsAt")
	const due = "starts by itself"
	for _, path := range []string{"/v1/status", "/v1/lists"} {
		if body := string(admin.Do(t, "GET", path, nil).Want(t, 200).Body); !strings.Contains(body, due) {
			t.Errorf("%s does not say that it is due: %s", path, body)
		}
	}

	p := newUser(t, n, &appliancetest.Tenant{Admin: admin}, "Clara Meyer", access.Compliance)
	for _, path := range []string{"/console/queue", "/console/lists", "/console/rescreening"} {
		if page := p.get(t, path).want(t, 200).page; !strings.Contains(page, due) {
			t.Errorf("%s does not say that it is due: %s", path, page)
		}
	}
	start := func(maxOpen string) *response {
		return p.post(t, "/console/rescreening", url.Values{"step": {"start"}, "max_open": {maxOpen}, "deadline_days": {"7"}})
	}
	if page := start("many").want(t, 400).page; !strings.Contains(page, "from 1 to 1000") {
		t.Errorf("the refusal does not say why: %s", page)
	}
	start("1").want(t, 303)
	waitFor("running", 1, "approved review approved")

	n.Restart(t, func() {})
	admin, staff = n.As(b.Admin), n.As(b.Operator)
	testwait.Until(t, func() bool { return admin.Do(t, "GET", "/v1/keys", nil).Status == 200 }, n.Log)
	staff.Do(t, "POST", "/v1/rescreening", appliancetest.JSON(`{"max_open":2}`)).Want(t, 200)
	waitFor("finished", 2, "approved review review")
	var steps []string
	for _, l := range staff.Leaves(t, "tenant") {
		if l.Action == "screening.repeat" && l.Reason != "" && l.Reason != "previewed" {
			steps = append(steps, l.Reason)
		}
	}
	assert.Equal(t, 2, f.Alerts, "%d alerts; audited steps: Alerts", f.Alerts)
	assert.Equal(t, []string{"started", "pace_changed", "finished"}, steps, "%d alerts; audited steps: steps", f.Alerts)
}

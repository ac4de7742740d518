package rest_test

import (
	"bytes"
	"fmt"
	"image/jpeg"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/store/audit"
	"gatehouse/store/testtier"
)

// A real verification gives a report whose events and checkpoint are those of the audit log.
func TestKYCReport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home := appliancetest.NodeOf(t).Tenant(t)
	officer, auditor := home.Key(t, access.Compliance), home.Key(t, access.Auditor)
	activateWatchList(t, officer, "w-1,organisation,Utopia Trading")
	officer.AwaitRescreening(t, "watch")
	session := createDuplicates(t, home, 1)[0]
	path := "/v1/sessions/" + session + "/report"
	of := officer.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "case")
	postToCase(t, officer, of, "notes", map[string]string{"note": "\U00013000 is in no built-in font"}).Want(t, 200)
	home.Key(t, access.Operator).Do(t, "GET", path, nil, "Purpose: audit").Want(t, 403)
	officer.Do(t, "GET", path, nil).Want(t, 400)
	officer.Do(t, "GET", path+"?format=docx", nil, "Purpose: audit").Refused(t, "bad-value")

	var r reporting.KYC
	officer.Do(t, "GET", path, nil, "Purpose: audit").Want(t, 200).JSON(t, &r)
	x, log := r.Sessions[0], r.AuditLog[0]
	_, err := jpeg.Decode(bytes.NewReader(x.Pictures[0].JPEG))
	require.NoError(t, err)
	require.Len(t, x.Pictures, 2, "Pictures")
	require.NotNil(t, x.Consent, "Consent")
	require.Len(t, x.Document.MRZ, 2, "Document.MRZ")
	require.NotEmpty(t, x.Decision.Models, "Decision.Models")
	assert.Equal(t, r.Screening.Lists[0].Version, x.Screening.Lists[0].Version, "Screening.Lists[0].Version")
	assert.Len(t, x.FaceSearch.Subjects.Candidates, 1, "FaceSearch.Subjects.Candidates")
	var want, got []int64
	for _, l := range home.Leaves(t) {
		if (l.Object["id"] == session || l.Data["session"] == session) && (l.Action == "access.report" || !strings.HasPrefix(l.Action, "access.")) {
			want = append(want, l.Seq)
		}
	}
	for _, e := range log.Events {
		if e.Session == session {
			got = append(got, e.Seq)
		}
	}
	checkpoint, err := audit.ParseCheckpoint([]byte(log.Checkpoint))
	require.NoError(t, err, "events %v, want %v, under %s", got, want, log.Checkpoint)
	require.Equal(t, want, got, "events %v, want %v, under %s: result", got, want, log.Checkpoint)
	require.Greater(t, checkpoint.Size, got[len(got)-1], "events %v, want %v, under %s: checkpoint.Size", got, want, log.Checkpoint)
	if bundle := (part{"to": log.Size}).export(t, auditor); !bytes.Contains(bundle, []byte(checkpoint.Text())) {
		t.Errorf("an export up to %d lacks the report's checkpoint", log.Size)
	}

	a := officer.Do(t, "GET", "/v1/subjects/"+r.Customer.Subject+"/report?format=pdf", nil, "Purpose: legal").Want(t, 200)
	assert.True(t, bytes.HasPrefix(a.Body, []byte("%PDF")), "start of Body: %.8q, %v", a.Body, a.Header)
	assert.Equal(t, "U+13000", a.Header.Get("Gatehouse-Missing-Glyphs"), "Gatehouse-Missing-Glyphs")
}

// An ordinary report has at most three pages, and the first says who, which document, what result and who decided.
func TestKYCReportPages(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home := appliancetest.NodeOf(t).Tenant(t)
	officer := home.Key(t, access.Compliance)
	activateWatchList(t, officer, "w-1,organisation,Utopia Trading")
	officer.AwaitRescreening(t, "watch")
	session := createDuplicates(t, home, 1)[0]
	of := officer.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "case")
	postToCase(t, officer, of, "claim", nil).Want(t, 200)
	postToCase(t, officer, of, "decision", approve).Want(t, 200)
	var r reporting.KYC
	officer.Do(t, "GET", "/v1/sessions/"+session+"/report", nil, "Purpose: audit").Want(t, 200).JSON(t, &r)
	u, x := r.Customer, r.Sessions[0]
	for path, want := range map[string][]string{
		"/v1/sessions/" + session:                                     {"customer 1", x.Case.Steps[0].By.Name + " approved"},
		"/v1/subjects/" + x.FaceSearch.Subjects.Candidates[0].Subject: {"customer 0", "Decided automatically"},
	} {
		pdf := officer.Do(t, "GET", path+"/report?format=pdf", nil, "Purpose: audit").Want(t, 200).Body
		read := func(program string, args ...string) string {
			cmd := exec.CommandContext(t.Context(), program, args...)
			cmd.Stdin = bytes.NewReader(pdf)
			out, err := cmd.Output()
			if err != nil {
				t.Fatalf("%v: run 'sh cmd/deps.sh test full'", err)
			}
			return string(out)
		}
		pages := strings.Split(strings.TrimSuffix(read("pdftotext", "-layout", "-", "-"), "\f"), "\f")
		pictures := strings.Count(read("pdfimages", "-list", "-l", "1", "-"), "jpeg")
		assert.LessOrEqual(t, len(pages), 3, "length of pages: %s", path)
		assert.Equal(t, 2, pictures, "pictures: %s", path)
		top, _, _ := strings.Cut(pages[0], "\n1. ")
		want = append(want, "Approved", u.Name, u.Birth, "Passport", u.Number)
		for _, f := range x.Document.Fields {
			if f.Name == "nationality" || f.Name == "issuer" || f.Name == "expiry" {
				want = append(want, f.MRZ)
			}
		}
		for _, text := range want {
			if !strings.Contains(top, text) {
				t.Errorf("the summary lacks %q:\n%s", text, top)
			}
		}
	}
}

func TestKYCReportOfAMonitoredName(t *testing.T) {
	t.Parallel()
	officer := appliancetest.NodeOf(t).Tenant(t).Key(t, access.Compliance)
	page := officer.Do(t, "GET", "/v1/subjects/"+officer.Monitored(t)+"/report?format=html", nil, "Purpose: audit").Want(t, 200).Body
	assert.Contains(t, string(page), "No identity was verified here")
	assert.NotContains(t, string(page), "retention period")
}

// The evidence has the caller's tenant alone, and no secret.
func TestSecurityReport(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	other := n.Tenant(t)
	other.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["reviewer"]}`)).Want(t, 201)
	other.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{
		"document": `{format: 1, minimum_age: 21, webhooks: [{url: "https://localhost/hook/token-4711"}]}`})).Want(t, 200)
	for of, not := range map[*appliancetest.Tenant]*appliancetest.Tenant{n.Home: other, other: n.Home} {
		auditor, platform := of.Key(t, access.Auditor), of == n.Home
		var r reporting.ISO
		a := auditor.Do(t, "GET", "/v1/reports/iso27001", nil).Want(t, 200)
		a.JSON(t, &r)
		assert.Equal(t, platform, r.Platform, "Platform: %s", a.Body)
		assert.Equal(t, platform, r.Backups != nil, "Backups != nil")
		assert.Equal(t, platform, len(r.Settings.Node) > 0, "length of Settings.Node > 0")
		assert.Equal(t, platform, len(r.Keys) > 1, "length of Keys > 1")
		require.NotEmpty(t, r.Controls["accounts"], "Controls[accounts]")
		assert.Equal(t, audit.AccessReport, r.AuditLog[0].Events[0].Action, "AuditLog[0].Events[0].Action")
		assert.True(t,
			slices.ContainsFunc(r.Accounts.Clients, func(c reporting.Account) bool { return c.ID == auditor.ID && fmt.Sprint(c.Roles) == "[auditor]" }),
			"want a match in Accounts.Clients")
		if !platform {
			require.Len(t, r.Accounts.Users, 1, "Accounts.Users: %s", a.Body)
			assert.Equal(t, "21", r.Settings.Tenant["minimum_age"], "Settings.Tenant[minimum_age]")
			assert.Equal(t, "24", r.Settings.Tenant["review.monitoring_hours"], "a setting at its default")
		}
		page := auditor.Do(t, "GET", "/v1/reports/iso27001?format=html", nil).Want(t, 200).Body
		for _, secret := range []string{not.ID, not.Admin.ID, auditor.Key, "token-4711"} {
			if bytes.Contains(append(page, a.Body...), []byte(secret)) {
				t.Errorf("the evidence has %s", secret)
			}
		}
		assert.Contains(t, string(page), "A.8.24")
		assert.Contains(t, string(page), "not a statement of compliance")
	}
}

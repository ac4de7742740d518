package console_test

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// Compliance monitors a customer from a file and works the case. A branch system sees none of it.
func TestMonitoredCustomer(t *testing.T) {
	t.Parallel()
	const name = "Viktor Drazenovic Kolobanov"
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	officer, branch := home.Key(t, access.Compliance), home.Key(t, access.Operator)
	watch := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,"+name)).Want(t, 201)
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	begun := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("c-1"))).Want(t, 201)

	p := newUser(t, n, home, "Clara Meyer", access.Compliance)
	p.get(t, "/console/screening/file").want(t, 200)
	if page := p.upload(t, "POST", "/console/screening/file", appliancetest.CustomersForm(t, "c-1,")).want(t, 422).page; !strings.Contains(page, "line 2") {
		t.Errorf("the refusal does not name the row: %s", page)
	}
	p.upload(t, "POST", "/console/screening/file", formOf(t, "file", "ID,Name,Branch\nc-1,Anna Berg,Ulm")).has(t, `"id=reference" selected`)
	step := p.upload(t, "POST", "/console/screening/file", formOf(t, "monitor", "true", "file", "CUST_ID,CUST_NAME\nc-1,"+name)).want(t, 200).page
	assert.NotContains(t, step, "Kolobanov", "the step shows the customer, or does not offer the column")
	assert.Contains(t, step, `<option value="cust_name=name">`, "the step shows the customer, or does not offer the column")
	mapped := formOf(t, "monitor", formValue(t, step, "/console/screening/file", "monitor"), "columns", "cust_id=reference", "columns", "cust_name=name",
		"carried", formValue(t, step, "/console/screening/file", "carried"))
	newUser(t, n, home, "Otto Meyer", access.Compliance).upload(t, "POST", "/console/screening/file", mapped).want(t, 400) // it is not his file
	summary := p.upload(t, "POST", "/console/screening/file", mapped).want(t, 200).has(t, `<td class="number">0.9`)
	const download = "/console/screening/file/result"
	result := p.post(t, download, url.Values{"carried": {formValue(t, summary.page, download, "carried")}}).want(t, 200).page
	rows, err := csv.NewReader(strings.NewReader(result)).ReadAll()
	require.NoError(t, err, "%s", result)
	require.Len(t, rows, 2, "rows")
	subject, of := rows[1][slices.Index(rows[0], "subject")], rows[1][slices.Index(rows[0], "case")]
	if subject != begun.Text(t, "subject") {
		t.Errorf("the reference names two customers: %s", result)
	}
	summary.has(t, `href="/console/cases/`+of+`"`)
	record := id.WithKind(id.Session, of)
	has := func(path string, texts ...string) {
		t.Helper()
		body := officer.Do(t, "GET", path, nil, "Purpose: review").Want(t, 200).Body
		for _, text := range texts {
			if !bytes.Contains(body, []byte(text)) {
				t.Errorf("%s lacks %q: %s", path, text, body)
			}
		}
	}
	has("/v1/cases/"+of, name, `"subject_ref":"c-1"`, "Monitored since")
	has("/v1/cases?desk=compliance", `"monitored":true`)
	has("/v1/sessions?monitored=true&state=review", record)
	has("/v1/subjects/"+subject, `"state":"review"`)
	if a := branch.Do(t, "GET", "/v1/subjects/"+subject, nil, "Purpose: review"); bytes.Contains(a.Body, []byte("monitoring")) {
		t.Errorf("the branch sees the monitoring: %s", a.Body)
	}
	of = "/console/cases/" + of
	p.post(t, of+"/claim", nil).want(t, 303)
	page := p.get(t, of).want(t, 200).page
	assert.Contains(t, page, "Monitored customer", "the case does not show the customer and the entry")
	assert.Contains(t, page, "w-1", "the case does not show the customer and the entry")
	approval := url.Values{"outcome": {"not_listed"}}
	p.post(t, of+"/decide", approval).want(t, 409)
	p.post(t, of+"/hits", url.Values{"judge": {"other g watch w-1"}, "rationale.g": {"Another age."}}).want(t, 303)
	approval.Del("key")
	p.post(t, of+"/decide", approval).want(t, 303)
	if got := officer.Do(t, "GET", "/v1/sessions/"+record, nil).Want(t, 200).Text(t, "state"); got != "monitored" {
		t.Errorf("the record is %s", got)
	}
	if a := officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "c-1,"+name)).Want(t, 200); !bytes.Contains(a.Body, []byte(",clear,")) {
		t.Errorf("the judgement is not kept: %s", a.Body)
	}

	renamed := officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "c-1,Harmless Name")).Want(t, 200)
	if got := renamed.Header.Get("Gatehouse-Columns"); got != "reference=reference&name=name" {
		t.Errorf("the columns are %q", got)
	}

	branch.Do(t, "GET", "/v1/sessions/"+record, nil).Want(t, 404)
	branch.Do(t, "GET", "/v1/sessions/"+record+"/result", nil, "Purpose: review").Want(t, 404)
	for _, query := range []string{"", "?state=monitored", "?monitored=true", "?state=approved"} {
		if a := branch.Do(t, "GET", "/v1/sessions"+query, nil).Want(t, 200); bytes.Contains(a.Body, []byte(record)) {
			t.Errorf("%q shows the record: %s", query, a.Body)
		}
	}
	officer.Do(t, "GET", "/v1/sessions/"+record+"/result", nil, "Purpose: review").Want(t, 200)
	if page := p.get(t, "/console/sessions/"+record+"?purpose=review").want(t, 200).page; !strings.Contains(page, name) {
		t.Errorf("the record's page lacks the name: %s", page)
	}
	archive := officer.Do(t, "GET", "/v1/subjects/"+subject+"/export", nil, "Purpose: subject_request").Want(t, 200).Body
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	require.NoError(t, err)
	person, err := z.Open("person.json")
	require.NoError(t, err)
	b, err := io.ReadAll(person)
	require.NoError(t, err, "the export lacks the name: %s", b)
	assert.Contains(t, string(b), name, "the export lacks the name")
	if log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events", nil).Want(t, 200).Body; bytes.Contains(log, []byte("Kolobanov")) {
		t.Errorf("the audit log has the name: %s", log)
	}

	p.post(t, "/console/customers/"+subject+"/unmonitor", nil).want(t, 303)
	if page := p.get(t, "/console/customers/"+subject+"?purpose=review").want(t, 200).page; !strings.Contains(page, "No longer monitored") {
		t.Errorf("the customer's page: %s", page)
	}
	logged := map[string]bool{}
	for _, l := range home.Leaves(t) {
		logged[l.Action] = true
	}
	assert.True(t, logged["screening.file"], "the audit log has only %v: logged[screening.file]", logged)
	assert.True(t, logged["monitoring.end"], "the audit log has only %v: logged[monitoring.end]", logged)
}

// The pages between a file and its result work in a browser, and are accessible.
func TestFilePagesAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	b := openTab(t, n, newUser(t, n, n.Tenant(t), "Clara Meyer", access.Compliance))
	reach := func(text, name string) {
		t.Helper()
		b.waitFor(`document.querySelector("main")?.innerText.includes("` + text + `")`)
		b.screenshot(name)
		b.audit(name, displays()[0])
	}
	choose := func(path, content string) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "watch.csv")
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		b.goTo(path)
		b.do(chromedp.SetUploadFiles(chromedp.CSS("[name=file]"), []string{file}))
		b.click("main .primary")
	}
	choose("/console/lists", "Name,Reason\nViktor Kolobanov,Forged payslips\n")
	reach("Pending version", "own list")
	b.click("main .primary")
	reach("Active version", "own list active")
	b.goTo("/console/lists/watch/entries")
	reach("Forged payslips", "own entries")
	b.click("tbody a")
	reach("Change the entry", "own entry")
	choose("/console/screening/file", "ID,Name,Branch\nc-1,Viktor Kolobanov,Ulm\nc-2,Anna Berg,Ulm\n")
	reach("Map the columns", "columns")
	b.click("main .primary")
	reach("Screening result", "file summary")
	b.ignoreError("422")
	choose("/console/screening/file", "Name\nJ\xfcrgen M\xfcller\nZo\xeb Berg\n")
	reach("Jürgen Müller", "encodings")
	choose("/console/screening/file", "Name,DOB,Nationality\nAnna Berg,soon,Elvish\n,1974,\n")
	reach("2 mistakes", "bad rows") // an unknown nationality is only a warning
}

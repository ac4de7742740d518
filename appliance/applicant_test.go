package appliance_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// drawPassport draws a passport with the portrait of appliancetest.Evidence and a fixed number.
func drawPassport(t *testing.T, surname, given string, birth time.Time) []byte {
	t.Helper()
	holder := specimen.RandomHolder(7, time.Now())
	holder.Surname, holder.GivenNames = surname, given
	holder.Birth = mrz.Date{Raw: birth.Format("060102"), ISO: birth.Format(time.DateOnly), Possible: true}
	expiry := time.Now().AddDate(2, 0, 0)
	holder.Expiry = mrz.Date{Raw: expiry.Format("060102"), ISO: expiry.Format(time.DateOnly), Possible: true}
	s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Fields: holder, Portrait: appliancetest.Portrait(t, "samples/obama.jpg"),
		Today: time.Now(), Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&b, s.Image, 92))
	return b.Bytes()
}

// requestWithExpected returns a request for a session with the given JSON as its expected identity.
func requestWithExpected(reference, expected string) string {
	return strings.Replace(appliancetest.Request(reference), "{", `{"expected":`+expected+",", 1)
}

// verifyExpectingRules verifies a document with the holder's selfie, and checks which rules held.
func verifyExpectingRules(t *testing.T, c *appliancetest.Client, request string, document []byte, want ...string) *appliancetest.Response {
	t.Helper()
	form := appliancetest.Form(t, appliancetest.Part{Name: "session", Kind: "application/json", Bytes: []byte(request)},
		appliancetest.Part{Name: "document_front", Kind: "image/jpeg", Bytes: document},
		appliancetest.Part{Name: "selfie", Kind: "image/jpeg", Bytes: appliancetest.Evidence(t).Selfie})
	a := c.Decided(t, c.Do(t, "POST", "/v1/verifications?wait=30s", form))
	state, rules := waitForOutcome(t, c, a.Text(t, "id"))
	assert.Equal(t, want, rules, "rules")
	assert.Equal(t, len(want) == 0, state == "approved", "state == approved: %s, %v", state, want)
	return a
}

func TestIsItTheApplicantsDocument(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	born := time.Date(1974, 8, 12, 0, 0, 0, 0, time.UTC)
	passport := drawPassport(t, "MÜLLER", "HANS PETER", born)
	staff := func(home *appliancetest.Tenant) *appliancetest.Client {
		return home.Key(t, access.Operator, access.Reviewer, access.Compliance)
	}

	t.Run("expected", func(t *testing.T) {
		home := n.Tenant(t)
		c := staff(home)
		for _, bad := range []string{`{}`, `{"name":""}`, `{"name":"123"}`, `{"birth_date":"12.08.1974"}`, `{"birth_date":"2999-01-01"}`} {
			c.Do(t, "POST", "/v1/sessions", appliancetest.JSON(requestWithExpected("", bad))).Refused(t, "bad-value")
		}
		a := verifyExpectingRules(t, c, requestWithExpected("1", `{"name":"Muller, Hans","birth_date":"1974-08-12"}`), passport)
		assert.Equal(t, "visual", a.Text(t, "decision.assurance.document"), "assurance: decision.assurance.document")
		assert.Equal(t, "attended", a.Text(t, "decision.assurance.presence"), "assurance: decision.assurance.presence")
		a = verifyExpectingRules(t, c, requestWithExpected("1", `{"name":"Marta Lindqvist","birth_date":"1974-12-08"}`), passport,
			"subject.expected_name.failed", "subject.expected_birth.failed")
		result := c.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 200)
		if result.Text(t, "expected.name") != "Marta Lindqvist" {
			t.Errorf("the result has %q", result.Text(t, "expected"))
		}
		leaves, err := json.Marshal(home.Leaves(t))
		require.NoError(t, err)
		for where, text := range map[string]string{"the session": string(a.Body), "the audit log": string(leaves), "the node's log": n.Log()} {
			assert.NotContains(t, text, "Lindqvist", "%s has the expected identity", where)
			assert.NotContains(t, text, "1974-12-08", "%s has the expected identity", where)
		}
		subject := "/v1/subjects/" + a.Text(t, "subject")
		export := c.Do(t, "GET", subject+"/export", nil, "Purpose: legal").Want(t, 200).Body
		archive, err := zip.NewReader(bytes.NewReader(export), int64(len(export)))
		require.NoError(t, err)
		person, err := fs.ReadFile(archive, "person.json")
		require.NoError(t, err, "the export lacks the expected name: %s", person)
		assert.Contains(t, string(person), "Muller, Hans", "the export lacks the expected name")
		assert.NotContains(t, string(person), "Marta Lindqvist", "the export has a session that is still in review")
		c.Do(t, "DELETE", subject+"?reason=legal", nil).Want(t, 200)
		c.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 410)
	})

	t.Run("a known customer", func(t *testing.T) {
		home := n.Tenant(t)
		reviewer := home.Key(t, access.Reviewer, access.Compliance)
		c := staff(home)
		renamed := drawPassport(t, "LINDQVIST", "HANS PETER", born)
		first := verifyExpectingRules(t, c, appliancetest.Request("1"), passport)
		verifyExpectingRules(t, c, appliancetest.Request("1"), drawPassport(t, "MÜLLER", "HANS PETER", born.AddDate(3, 0, 0)), "subject.same_identity.failed")
		verifyExpectingRules(t, c, appliancetest.Request(""), renamed, "subject.same_identity.failed") // known by face and document number
		a := verifyExpectingRules(t, c, appliancetest.Request("1"), renamed, "subject.same_identity.failed")
		if got := c.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 200).Text(t,
			"earlier_session"); got != first.Text(t, "id") {
			t.Errorf("the earlier session is %q", got)
		}
		// Once a reviewer has approved the new name, it is the one on file.
		reviewer.Do(t, "POST", "/v1/cases/"+a.Text(t, "case")+"/claim", nil).Want(t, 200)
		reviewer.Do(t, "POST", "/v1/cases/"+a.Text(t, "case")+"/decision", appliancetest.JSON(`{"outcome":"approved","reason":"same_person"}`)).Want(t, 200)
		verifyExpectingRules(t, c, appliancetest.Request("1"), renamed)
	})

	t.Run("a minor", func(t *testing.T) {
		c := staff(n.Tenant(t))
		child := drawPassport(t, "MÜLLER", "HANS PETER", time.Now().AddDate(-16, -1, 0))
		first := verifyExpectingRules(t, c, appliancetest.Request("1"), child, "document.minimum_age.failed")
		settings := appliancetest.JSON(map[string]string{"document": "format: 1\nminimum_age: 16\n"})
		if a := c.Do(t, "POST", "/v1/settings/trial", settings).Want(t, 200); !strings.Contains(a.Text(t, "differences"), "is:approved") {
			t.Errorf("dry run of the settings: %s", a.Body)
		}
		c.Do(t, "POST", "/v1/settings", settings).Want(t, 200)
		c.Do(t, "DELETE", "/v1/subjects/"+first.Text(t, "subject")+"?reason=legal", nil).Want(t, 200) // or it would be an earlier contact
		verifyExpectingRules(t, c, appliancetest.Request("1"), child)
		rules := appliancetest.JSON(map[string]string{"document": "format: 1\nname: bank\nversion: 1\nextends: default\nrules:\n" +
			"- {id: young, when: 'age < 17 && issuer == \"UTO\"', outcome: review, reason: young, text: too young}\n"})
		if a := c.Do(t, "POST", "/v1/rules/trial", rules).Want(t, 200); !strings.Contains(a.Text(t, "differences"), "reasons:[young]") {
			t.Errorf("dry run of the rules: %s", a.Body)
		}
		c.Do(t, "POST", "/v1/rules", rules).Want(t, 200)
		verifyExpectingRules(t, c, appliancetest.Request("1"), child, "young")
	})
}

// A test tenant goes through each outcome of the document's checks.
func TestDocumentChecksInATestTenant(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	r := newSimulation(t)
	for name, rule := range map[string]string{
		"document.print": "document.print.failed", "document.unconfirmed": "document.print.confirmed.failed",
		"document.no_mrz": "document.machine_readable.failed", "document.unknown_layout": "document.known_layout.failed",
		"document.unsupported_script": "document.script.failed",
		"document.specimen":           "document.not_specimen.failed",
		"document.under_age":          "document.minimum_age.failed", "subject.name_mismatch": "subject.expected_name.failed",
	} {
		id := r.submit(t, name, "approved")
		state, rules := waitForOutcome(t, r.app, id)
		assert.Equal(t, "review", state, "%s: state", name)
		assert.Equal(t, []string{rule}, rules, "%s: rules", name)
		if name != "document.print" {
			continue
		}
		var result struct {
			Print []struct{ Field, Status, MRZ, Printed string }
		}
		r.app.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, "Purpose: review").Want(t, 200).JSON(t, &result)
		p := result.Print
		require.Len(t, p, 5, "result.Print")
		assert.Equal(t, "conflicting", p[0].Status, "result.Print[0].Status: %+v", p)
		assert.NotEmpty(t, p[0].MRZ, "result.Print[0].MRZ")
		assert.Equal(t, "ANOTHER NAME", p[0].Printed, "result.Print[0].Printed")
		assert.Equal(t, "confirmed", p[1].Status, "result.Print[1].Status: %+v", p)
	}
	for _, c := range []struct{ document, selfie, slot, code string }{
		{"document.back_missing", "approved", "document_back", "document.back_missing"},
		{"document.front_missing", "approved", "document_back", "document.front_missing"},
		{"document.illegible", "approved", "document_front", "document.illegible"},
	} {
		id := r.app.Create(t)
		submit := "/v1/sessions/" + id + "/submit?wait=30s"
		r.app.Put(t, id, "document_front", appliancetest.Outcome(t, c.document)).Want(t, 200)
		if a := r.app.Put(t, id, "selfie", appliancetest.Outcome(t, c.selfie)).Want(t, 200); a.Text(t, "retake") == "" {
			r.app.Do(t, "POST", submit, nil)
		}
		var s struct{ Retakes []struct{ Slot, Code string } }
		r.waitForState(t, id, "collecting").JSON(t, &s)
		require.Len(t, s.Retakes, 1, "%s: Retakes", c.code)
		assert.Equal(t, c.slot, s.Retakes[0].Slot, "%s: Retakes[0].Slot", c.code)
		assert.Equal(t, c.code, s.Retakes[0].Code, "Retakes[0].Code")
		r.app.Do(t, "POST", submit, nil).Refused(t, "evidence-missing")
		r.app.Put(t, id, c.slot, appliancetest.Outcome(t, "approved")).Want(t, 200)
		r.app.Do(t, "POST", submit, nil)
		r.waitForState(t, id, "approved")
	}
}

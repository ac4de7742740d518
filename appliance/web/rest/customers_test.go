package rest_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testwait"
)

const forCompliance = "Purpose: compliance"

// bank is a tenant with its staff, and a webhook that gets all events with their references.
type bank struct {
	*testing.T
	*appliancetest.Tenant
	teller, officer, colleague *appliancetest.Client

	mu     sync.Mutex
	events []map[string]any // the data of each, with its type
}

func newBank(t *testing.T) *bank {
	t.Parallel()
	allow := func(c *appliance.Config) { c.WebhookNetworks = egress.Networks{netip.MustParsePrefix("127.0.0.1/32")} }
	home := appliancetest.Start(t, appliancetest.Config(allow)).Home
	b := &bank{T: t, Tenant: home, teller: home.Key(t, access.Operator), officer: home.NewKey(t, access.Compliance),
		colleague: home.NewKey(t, access.Compliance)}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m struct {
			Type string
			Data map[string]any
		}
		if json.NewDecoder(r.Body).Decode(&m) == nil {
			b.mu.Lock()
			defer b.mu.Unlock()
			m.Data["type"], b.events = m.Type, append(b.events, m.Data)
		}
	}))
	t.Cleanup(receiver.Close)
	home.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]any{"url": receiver.URL, "with_subject_ref": true,
		"additional_events": []string{"session.rectified", "subject.unlinked", "subject.consent_withdrawn", "subject.due"}})).Want(t, 201)
	return b
}

// hears waits for an event that has all the given names and values.
func (b *bank) hears(pairs ...any) {
	b.Helper()
	var heard []byte
	testwait.Until(b, func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		heard, _ = json.Marshal(b.events)
		return slices.ContainsFunc(b.events, func(e map[string]any) bool {
			return !slices.ContainsFunc(slices.Collect(slices.Chunk(pairs, 2)), func(p []any) bool { return e[p[0].(string)] != p[1] })
		})
	}, func() string { return string(heard) })
}

// verify verifies the passport of a portrait, whose holder's data follow from seed, with a selfie.
func (b *bank) verify(reference, portrait string, seed uint64, selfie, want string) (s api.Session) {
	b.Helper()
	form := appliancetest.VerificationFormOf(b, reference, appliancetest.PassportOf(b, portrait, seed), enginetest.Asset(b, "samples/"+selfie+".jpg"))
	teller := *b.teller
	teller.Released = selfie == portrait // the samples have only one picture of the stranger, which would be a retake
	a := teller.Decided(b, teller.Do(b, "POST", "/v1/verifications?wait=30s", form))
	a = b.teller.Do(b, "GET", "/v1/sessions/"+a.Text(b, "id"), nil).Want(b, 200)
	if a.JSON(b, &s); string(s.State) != want {
		b.Fatalf("want %s: %s", want, a.Body)
	}
	return s
}

func (b *bank) post(by *appliancetest.Client, path string, pairs ...string) *appliancetest.Response {
	b.Helper()
	var body *appliancetest.Body
	if fields := map[string]string{}; len(pairs) > 0 {
		for p := range slices.Chunk(pairs, 2) {
			fields[p[0]] = p[1]
		}
		body = appliancetest.JSON(fields)
	}
	return by.Do(b, "POST", path, body, forCompliance)
}

func casePath(session string) string { return "/v1/cases/cas_" + strings.TrimPrefix(session, "ses_") }

func (b *bank) vote(by *appliancetest.Client, session, outcome, reason string) *appliancetest.Response {
	b.Helper()
	b.post(by, casePath(session)+"/claim").Want(b, 200)
	return b.post(by, casePath(session)+"/decision", "outcome", outcome, "reason", reason)
}

func (b *bank) record(subject string) (c api.Customer) {
	b.Helper()
	b.officer.Do(b, "GET", "/v1/subjects/"+subject+"/record", nil, forCompliance).Want(b, 200).JSON(b, &c)
	return c
}

func (b *bank) list(query string, want ...string) {
	b.Helper()
	var page api.Customers
	b.officer.Do(b, "GET", "/v1/customers?"+query, nil, forCompliance).Want(b, 200).JSON(b, &page)
	var got []string
	for _, c := range page.Customers {
		got = append(got, c.Subject)
	}
	if !slices.Equal(got, want) || page.Total != len(want) {
		b.Errorf("%s: %+v, want %v", query, page, want)
	}
}

// dataCopy returns the files of a data copy by name.
func (b *bank) dataCopy(subject string) map[string]string {
	b.Helper()
	body := b.officer.Do(b, "GET", "/v1/subjects/"+subject+"/export", nil, "Purpose: subject_request").Want(b, 200).Body
	z, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	if err != nil {
		b.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range z.File {
		r, _ := f.Open()
		content, _ := io.ReadAll(r)
		files[f.Name] = string(content)
	}
	return files
}

func (b *bank) state(session string) string {
	b.Helper()
	return b.officer.Do(b, "GET", "/v1/sessions/"+session, nil).Want(b, 200).Text(b, "state")
}

func TestMistypedReference(t *testing.T) {
	b := newBank(t)
	own := b.verify("K-1", "obama", 7, "obama2", "approved")
	name := *b.record(own.Subject).Name
	stranger := b.verify("K-1", "biden", 101, "biden", "review")
	identities := *b.record(own.Subject).Identities
	if own.CheckReference != nil || stranger.CheckReference == nil || len(identities) != 2 || !slices.Equal(*identities[1].Withheld, []string{stranger.Id}) {
		t.Fatalf("%+v, %+v", stranger, identities)
	}
	other := *identities[1].Name
	for file, content := range b.dataCopy(own.Subject) {
		if strings.Contains(file+content, stranger.Id) || strings.Contains(strings.ToLower(content), strings.ToLower(other)) {
			t.Errorf("%s of the data copy is about the stranger", file)
		}
	}

	// The stranger turns out to be listed, which takes the customer's approval too.
	activateWatchList(t, b.officer, "w-1,person,"+other)
	testwait.For(t, "the alert", func() bool {
		return bytes.Contains(b.officer.Do(t, "GET", "/v1/subjects/"+own.Subject+"/screening", nil, forCompliance).Body, []byte("monitoring_alert"))
	})
	b.post(b.officer, casePath(stranger.Id)+"/claim").Want(t, 200)
	b.post(b.officer, casePath(stranger.Id)+"/hits", "list", "watch", "entry", "w-1", "judgement", "same", "rationale",
		"Name and birth date agree").Want(t, 200)
	b.vote(b.officer, stranger.Id, "rejected", "listed").Want(t, 200)
	b.list("true_match=true", own.Subject)

	detach := "/v1/sessions/" + stranger.Id + "/detachment"
	b.post(b.officer, detach, "step", "approve").Refused(t, "not-found")
	b.officer.Do(t, "PUT", "/v1/holds/"+own.Subject, appliancetest.JSON(map[string]string{"reason": "court"})).Want(t, 200)
	b.post(b.teller, detach, "step", "propose").Want(t, 200) // a refusal would tell the teller of the hold
	b.post(b.teller, detach, "step", "approve").Refused(t, "forbidden")
	b.post(b.officer, detach, "step", "approve").Refused(t, "on-hold")
	b.officer.Do(t, "DELETE", "/v1/holds/"+own.Subject, nil).Want(t, 200)
	kept := b.post(b.officer, detach, "step", "approve").Want(t, 200).Text(t, "alerts_kept_in")
	b.hears("type", "session.erased", "session", stranger.Id, "detached", true, "subject_ref", "K-1")
	b.officer.Do(t, "GET", "/v1/sessions/"+stranger.Id+"/evidence/selfie", nil, forCompliance).Want(t, 410)
	if a := b.officer.Do(t, "GET", "/v1/subjects/"+own.Subject+"/certificate", nil); a.Status == 200 {
		t.Errorf("a certificate claims an erasure: %s", a.Body)
	}

	successor := b.officer.Do(t, "GET", "/v1/sessions/"+kept, nil).Want(t, 200).Text(t, "subject")
	b.list("true_match=true", successor)
	if found := b.post(b.officer, "/v1/subject-searches", "text", other).Want(t, 200).Body; bytes.Contains(found, []byte(own.Subject)) ||
		!bytes.Contains(found, []byte(successor)) {
		t.Errorf("the search for the stranger finds %s", found)
	}
	for subject, want := range map[string]bool{own.Subject: false, successor: true} {
		history := b.officer.Do(t, "GET", "/v1/subjects/"+subject+"/screening", nil, forCompliance).Want(t, 200).Body
		if bytes.Contains(history, []byte("Name and birth date agree")) != want {
			t.Errorf("the history of %s: %s", subject, history)
		}
	}
	// The customer was rejected with the stranger, and two people put that right.
	b.vote(b.officer, own.Id, "approved", "not_listed").Want(t, 200)
	b.vote(b.colleague, own.Id, "approved", "not_listed").Want(t, 200)
	if c := b.record(own.Subject); c.Status != "verified" || c.Risk != "low" || *c.Name != name || len(*c.Identities) != 1 || b.state(kept) != "review" {
		t.Errorf("%+v", c)
	}
}

func TestDecisionsAreCorrected(t *testing.T) {
	b := newBank(t)
	first := b.verify("K-1", "biden", 7, "biden", "review")
	b.vote(b.officer, first.Id, "approved", "confirmed").Want(t, 200)
	second := b.verify("K-1", "obama", 7, "obama2", "review")
	b.vote(b.officer, second.Id, "approved", "confirmed").Want(t, 200)
	reauthenticate := func() *appliancetest.Response {
		return b.teller.VerifyKind(t, "reauthentication", "K-1", enginetest.Asset(t, "samples/obama3.jpg"))
	}
	if a := reauthenticate(); a.Text(t, "state") != "approved" {
		t.Fatalf("the later face is not the one on file: %s", a.Body)
	}
	b.post(b.officer, casePath(second.Id)+"/reopen", "note", "a stranger").Want(t, 200)
	b.vote(b.officer, second.Id, "rejected", "other_person").Want(t, 200)
	if a := reauthenticate(); a.Text(t, "state") == "approved" || a.Text(t, "face_session") != first.Id {
		t.Errorf("revoking has not restored the earlier face: %s", a.Body)
	}
	if copied := b.dataCopy(first.Subject)["person.json"]; !strings.Contains(copied, `"withheld_sessions": 3`) || strings.Contains(copied, second.Id) {
		t.Errorf("the data copy has the stranger's verification or re-authentication: %s", copied)
	}

	// A rectified name is screened again.
	activateWatchList(t, b.officer, "w-1,person,Đorđe Ėglė")
	b.post(b.officer, casePath(first.Id)+"/reopen", "note", "misread").Want(t, 200)
	b.post(b.officer, casePath(first.Id)+"/claim").Want(t, 200)
	b.post(b.officer, casePath(first.Id)+"/identity", "name", "Đorđe Ėglė", "birth_date", "1974-08-12", "document_number", "X1").Want(t, 200)
	b.hears("type", "session.rectified", "session", first.Id, "subject_ref", "K-1")
	b.vote(b.officer, first.Id, "approved", "same_person").Refused(t, "case-closed")
}

func TestAppealTakesFourEyes(t *testing.T) {
	b := newBank(t)
	rules := "format: 1\nname: strict\nversion: '1'\nextends: default\n" +
		"rules: [{id: nobody, when: 'score >= 0', outcome: rejected, reason: nobody, text: Nobody}]"
	b.publishRules(rules)
	s := b.verify("K-1", "obama", 7, "obama2", "rejected")
	b.post(b.Key(t, access.Reviewer), casePath(s.Id)+"/reopen", "note", "appeal").Refused(t, "forbidden")
	b.post(b.officer, casePath(s.Id)+"/reopen", "note", "appeal").Want(t, 200)
	activateWatchList(t, b.officer, "w-1,person,"+*b.record(s.Subject).Name)
	b.vote(b.officer, s.Id, "approved", "confirmed").Refused(t, "case-closed")
	b.post(b.officer, casePath(s.Id)+"/claim").Want(t, 200)
	b.post(b.officer, casePath(s.Id)+"/hits", "list", "watch", "entry", "w-1", "judgement", "other", "rationale", "Another date of birth").Want(t, 200)
	if b.vote(b.officer, s.Id, "approved", "confirmed").Want(t, 200); b.state(s.Id) != "review" {
		t.Fatal("one person has turned a rejection into an approval")
	}
	b.vote(b.colleague, s.Id, "approved", "confirmed").Want(t, 200)
	b.hears("type", "session.decided", "session", s.Id, "outcome", "approved")
	if b.officer.Do(t, "GET", "/v1/sessions/"+s.Id, nil).Want(t, 200).JSON(t, &s); s.State != "approved" || s.Decision.Outcome != "rejected" {
		t.Errorf("the rules' decision is not kept: %+v", s)
	}
}

func (b *bank) publishRules(text string) {
	b.Helper()
	b.Admin.Do(b, "POST", "/v1/rules", document(text)).Want(b, 200)
}

func TestLinkIsUndone(t *testing.T) {
	b := newBank(t)
	first := b.verify("K-1", "obama", 7, "obama2", "approved")
	again := b.teller.Decided(t, b.teller.VerifyKind(t, "reauthentication", "K-1", enginetest.Asset(t, "samples/obama.jpg"))).Text(t, "id")
	second := b.verify("K-2", "obama", 101, "obama2", "review")
	b.vote(b.officer, second.Id, "approved", "same_on_file").Want(t, 200)
	b.list("", first.Subject)
	for _, s := range []api.Session{first, second} {
		all := *b.record(s.Subject).Identities
		if len(all) != 2 || !slices.ContainsFunc(all, func(i api.CustomerIdentity) bool { return slices.Equal(i.Sessions, []string{first.Id, again}) }) {
			t.Errorf("the %s re-authentication is not under the name of the first: %+v", b.state(again), all)
		}
	}
	for withheld, s := range map[string]api.Session{"1": first, "2": second} { // with another name and date of birth, the link may be wrong
		if copied := b.dataCopy(s.Subject)["person.json"]; !strings.Contains(copied, s.Id) || !strings.Contains(copied, `"withheld_sessions": `+withheld) {
			t.Errorf("the data copy of %s: %s", s.Subject, copied)
		}
	}
	b.post(b.officer, casePath(second.Id)+"/reopen", "note", "twins").Want(t, 200)
	b.vote(b.officer, second.Id, "approved", "other_on_file").Want(t, 200)
	b.list("", second.Subject, first.Subject)
	b.hears("type", "subject.unlinked", "subject", second.Subject, "subject_ref", "K-2")

	b.post(b.officer, casePath(second.Id)+"/reopen", "note", "no twins").Want(t, 200)
	b.vote(b.officer, second.Id, "approved", "same_on_file").Want(t, 200)
	b.officer.Do(t, "PUT", "/v1/holds/"+first.Subject, appliancetest.JSON(map[string]string{"reason": "court"})).Want(t, 200)
	b.post(b.officer, "/v1/subjects/"+first.Subject+"/unlink").Want(t, 400)
	b.post(b.officer, "/v1/subjects/"+second.Subject+"/unlink").Want(t, 200)
	b.officer.Do(t, "DELETE", "/v1/subjects/"+second.Subject+"?reason=error", nil).Refused(t, "on-hold")
	if reason := b.officer.Do(t, "GET", "/v1/holds/"+second.Subject, nil, forCompliance).Want(t, 200).Text(t, "reason"); !strings.Contains(reason,
		"linked record") {
		t.Errorf("the copy of the hold has the reason %q", reason)
	}
	b.officer.Do(t, "DELETE", "/v1/holds/"+first.Subject, nil).Want(t, 200)
	b.officer.Do(t, "DELETE", "/v1/subjects/"+first.Subject+"?reason=error", nil).Want(t, 200)
	b.officer.Do(t, "GET", "/v1/holds/"+second.Subject, nil, forCompliance).Want(t, 200)
	b.list("", second.Subject)
}

// While two customers are linked, the older one's re-authentication is compared with the newer one's face.
func TestReauthenticationAfterALinkIsUndone(t *testing.T) {
	b := newBank(t)
	first := b.verify("K-1", "obama", 7, "obama2", "approved")
	second := b.verify("K-2", "obama", 101, "obama2", "review")
	b.vote(b.officer, second.Id, "approved", "same_on_file").Want(t, 200)
	again := b.teller.Decided(t, b.teller.VerifyKind(t, "reauthentication", "K-1", enginetest.Asset(t, "samples/obama.jpg"))).Text(t, "id")
	namedAfter := func(want string) {
		t.Helper()
		var r reporting.KYC
		if b.officer.Do(t, "GET", "/v1/sessions/"+again+"/report", nil, forCompliance).Want(t, 200).JSON(t, &r); r.Customer.Source != want {
			t.Errorf("the report has the identity of %q, want that of %s", r.Customer.Source, want)
		}
	}
	namedAfter(second.Id)
	b.post(b.officer, "/v1/subjects/"+second.Subject+"/unlink").Want(t, 200)
	namedAfter(first.Id)
	b.officer.Do(t, "DELETE", "/v1/subjects/"+second.Subject+"?reason=error", nil).Want(t, 200)
	namedAfter(first.Id)
}

func TestRiskAndReview(t *testing.T) {
	b := newBank(t)
	s := b.verify("=K-1", "obama", 7, "obama2", "approved")
	after := func(months int) string { return s.SubmittedAt.AddDate(0, months, 0).Format(time.DateOnly) }
	c := b.record(s.Subject)
	if c.Risk != "low" || *c.NextReview != after(60) || c.DocumentExpiry == nil || *c.DocumentType != "passport" {
		t.Fatalf("%+v", c)
	}
	b.teller.Do(t, "GET", "/v1/customers", nil, forCompliance).Refused(t, "forbidden")
	b.publishRules("format: 1\nname: risk\nversion: '1'\nextends: default\n" +
		"risk: {rules: [{rating: medium, when: 'document_type == \"passport\"', text: Travels}]}")
	b.list("risk=medium&country="+strings.ToLower(*c.Country), s.Subject)
	b.list("risk=low")
	b.list("due=review")
	if c = b.record(s.Subject); *c.NextReview != after(36) || *c.RiskReason != "Travels" {
		t.Errorf("%+v", c)
	}

	path, soon := "/v1/subjects/"+s.Subject, s.SubmittedAt.AddDate(0, 0, 3).Format(time.DateOnly)
	b.post(b.officer, path+"/rating", "rating", "high", "reason", ".").Want(t, 400)
	b.post(b.officer, path+"/rating", "rating", "high", "reason", "Cash", "next_review", after(13)).Want(t, 400)
	b.post(b.officer, path+"/rating", "rating", "high", "reason", "Cash deposits", "next_review", soon).Want(t, 200)
	b.list("due=review&risk=high", s.Subject)
	b.hears("type", "subject.due", "subject", s.Subject, "review_due", soon, "subject_ref", "=K-1")
	csv := string(b.officer.Do(t, "GET", "/v1/customers/csv?due=review", nil, forCompliance).Want(t, 200).Body)
	if !strings.Contains(csv, "'=K-1") || !strings.Contains(csv, "high,set by compliance: Cash deposits,false,false,"+soon) {
		t.Error(csv)
	}
	b.post(b.Key(t, access.Reviewer), path+"/reviews", "note", "Income confirmed").Want(t, 200).JSON(t, &c)
	if b.list("due=review"); *c.NextReview < after(12) || *c.NextReview > after(13) || len(*c.Notes) != 2 {
		t.Errorf("%+v", c)
	}
	for file, content := range b.dataCopy(s.Subject) {
		if strings.Contains(content, "Cash deposits") || strings.Contains(content, "Income confirmed") {
			t.Errorf("%s has the notes of staff", file)
		}
	}
	log, _ := json.Marshal(b.Leaves(t))
	if bytes.Contains(log, []byte("high")) || bytes.Contains(log, []byte(soon)) {
		t.Errorf("the audit log has the rating or the date: %s", log)
	}
}

func TestAttachmentsAndConsent(t *testing.T) {
	b := newBank(t)
	s := b.verify("K-1", "obama", 7, "obama2", "approved")
	path := "/v1/sessions/" + s.Id
	if b.teller.Do(t, "GET", path, nil).Want(t, 200).Text(t, "subject_ref") != "" ||
		b.teller.Do(t, "GET", path, nil, "Purpose: support").Want(t, 200).Text(t, "subject_ref") != "K-1" {
		t.Error("the reference comes without a purpose, or not with one")
	}
	attach := func(query, content string) *appliancetest.Response {
		return b.officer.Do(t, "POST", path+"/attachments"+query, &appliancetest.Body{Kind: "application/octet-stream", Bytes: []byte(content)},
			"File-Name: Geh%C3%A4lter.html")
	}
	attach("", "<script>alert(1)</script>").Refused(t, "not-a-picture")
	funds := attach("", "%PDF-1.7 funds").Want(t, 201).Text(t, "id")
	press := attach("?internal=true", "%PDF-1.7 press").Want(t, 201).Text(t, "id")
	got := b.officer.Do(t, "GET", path+"/attachments/"+funds, nil, forCompliance).Want(t, 200)
	if string(got.Body) != "%PDF-1.7 funds" || got.Header.Get("Content-Disposition") != "attachment; filename*=utf-8''Geh%C3%A4lter.html.pdf" {
		t.Errorf("%q, %v", got.Body, got.Header)
	}
	if seen := b.teller.Do(t, "GET", path, nil).Want(t, 200).Body; bytes.Contains(seen, []byte(funds)) {
		t.Errorf("the teller learns of the attachment: %s", seen)
	}
	files := b.dataCopy(s.Subject)
	if page := files["your-data.html"]; files[s.Id+"/attachment-1.pdf"] != "%PDF-1.7 funds" || files[s.Id+"/attachment-2.pdf"] != "" ||
		!strings.Contains(page, "Recipients") || !strings.Contains(page, "K-1") {
		t.Errorf("%s", page)
	}
	b.officer.Do(t, "DELETE", path+"/attachments/"+press, nil).Want(t, 200)
	b.officer.Do(t, "GET", path+"/attachments/"+press, nil, forCompliance).Want(t, 404)

	b.post(b.teller, "/v1/subjects/"+s.Subject+"/consent-withdrawal").Want(t, 200)
	b.hears("type", "subject.consent_withdrawn", "subject", s.Subject)
	if b.post(b.officer, "/v1/subjects/"+s.Subject+"/consent-withdrawal").Want(t, 200); len(*b.record(s.Subject).Notes) != 1 {
		t.Error("one withdrawal was recorded twice")
	}
	b.post(b.teller, "/v1/subjects/sub_none/consent-withdrawal").Want(t, 404)
	b.teller.Do(t, "POST", "/v1/sessions", appliancetest.JSON(map[string]any{"kind": "reauthentication", "subject_ref": "K-1",
		"consent": map[string]any{"text_version": "1", "channel": "app", "given_at": s.CreatedAt}})).Refused(t, "no-face-on-file")
	b.verify("K-2", "obama", 101, "obama2", "review") // the duplicate search goes on
	activateWatchList(t, b.officer, "w-1,person,"+*b.record(s.Subject).Name)
	testwait.For(t, "screening to go on", func() bool { return b.state(s.Id) == "review" })

	b.officer.Do(t, "DELETE", "/v1/subjects/"+s.Subject+"?reason=legal", nil).Want(t, 200)
	b.officer.Do(t, "GET", path+"/attachments/"+funds, nil, forCompliance).Want(t, 410)
}

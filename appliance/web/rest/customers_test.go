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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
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
		"additional_events": []string{"session.rectified", "subject.unlinked", "subject.consent_withdrawn", "subject.due",
			"subject.status_changed"}})).Want(t, 201)
	return b
}

// awaitEvent waits for an event that has all the given names and values.
func (b *bank) awaitEvent(pairs ...any) {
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
	a := b.teller.Do(b, "POST", "/v1/verifications?wait=30s", form).Want(b, 200)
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

func (b *bank) wantCustomers(query string, want ...string) {
	b.Helper()
	var page api.Customers
	b.officer.Do(b, "GET", "/v1/customers?"+query, nil, forCompliance).Want(b, 200).JSON(b, &page)
	var got []string
	for _, c := range page.Customers {
		got = append(got, c.Subject)
	}
	assert.Equal(b, want, got, "%s: result", query)
	assert.Equal(b, len(want), page.Total, "%s: page.Total", query)
}

// dataCopy returns the files of a data copy by name.
func (b *bank) dataCopy(subject string) map[string]string {
	b.Helper()
	body := b.officer.Do(b, "GET", "/v1/subjects/"+subject+"/export", nil, "Purpose: subject_request").Want(b, 200).Body
	z, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	require.NoError(b, err)
	files := map[string]string{}
	for _, f := range z.File {
		r, _ := f.Open()
		content, _ := io.ReadAll(r)
		files[f.Name] = string(content)
	}
	return files
}

func TestDetachmentIsAnnounced(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	own := b.verify("K-1", "obama", 7, "obama2", "approved")
	stranger := b.verify("K-1", "obama", 101, "obama2", "review")
	assert.Nil(t, own.CheckReference, "check_reference of the customer")
	assert.NotNil(t, stranger.CheckReference, "check_reference of the stranger")
	identities := *b.record(own.Subject).Identities
	require.Len(t, identities, 2, "identities")
	assert.Equal(t, &[]string{stranger.Id}, identities[1].Withheld, "withheld sessions")
	name := *identities[1].Name
	activateWatchList(t, b.officer, "w-1,person,"+name)
	b.officer.AwaitRescreening(t, "watch")
	b.post(b.officer, casePath(stranger.Id)+"/claim").Want(t, 200)
	b.post(b.officer, casePath(stranger.Id)+"/hits", "list", "watch", "entry", "w-1", "judgement", "same", "rationale", "the same person").Want(t, 200)

	detach := "/v1/sessions/" + stranger.Id + "/detachment"
	b.post(b.teller, detach, "step", "propose").Want(t, 200)
	kept := b.post(b.officer, detach, "step", "approve").Want(t, 200).Text(t, "alerts_kept_in")
	b.awaitEvent("type", "session.erased", "session", stranger.Id, "detached", true, "subject_ref", "K-1")
	successor := b.officer.Do(t, "GET", "/v1/sessions/"+kept, nil).Want(t, 200).Text(t, "subject")
	b.wantCustomers("true_match=true", successor)
	assert.Contains(t, string(b.post(b.officer, "/v1/subject-searches", "text", name).Want(t, 200).Body), successor, "search for the stranger")
}

func TestMistakesAreUndone(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	s := b.verify("K-1", "obama", 7, "biden", "rejected")
	dismissal := "/v1/sessions/" + s.Id + "/finding-dismissal"
	b.post(b.teller, dismissal, "reason", "a slip").Refused(t, "forbidden")
	b.officer.Do(t, "POST", dismissal, appliancetest.JSON(`{}`)).Refused(t, "bad-value")
	for range 2 {
		a := b.officer.Do(t, "POST", dismissal, appliancetest.JSON(`{"reason":"a slip"}`), "Idempotency-Key: dismissal").Want(t, 200)
		assert.Contains(t, string(a.Body), `"dismissed":true`, "the answer, also to a repetition")
	}

	b.post(b.officer, casePath(s.Id)+"/reopen", "note", "appeal").Want(t, 200)
	b.vote(b.officer, s.Id, "rejected", "not_established").Want(t, 200)
	for range 2 {
		a := b.officer.Do(t, "POST", casePath(s.Id)+"/vote-withdrawal", nil, "Idempotency-Key: withdrawal").Want(t, 200)
		assert.NotContains(t, string(a.Body), "not_established", "the case after a hidden vote was withdrawn")
	}
	b.vote(b.officer, s.Id, "approved", "confirmed").Want(t, 200)
	var c api.Case
	b.vote(b.colleague, s.Id, "approved", "confirmed").Want(t, 200).JSON(t, &c)
	require.NotNil(t, c.WithdrawnVotes, "the withdrawn votes after the decision")
	assert.Len(t, c.Review.Votes, 2, "the votes that count")

	b.post(b.officer, casePath(s.Id)+"/correction", "note", "misread").Want(t, 200).JSON(t, &c)
	assert.Equal(t, []string{"approval.correction"}, c.Reasons, "the reasons of the correction")
	logged := appliancetest.Counts(b.Leaves(t))
	assert.Equal(t, 1, logged["review.withdraw"], "withdrawals in the log")
	assert.Equal(t, 1, logged["review.dismiss"], "dismissals in the log")
}

func TestAppealAndRectificationAreAnnounced(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	s := b.verify("K-1", "obama", 7, "biden", "rejected")
	b.post(b.officer, casePath(s.Id)+"/reopen", "note", "appeal").Want(t, 200)
	b.vote(b.officer, s.Id, "approved", "confirmed").Want(t, 200)
	b.vote(b.colleague, s.Id, "approved", "confirmed").Want(t, 200)
	b.awaitEvent("type", "session.decided", "session", s.Id, "outcome", "approved")

	b.post(b.officer, casePath(s.Id)+"/reopen", "note", "misread").Want(t, 200)
	b.post(b.officer, casePath(s.Id)+"/claim").Want(t, 200)
	b.post(b.officer, casePath(s.Id)+"/identity", "name", "Đorđe Ėglė", "birth_date", "1974-08-12", "document_number", "X1").Want(t, 200)
	b.awaitEvent("type", "session.rectified", "session", s.Id, "subject_ref", "K-1")
}

// While two customers are linked, the older one's re-authentication is compared with the newer one's face.
func TestReauthenticationAfterALinkIsUndone(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	first := b.verify("K-1", "obama", 7, "obama2", "approved")
	second := b.verify("K-2", "obama", 101, "obama2", "review")
	b.vote(b.officer, second.Id, "approved", "same_on_file").Want(t, 200)
	b.vote(b.colleague, second.Id, "approved", "same_on_file").Want(t, 200)
	b.post(b.officer, casePath(second.Id)+"/reopen", "note", "twins").Want(t, 200)
	b.vote(b.officer, second.Id, "approved", "other_on_file").Want(t, 200)
	b.awaitEvent("type", "subject.unlinked", "subject", second.Subject, "subject_ref", "K-2")
	b.post(b.officer, casePath(second.Id)+"/reopen", "note", "no twins").Want(t, 200)
	b.vote(b.officer, second.Id, "approved", "same_on_file").Want(t, 200)
	b.vote(b.colleague, second.Id, "approved", "same_on_file").Want(t, 200)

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
	testtier.Full(t)
	b := newBank(t)
	s := b.verify("=K-1", "obama", 7, "obama2", "approved")
	after := func(months int) string { return s.SubmittedAt.AddDate(0, months, 0).Format(time.DateOnly) }
	c := b.record(s.Subject)
	require.Equal(t, "low", c.Risk, "Risk")
	require.Equal(t, after(60), *c.NextReview, "NextReview")
	require.NotNil(t, c.DocumentExpiry, "DocumentExpiry")
	require.Equal(t, "passport", *c.DocumentType, "DocumentType")
	b.teller.Do(t, "GET", "/v1/customers", nil, forCompliance).Refused(t, "forbidden")
	b.wantCustomers("risk=low&country="+strings.ToLower(*c.Country), s.Subject)
	b.wantCustomers("risk=medium")

	path, soon := "/v1/subjects/"+s.Subject, s.SubmittedAt.AddDate(0, 0, 3).Format(time.DateOnly)
	b.post(b.officer, path+"/rating", "rating", "high", "reason", "Cash deposits", "next_review", soon).Want(t, 200)
	b.wantCustomers("due=review&risk=high", s.Subject)
	b.awaitEvent("type", "subject.due", "subject", s.Subject, "review_due", soon, "subject_ref", "=K-1")
	csv := string(b.officer.Do(t, "GET", "/v1/customers/csv?due=review", nil, forCompliance).Want(t, 200).Body)
	assert.Contains(t, csv, "'=K-1")
	assert.Contains(t, csv, "high,set by compliance: Cash deposits,false,false,"+soon)
	b.post(b.Key(t, access.Reviewer), path+"/reviews", "note", "Income confirmed").Want(t, 200).JSON(t, &c)
	b.wantCustomers("due=review")
	assert.GreaterOrEqual(t, *c.NextReview, after(12), "NextReview")
	assert.LessOrEqual(t, *c.NextReview, after(13), "NextReview")
	assert.Len(t, *c.Notes, 2, "Notes")
	assert.Equal(t, new("set by compliance: Cash deposits"), c.RiskReason, "risk_reason")
}

func TestAttachmentsAndConsent(t *testing.T) {
	testtier.Full(t)
	b := newBank(t)
	s := b.verify("K-1", "obama", 7, "obama2", "approved")
	path := "/v1/sessions/" + s.Id
	assert.Empty(t, b.teller.Do(t, "GET", path, nil).Want(t, 200).Text(t, "subject_ref"),
		"the reference comes without a purpose, or not with one: subject_ref")
	assert.Equal(t, "K-1", b.teller.Do(t, "GET", path, nil, "Purpose: support").Want(t, 200).Text(t, "subject_ref"),
		"the reference comes without a purpose, or not with one: subject_ref")
	attach := func(query, content string) *appliancetest.Response {
		return b.officer.Do(t, "POST", path+"/attachments"+query, &appliancetest.Body{Kind: "application/octet-stream", Bytes: []byte(content)},
			"File-Name: Geh%C3%A4lter.html", "Idempotency-Key: k"+query)
	}
	attach("", "<script>alert(1)</script>").Refused(t, "not-a-picture")
	funds := attach("", "%PDF-1.7 funds").Want(t, 201).Text(t, "id")
	assert.Equal(t, funds, attach("", "%PDF-1.7 funds").Want(t, 201).Text(t, "id"), "id after a repeated request")
	press := attach("?internal=true", "%PDF-1.7 press").Want(t, 201).Text(t, "id")
	got := b.officer.Do(t, "GET", path+"/attachments/"+funds, nil, forCompliance).Want(t, 200)
	assert.Equal(t, "%PDF-1.7 funds", string(got.Body), "Body")
	assert.Equal(t, "attachment; filename*=utf-8''Geh%C3%A4lter.html.pdf", got.Header.Get("Content-Disposition"), "Content-Disposition")
	if seen := b.teller.Do(t, "GET", path, nil).Want(t, 200).Body; bytes.Contains(seen, []byte(funds)) {
		t.Errorf("the teller learns of the attachment: %s", seen)
	}
	files := b.dataCopy(s.Subject)
	page := files["your-data.html"]
	assert.Equal(t, "%PDF-1.7 funds", files[s.Id+"/attachment-1.pdf"], "files[s.Id+/attachment-1.pdf]")
	assert.Empty(t, files[s.Id+"/attachment-2.pdf"], "files[s.Id+/attachment-2.pdf]")
	assert.Contains(t, page, "Recipients")
	assert.Contains(t, page, "K-1")
	b.officer.Do(t, "DELETE", path+"/attachments/"+press, nil).Want(t, 200)
	b.officer.Do(t, "GET", path+"/attachments/"+press, nil, forCompliance).Want(t, 404)

	b.post(b.teller, "/v1/subjects/"+s.Subject+"/consent-withdrawal").Want(t, 200)
	b.awaitEvent("type", "subject.consent_withdrawn", "subject", s.Subject)
	b.awaitEvent("type", "subject.status_changed", "subject_ref", "K-1", "status", "clear")
	assert.JSONEq(t, `{"status":"clear"}`, string(b.post(b.teller, "/v1/customer-status", "subject_ref", "K-1").Want(t, 200).Body), "the status")
	b.post(b.teller, "/v1/subjects/sub_none/consent-withdrawal").Want(t, 404)
	b.officer.Do(t, "DELETE", "/v1/subjects/"+s.Subject+"?reason=legal", nil).Want(t, 200)
	b.officer.Do(t, "GET", path+"/attachments/"+funds, nil, forCompliance).Want(t, 410)
}

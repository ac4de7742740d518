package reporting_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/picture"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

var update = flag.Bool("update", false, "write the golden file")

var (
	anna    = kyctest.Caller(kyctest.Bank, "anna", access.Reviewer)
	ben     = kyctest.Caller(kyctest.Bank, "ben", access.Reviewer)
	officer = kyctest.Caller(kyctest.Bank, "officer", access.Compliance)
)

// bank is a tenant with one customer. It stands in for the decoder, which needs models, and for the staff's names.
type bank struct {
	*kyctest.Cluster
	*reporting.Service
	t          *testing.T
	subject    string
	pictureErr error
}

func (b *bank) Picture(context.Context, access.Caller, string, string) (*picture.Picture, error) {
	return picture.New(16, 16), b.pictureErr
}

func (b *bank) ActorName(_, actor string) string {
	return strings.ToUpper(strings.TrimPrefix(actor, "cli_"))
}

// noSelfies keeps no face, so that nothing is searched for.
type noSelfies struct{ standing.Selfies }

func (noSelfies) SelfieOf(context.Context, *command.Session) (*faces.Probe, error) { return nil, nil }

func newBank(t *testing.T) *bank {
	b := &bank{Cluster: kyctest.New(t), t: t}
	st := b.Cluster.Store
	policies, err := policy.New(policy.Config{Backend: st.Backend})
	b.must(nil, err)
	lists := screening.New(screening.Config{Backend: st.Backend,
		Policies: policies, Results: st})
	log, err := auditlog.Open(auditlog.Config{Backend: st.Backend, Dir: t.TempDir()})
	b.must(nil, err)
	people := &standing.Service{Store: st, Screening: lists, Policies: policies, Models: &packs.Set{}, Faces: noSelfies{}}
	b.Service = reporting.New(reporting.Config{
		Store:        st,
		Reviews:      review.New(people),
		Screening:    lists,
		AuditLog:     log,
		Customers:    customers.New(people, nil, nil),
		Pictures:     b,
		Names:        b,
		Version:      "test",
		Installation: reporting.Installation{Policies: policies},
	})
	b.subject = st.NewID(id.Subject)
	return b
}

// must checks a step's error, and lets a minute pass.
func (b *bank) must(_ any, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
	b.Advance(time.Minute)
}

// begin adds a session of the customer, without pictures.
func (b *bank) begin() string {
	st := b.Cluster.Store
	session := st.NewID(id.Session)
	tenant, err := st.TenantKey(kyctest.Bank)
	b.must(nil, err)
	_, wrapped, err := tenant.NewSubject(b.subject)
	b.must(nil, err)
	now := b.Now().UnixNano()
	b.Do(command.Type_CREATE_SESSION, kyctest.Bank, &command.CreateSession{
		Session: &command.Session{Id: session, Tenant: kyctest.Bank, Kind: "identity", CreatedBy: "cli_branch", CreatedNs: now,
			ExpiresNs: now + int64(1000*time.Hour), TtlNs: int64(1000 * time.Hour),
			Consent: &command.Consent{TextVersion: "2026-1", GivenAtNs: now, Channel: "branch"}},
		Subject: &command.Subject{Id: b.subject, Tenant: kyctest.Bank, Key: wrapped, Reference: bytes.Repeat([]byte{1}, 32), CreatedNs: now}})
	return session
}

// refer adds a session that the rules have sent to a review by two people.
func (b *bank) refer() string {
	session := b.begin()
	b.Submit(session)
	key, err := b.Cluster.Store.SubjectKey(kyctest.Bank, b.subject)
	b.must(nil, err)
	value, threshold := 0.31, 0.36
	summary, err := records.SealJSON(key, records.Place("results", "summary", session), records.Decision{Outcome: state.InReview, Rules: "default/7",
		Reasons:   []records.Reason{{Rule: "match", Signal: ruleset.Match, Outcome: state.InReview, Text: "the faces may differ"}},
		Signals:   []engine.Signal{{Name: ruleset.Match, Value: &value, Threshold: &threshold, Unit: "cosine", Status: engine.Failed}},
		Models:    []measurement.Model{{Name: "recogniser", SHA256: strings.Repeat("ab", 32)}},
		Assurance: measurement.PictureAssurance()})
	b.must(nil, err)
	detail, err := records.SealJSON(key, records.Place("results", "detail", session), records.Detail{
		Document: &document.Document{Type: "passport", Fields: map[string]document.Field{"surname": {Value: "ERIKSSON"}, "number": {Value: "L898902C3"}}},
		Print:    []measurement.PrintedField{{Field: "surname", Status: measurement.Conflicting, Printed: "ERIKSON"}},
		Screening: &screening.Result{Names: []string{"ERIKSSON"}, Hits: []screening.Hit{},
			Lists: []screening.Source{{List: "watch", Version: "v-17", Entries: 3}}}})
	b.must(nil, err)
	b.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.InReview, Reasons: []string{"match.doubtful"},
		Triage: &command.Triage{Priority: 1, WithinNs: int64(time.Hour), Second: true, Desk: state.QueueReview},
		Result: &command.Result{Session: session, Summary: summary, Detail: detail}})
	return session
}

func (b *bank) vote(by access.Caller, session, note string) {
	b.t.Helper()
	b.must(b.Reviews.Claim(b.t.Context(), by, state.CaseID(session), nil))
	b.must(b.Reviews.Decide(b.t.Context(), by, state.CaseID(session), review.Decision{Outcome: state.Approved, Reason: "same_person", Note: note}, nil))
}

// report returns the report on the customer.
func (b *bank) report(by access.Caller, f reporting.Format) string {
	b.t.Helper()
	file, err := b.OfSubject(b.t.Context(), by, b.subject, f)
	if err != nil {
		b.t.Fatal(err)
	}
	return string(file.Data)
}

func check(t *testing.T, text string, has, lacks []string) {
	t.Helper()
	for _, want := range has {
		if !strings.Contains(text, want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	for _, not := range lacks {
		if strings.Contains(text, not) {
			t.Errorf("the report has %q", not)
		}
	}
}

func TestGolden(t *testing.T) {
	b, ctx := newBank(t), t.Context()
	session, holds := b.refer(), customers.NewRetention(b.Cluster.Store)
	b.must(b.Reviews.Claim(ctx, anna, state.CaseID(session), nil))
	b.must(b.Reviews.EnterIdentity(ctx, anna, state.CaseID(session), records.Identity{Name: "Anna Eriksson", Birth: "1974-08-12", Number: "L898902C3"}, nil))
	b.vote(anna, session, "<script>alert(1)</script>")
	b.vote(ben, session, "seen at the counter")
	b.must(holds.PlaceHold(ctx, officer, b.subject, "Court order 17/26", time.Time{}))
	b.must(holds.LiftHold(ctx, officer, b.subject))
	b.must(holds.PlaceHold(ctx, officer, session, "Inquiry 4", time.Time{}))
	reader := officer
	reader.Purpose = "audit"

	got := regexp.MustCompile(`(ses|sub|cas)_[0-9a-z]{26}`).ReplaceAllString(b.report(reader, reporting.JSON), "${1}_ID")
	got = regexp.MustCompile(`"(jpeg|leaf_hash|checkpoint)": ".+"`).ReplaceAllString(got, `"$1": "…"`)
	const golden = "testdata/kyc-report.json"
	if *update {
		b.must(nil, os.WriteFile(golden, []byte(got), 0o644))
	}
	if want, err := os.ReadFile(golden); err != nil || got != string(want) {
		t.Errorf("the report differs from %s (%v); members may only be added:\n%s", golden, err, got)
	}
	check(t, b.report(reader, reporting.HTML), []string{"Anna Eriksson", "Entered or corrected by ANNA", "BEN approved: The document is genuine",
		"&lt;script&gt;", "ERIKSON", "≥ 0.36", "default/7", "v-17", "Court order 17/26", "Lifted", "Inquiry 4", "data:image/jpeg", "access.report"},
		[]string{"<script"})
	check(t, b.report(anna, reporting.JSON), []string{`"lifted"`}, []string{"Court order", "Inquiry", "OFFICER"})
}

func TestFirstVoteStaysSecret(t *testing.T) {
	b := newBank(t)
	b.vote(anna, b.refer(), "looks right")
	check(t, b.report(ben, reporting.JSON), []string{`"secret_vote": true`}, []string{"ANNA", "cli_anna", "looks right", "same_person", "approved"})
	check(t, b.report(ben, reporting.HTML), []string{"Not decided yet", "stays secret"}, nil)
}

// The state forgets retakes, assignments and the time of a decision. The report has them from the audit log.
func TestLoggedEvents(t *testing.T) {
	b, ctx := newBank(t), t.Context()
	session := b.refer()
	record := func(action audit.Action, reason string, facts map[string]string) {
		e := proposal.Event(officer, action, "session", session)
		e.Subject, e.Reason, e.Facts = b.subject, reason, facts
		b.must(nil, b.Cluster.Store.Record(ctx, officer, e))
	}
	record(audit.SessionReturn, "selfie.blurred", map[string]string{"slot": "selfie"})
	record(audit.ReviewAssign, "", map[string]string{"assignee": "cli_ben"})
	b.vote(anna, session, "")
	b.vote(ben, session, "")
	b.must(b.Reviews.Reopen(ctx, officer, state.CaseID(session), "a tip", nil))
	check(t, b.report(anna, reporting.HTML), []string{"The automatic checks", "blurred", "Assigned the case to BEN", "Approved by BEN on 20",
		"Back in review since 20", "0 of 1 checks passed, 1 failed."}, []string{"Not decided yet", "Finished"})
}

func TestRefusals(t *testing.T) {
	b, ctx := newBank(t), t.Context()
	session := b.begin()
	refused := func(by access.Caller, f reporting.Format, kind problem.Kind) {
		t.Helper()
		_, err := b.OfSession(ctx, by, session, f)
		kyctest.WantProblem(t, err, kind)
		_, err = b.OfSubject(ctx, by, b.subject, f)
		kyctest.WantProblem(t, err, kind)
	}
	refused(kyctest.Caller(kyctest.Bank, "branch", access.Operator, access.Auditor, access.TenantAdmin), reporting.JSON, problem.Forbidden)
	refused(kyctest.Caller(kyctest.OtherBank, "stranger", access.Compliance), reporting.JSON, problem.NotFound)
	refused(anna, "docx", problem.BadValue)
	check(t, b.report(anna, reporting.HTML), []string{"Begun", "Not decided yet"}, []string{"retention period"})
	b.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: b.subject, Reason: "error"})
	refused(anna, reporting.JSON, problem.SubjectErased)
}

// A damaged picture is flagged. One that another node could still deliver is not passed over.
func TestUnreadablePicture(t *testing.T) {
	b := newBank(t)
	session := b.refer()
	b.pictureErr = problem.New(problem.Damaged, "")
	check(t, b.report(anna, reporting.HTML), []string{"The stored picture cannot be read"}, nil)
	b.pictureErr = problem.New(problem.Unavailable, "")
	_, err := b.OfSession(t.Context(), anna, session, reporting.JSON)
	kyctest.WantProblem(t, err, problem.Unavailable)
}

func TestHundredsOfSessions(t *testing.T) {
	const sessions = 200
	b := newBank(t)
	for range sessions {
		b.Submit(b.begin())
	}
	var r reporting.KYC
	b.must(nil, json.Unmarshal([]byte(b.report(anna, reporting.JSON)), &r))
	if len(r.Sessions) != sessions {
		t.Fatalf("%d sessions", len(r.Sessions))
	}
	for i, x := range r.Sessions {
		if p := x.Pictures[0]; (len(p.JPEG) > 0) != (i < 20) || (p.Omitted == "older_session") != (i >= 20) {
			t.Errorf("session %d has %d bytes of its picture, omitted %q", i, len(p.JPEG), p.Omitted)
		}
	}
	check(t, b.report(anna, reporting.HTML), []string{fmt.Sprintf("newest 20 of %d sessions", sessions), r.Sessions[sessions-1].ID}, nil)
}

package imports_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

var emeka, ingrid, rafael, yuki = banktest.Emeka, banktest.Ingrid, banktest.Rafael, banktest.Yuki

const day = 24 * time.Hour

type bank struct {
	*banktest.Bank
	t *testing.T
}

func newBank(t *testing.T) bank {
	t.Parallel()
	return bank{banktest.New(t), t}
}

func (b bank) importOne(row banktest.Row) *api.ImportedCustomer {
	b.t.Helper()
	b.Cluster.Advance(time.Second)
	_, results := b.Import(row)
	return results[0]
}

func (b bank) record(subject string) *customers.Record {
	b.t.Helper()
	r, err := b.Subjects.Record(b.t.Context(), b.Officer, subject)
	require.NoError(b.t, err, "reading the customer's record")
	return r
}

// sessionOf returns the monitoring record of a customer whom an import has created.
func (b bank) sessionOf(c *api.ImportedCustomer) *session.Session {
	all := b.record(*c.Subject).Standing.Sessions
	return &session.Session{Session: all[len(all)-1]}
}

// passes reports whether a selfie of p is approved as the customer's.
func (b bank) passes(reference string, p banktest.Person) bool {
	s, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: reference})
	return err == nil && b.Submit(s, p.Selfie()).State == state.Approved
}

func TestImportMakesAnOrdinaryCustomer(t *testing.T) {
	for source, picture := range map[string]banktest.Picture{"photograph": emeka.Selfie(), "document": emeka.Passport()} {
		t.Run(source, func(t *testing.T) {
			b := newBank(t)
			row := emeka.Row("K-1", picture)
			reviewed := b.Cluster.Now().AddDate(0, -2, 0).Truncate(day)
			row.Risk, row.LastReview = "high", reviewed.Format(time.DateOnly)
			got := b.importOne(row)
			assert.Equal(t, imports.Created, got.Result, "result")
			assert.Equal(t, source, opt.Value(got.Face), "source of the face")
			r := b.record(*got.Subject)
			assert.Equal(t, emeka.Name(), strings.ToUpper(r.Name), "name")
			assert.Equal(t, "high", r.Risk, "risk")
			assert.WithinDuration(t, reviewed.AddDate(1, 0, 0), r.NextReview, 0, "next review")
			assert.Equal(t, "legal_obligation", r.Imports[0].LegalBasis, "legal basis")
			u, err := b.Subjects.Subject(t.Context(), b.Officer, *got.Subject)
			require.NoError(t, err)
			assert.Equal(t, state.RelationshipActive, u.Person.Relationship, "relationship")
			assert.NotContains(t, b.AuditLog(), `"decision.`, "audit log")

			assert.False(t, b.passes("K-1", emeka), "re-authentication before the tenant allows it")
			b.AllowImportedFaces()
			assert.True(t, b.passes("K-1", emeka), "the customer's re-authentication")
			assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "the returning customer")
			assert.Equal(t, r.NextReview, b.record(*got.Subject).NextReview, "next review at a high risk, after a verification")
		})
	}
}

func TestImportedFaceStopsStrangers(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	b.Import(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Passport()))
	assert.Contains(t, b.Onboard("K-1", emeka.WithFaceOf(rafael)).Reasons, "subject.other_face", "a stranger with the customer's data")
	assert.False(t, b.passes("K-1", rafael), "the stranger's re-authentication")
	assert.True(t, b.passes("K-1", emeka), "the victim's re-authentication")
	assert.Equal(t, state.InReview, b.Onboard("K-3", yuki.WithFaceOf(emeka)).State, "the imported face with another identity")
	assert.Contains(t, b.Onboard("K-4", ingrid.WithFaceOf(yuki)).Reasons, "document.other_face", "the imported document with another face")
}

func TestApprovalIsBoundToTheFiles(t *testing.T) {
	b := newBank(t)
	plan, other := b.Plan(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2"), yuki.Row("K-3")), b.Plan(emeka.Row("K-1", rafael.Selfie()))
	change := api.CustomerImportChange{Step: state.StepPropose, Files: &plan.Files}
	_, err := b.CustomerImports.Change(t.Context(), b.Officer, change, nil)
	assert.ErrorContains(t, err, "legal basis", "a proposal without one")
	change.LegalBasis = new("contract")
	m, err := b.CustomerImports.Change(t.Context(), b.Officer, change, nil)
	require.NoError(t, err)
	closed := proposal.Refusal(state.CustomerImportState)
	_, err = b.SendRow(plan, m.Id, 0)
	assert.ErrorIs(t, err, closed, "a row before the approval")

	change = api.CustomerImportChange{Step: state.StepApprove, Import: &m.Id, Files: &other.Files}
	_, err = b.CustomerImports.Change(t.Context(), b.SecondOfficer, change, nil)
	assert.ErrorIs(t, err, closed, "approving other files")
	change.Files = &plan.Files
	_, err = b.CustomerImports.Change(t.Context(), b.Officer, change, nil)
	assert.ErrorIs(t, err, proposal.Refusal(state.OwnChange), "approving one's own proposal")
	_, err = b.CustomerImports.Change(t.Context(), b.SecondOfficer, change, nil)
	require.NoError(t, err)
	assert.Contains(t, b.AuditLog(), plan.Files.FileSha256, "audit log")

	planted, err := other.Submission(m.Id, 0)
	require.NoError(t, err)
	for name, forge := range map[string]func(*imports.Submission){
		"another picture":          func(s *imports.Submission) { s.Pictures = planted.Pictures },
		"another row":              func(s *imports.Submission) { s.Row, s.Pictures = planted.Row, planted.Pictures },
		"another reference":        func(s *imports.Submission) { s.Row = bytes.Replace(s.Row, []byte("K-1"), []byte("K-9"), 1) },
		"a row with its own proof": func(s *imports.Submission) { *s = planted },
	} {
		s, err := plan.Submission(m.Id, 0)
		require.NoError(t, err)
		forge(&s)
		_, err = b.CustomerImports.Import(t.Context(), b.Officer, s)
		assert.ErrorIs(t, err, problem.New(problem.DigestMismatch, ""), name)
	}
	other.Files.Pictures = 0
	_, err = b.SendRow(other, b.ApproveImport(other), 0)
	assert.ErrorIs(t, err, closed, "a picture in an import that has declared none")
}

func TestRowsMeetListsAndFindings(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	b.ActivateList(banktest.Entry("1", emeka, ""))
	b.Block(faces.Sample{Picture: b.File(ingrid.Selfie())})
	b.Reject(b.Officer, b.OpenCase("K-0", rafael), state.ReasonForged)
	_, got := b.Import(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Selfie()), rafael.Row("K-3", rafael.Selfie()), yuki.Row("K-4", yuki.Selfie()))
	for i, p := range []banktest.Person{emeka, ingrid, rafael} {
		assert.NotNil(t, got[i].Case, "the case of %s", p.Name())
		assert.False(t, b.passes(fmt.Sprint("K-", i+1), p), "the re-authentication of %s", p.Name())
	}
	assert.Nil(t, got[3].Case, "an honest customer's case")
	b.Block(faces.Sample{Picture: b.File(yuki.Selfie())})
	assert.Equal(t, state.InReview, b.sessionOf(got[3]).State, "a customer whose face is blocked later")

	record := b.sessionOf(got[3])
	b.Claim(b.Officer, record)
	retake := &command.RetakeCase{Session: record.Id, Retakes: map[string]string{state.SlotSelfie: "selfie.blurred"}, TtlNs: int64(day)}
	e := proposal.Event(b.Officer, audit.ReviewEscalate, "case", state.CaseID(record.Id))
	_, err := b.Cluster.Store.Propose(t.Context(), b.Officer, command.Type_RETAKE_CASE, retake, nil, e)
	assert.ErrorIs(t, err, proposal.Refusal(state.EvidenceMissing), "one person asking for a new picture")
}

func TestWhatIsOnFilePrevails(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	verified := b.Onboard("K-1", emeka)
	before := b.record(verified.Subject)
	b.Cluster.Advance(90 * day)
	row := emeka.Row("K-1", rafael.Selfie())
	row.LastReview = b.Cluster.Now().Format(time.DateOnly)
	got := b.importOne(row)
	assert.Nil(t, got.Face, "the face of a verified customer")
	assert.Contains(t, opt.Value(got.Problem), "another face", "problem")
	assert.Equal(t, before.NextReview, b.record(verified.Subject).NextReview, "next review")
	assert.Equal(t, imports.Refused, b.importOne(rafael.Row("K-1")).Result, "another identity")

	row = ingrid.Row("K-2", ingrid.Selfie())
	row.Risk, row.LastReview = "high", b.Cluster.Now().AddDate(0, -6, 0).Format(time.DateOnly)
	before = b.record(*b.importOne(row).Subject)
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, before.Subject, nil))
	row.Risk, row.LastReview = "low", b.Cluster.Now().Format(time.DateOnly)
	assert.Nil(t, b.importOne(row).Face, "a new face after the withdrawal of consent")
	after := b.record(before.Subject)
	assert.Equal(t, "high", after.Risk, "risk after a second import")
	assert.Equal(t, before.NextReview, after.NextReview, "next review after a second import")
	assert.False(t, b.passes("K-2", ingrid), "re-authentication after the withdrawal")
}

func TestMixedUpPicturesAreLeftOut(t *testing.T) {
	b := newBank(t)
	plan := b.Plan(emeka.Row("K-1", emeka.Passport(), rafael.Selfie()), ingrid.Row("K-2", yuki.Passport()), rafael.Row("K-3", rafael.Selfie().With("review")))
	for _, of := range []string{"", b.ApproveImport(plan)} {
		for i, want := range []string{"different people", "another name", "no face"} {
			got, err := b.SendRow(plan, of, i)
			require.NoError(t, err)
			assert.Equal(t, imports.Created, got.Result, "result of row %d", i)
			assert.Contains(t, opt.Value(got.Problem), want, "problem of row %d", i)
			assert.Nil(t, got.Face, "face of row %d", i)
		}
	}
}

func TestDuplicatesAreNoFindings(t *testing.T) {
	b := newBank(t)
	_, got := b.Import(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Selfie()), rafael.Row("K-3", emeka.Selfie()))
	assert.Empty(t, got[1].Similar, "duplicates of another face")
	require.Len(t, got[2].Similar, 1, "duplicates")
	assert.Equal(t, *got[0].Subject, got[2].Similar[0].Subject, "the duplicate")
	assert.Positive(t, got[2].FalsePairs, "expected false pairs")
	assert.Empty(t, b.record(*got[2].Subject).Standing.Findings, "findings")
}

func TestOverdueReviewsAreSpread(t *testing.T) {
	b := newBank(t)
	b.Cluster.Advance(400 * day)
	var rows []banktest.Row
	for i := range 20 {
		rows = append(rows, banktest.Row{Reference: fmt.Sprint("K-", i), Person: emeka, Risk: "high", LastReview: "2015-01-01"})
	}
	_, results := b.Import(rows...)
	days := map[time.Time]bool{}
	for _, got := range results {
		due := b.record(*got.Subject).NextReview
		days[due] = true
		assert.WithinRange(t, due, b.Cluster.Now().Add(29*day), b.Cluster.Now().Add(125*day), "next review")
	}
	assert.Greater(t, len(days), 5, "days with a review")
}

func TestResumingCreatesNobodyTwice(t *testing.T) {
	b := newBank(t)
	unreached := b.Onboard("K-3", rafael)
	plan := b.Plan(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Selfie()), rafael.Row("K-3", rafael.Selfie()))
	of := b.ApproveImport(plan)
	var twice sync.WaitGroup
	for range 3 {
		twice.Go(func() {
			_, err := b.SendRow(plan, of, 0)
			assert.NoError(t, err, "sending a row three times at once")
		})
	}
	twice.Wait()
	assert.Len(t, b.Events(audit.MonitoringStart), 1, "customers")
	backup := b.Cluster.Backup()
	got, err := b.SendRow(plan, of, 1)
	require.NoError(t, err)
	require.NoError(t, b.Erase(b.sessionOf(got)))
	require.NoError(t, b.Erase(unreached))
	b.Cluster.Restore(backup)
	b.Restart()
	b.Cluster.Advance((state.ImportDays - 1) * day)
	for i, want := range []string{imports.Repeated, imports.Erased, imports.Erased} {
		got, err := b.SendRow(plan, of, i)
		require.NoError(t, err)
		assert.Equal(t, want, got.Result, "result of row %d", i)
	}
	b.Cluster.Advance(3 * day)
	_, err = b.SendRow(plan, of, 1)
	assert.ErrorIs(t, err, proposal.Refusal(state.CustomerImportState), "a row once the erasure is forgotten")
	assert.Equal(t, imports.Created, b.importOne(ingrid.Row("K-2")).Result, "the same reference in a new file")
}

func TestUndo(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	b.ActivateList(banktest.Entry("1", emeka, ""))
	earlier := b.importOne(yuki.Row("K-4"))
	rows := []banktest.Row{emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Selfie()), rafael.Row("K-3", rafael.Selfie()),
		yuki.Row("K-4", yuki.Selfie())}
	rows[3].Risk = "high"
	for i := range 20 {
		rows = append(rows, ingrid.Row(fmt.Sprint("L-", i)))
	}
	of, got := b.Import(rows...)
	require.True(t, b.passes("K-2", ingrid), "re-authentication before the undo")
	_, err := b.Retention.PlaceHold(t.Context(), b.Officer, *got[2].Subject, "court order", time.Time{})
	require.NoError(t, err)
	backup := b.Cluster.Backup()

	m := b.UndoImport(of)
	assert.Equal(t, 21, m.Erased, "erased customers")
	assert.Equal(t, 3, m.Kept, "kept customers")
	for _, when := range []string{"after the undo", "after a restore"} {
		for _, row := range rows[:4] {
			assert.False(t, b.passes(row.Reference, row.Person), "re-authentication of %s %s", row.Reference, when)
		}
		assert.Empty(t, b.sessionOf(got[1]).Evidence, "pictures of a kept customer %s", when)
		assert.Len(t, b.sessionOf(got[2]).Evidence, 1, "pictures under a hold %s", when)
		assert.Equal(t, "low", b.record(*earlier.Subject).Risk, "risk %s", when)
		b.Cluster.Restore(backup)
		b.Restart()
	}
	assert.Equal(t, imports.Created, b.importOne(rows[0]).Result, "a row of the corrected file")
}

func TestCorrectedFile(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	right := ingrid.Row("K-2", b.Take(ingrid.Selfie()))
	wrong, _ := b.Import(emeka.Row("K-1", rafael.Selfie()), right)
	_, got := b.Import(emeka.Row("K-1", emeka.Selfie()), right)
	assert.Contains(t, strings.Join(got[0].Notes, ""), "replace", "notes")
	assert.Len(t, b.Events(audit.TemplateEnrol), 3, "enrolments")
	assert.Zero(t, b.UndoImport(wrong).Erased, "customers erased although the corrected file has them")
	assert.True(t, b.passes("K-1", emeka), "the corrected face")
	assert.False(t, b.passes("K-1", rafael), "the wrong face")
	assert.True(t, b.passes("K-2", ingrid), "a face that both files have")
	assert.Contains(t, opt.Value(b.importOne(ingrid.Row("K-2", ingrid.Passport())).Problem), "lacks", "a scan that would delete the photograph")
}

func TestCorrectionUnderAHold(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	subject := *b.importOne(emeka.Row("K-1", rafael.Selfie())).Subject
	_, err := b.Retention.PlaceHold(t.Context(), b.Officer, subject, "court order", time.Time{})
	require.NoError(t, err)
	begun := b.Create(state.KindReauthentication, "K-1")
	assert.Nil(t, b.importOne(emeka.Row("K-1", emeka.Selfie())).Face, "the corrected face under the hold")
	assert.Equal(t, state.Failed, b.Submit(begun, rafael.Selfie()).State, "a session from before the correction")
	b.importOne(emeka.Row("K-1"))
	assert.False(t, b.passes("K-1", rafael), "the wrong face")
	_, err = b.Retention.LiftHold(t.Context(), b.Officer, subject)
	require.NoError(t, err)
	b.importOne(emeka.Row("K-1", emeka.Selfie()))
	assert.True(t, b.passes("K-1", emeka), "the corrected face after the hold")
}

func TestVerificationEndsTheImportedFace(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	b.importOne(emeka.Row("K-1", rafael.Selfie()))
	s := b.Onboard("K-1", emeka)
	b.Approve(b.Officer, s, "same_person")
	b.Approve(b.SecondOfficer, s, "same_person")
	require.Equal(t, state.Approved, b.State(s), "the real customer")
	b.Reopen(s)
	assert.False(t, b.passes("K-1", rafael), "the imported face while the verification is under review")
}

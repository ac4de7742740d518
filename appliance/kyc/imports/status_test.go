package imports_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (b bank) subject(id string) *command.Subject {
	b.t.Helper()
	u, err := state.Read(b.Cluster.Store.State, func(v *state.View) (*command.Subject, error) { return v.Subject(kyctest.Bank, id) })
	require.NoError(b.t, err, "reading the subject")
	return u
}

func (b bank) pass(d time.Duration) {
	b.t.Helper()
	for _, step := range []time.Duration{d, 13 * time.Hour, 13 * time.Hour} { // the clock must be steady after a leap
		b.Cluster.Advance(step)
		_, err := b.Cluster.Tick(b.t.Context())
		require.NoError(b.t, err, "ticking")
		_, err = b.Cluster.ProcessDue(b.t.Context())
		require.NoError(b.t, err, "processing what is due")
	}
}

// keepForFiveYears sets the retention: a year for pictures and faces, and five for the rest.
func (b bank) keepForFiveYears() {
	b.t.Helper()
	periods := &command.Periods{Pictures: 12, Templates: 12, Results: 60}
	_, err := b.Retention.Propose(b.t.Context(), b.Officer, periods)
	require.NoError(b.t, err, "proposing the periods")
	_, err = b.Retention.Approve(b.t.Context(), b.SecondOfficer, periods, nil)
	require.NoError(b.t, err, "approving the periods")
	b.pass(2 * day)
}

func (b bank) former(reference string, p banktest.Person, monthsAgo int) banktest.Row {
	row := p.Row(reference, p.Selfie()).As(customerfile.StatusFormer)
	row.Ended = b.Cluster.Now().AddDate(0, -monthsAgo, 0).Truncate(day)
	return row
}

func TestOnlyACustomerIsActive(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	for status, want := range map[string][2]string{
		customerfile.StatusCustomer:  {customers.Monitored, state.RelationshipActive},
		customerfile.StatusFormer:    {customers.Former, state.RelationshipEnded},
		customerfile.StatusApplicant: {customers.Unverified, ""},
		customerfile.StatusRejected:  {customers.Rejected, ""},
		customerfile.StatusFraud:     {customers.Rejected, ""},
	} {
		p := banktest.Person{Face: status, GivenNames: "ONE", Surname: "SPECIMEN", Birth: "1980-01-02"}
		got := b.importOne(p.Row(status, p.Selfie()).As(status))
		r, isCustomer := b.record(*got.Subject), status == customerfile.StatusCustomer
		assert.Equal(t, want, [2]string{r.Status, b.subject(*got.Subject).Relationship}, "the status and the relationship of the %s", status)
		assert.Equal(t, "One Specimen", r.Name, "the name of the %s", status)
		assert.Equal(t, isCustomer, !r.NextReview.IsZero(), "whether the %s is reviewed", status)
		assert.Equal(t, isCustomer, b.passes(status, p), "whether the %s re-authenticates", status)
	}
}

func TestApplicantOwnsNothing(t *testing.T) {
	b := newBank(t)
	b.importOne(emeka.Row("K-1", emeka.Passport(), rafael.Selfie()).As(customerfile.StatusRejected))
	holder := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	b.Approve(b.Reviewer, holder, "confirmed")
	assert.Equal(t, state.Approved, b.State(holder), "the holder of a rejected application's passport, after one vote")

	first := b.importOne(ingrid.Row("K-2", ingrid.Selfie()).As(customerfile.StatusApplicant))
	later := b.importOne(ingrid.Row("K-2", ingrid.Selfie()))
	assert.Equal(t, first.Subject, later.Subject, "the subject of an applicant who has become a customer")
	assert.Equal(t, customers.Monitored, b.record(*later.Subject).Status, "their status")
}

func TestPEPMarkRaisesTheRisk(t *testing.T) {
	b := newBank(t)
	row := emeka.Row("K-1")
	row.Risk, row.PEP = "low", true
	of, got := b.Import(row)
	b.importOne(emeka.Row("K-1"))
	r := b.record(*got[0].Subject)
	assert.True(t, r.PEP && r.Risk == "high", "want a PEP at high risk, also after a file without the mark; got %v, %s", r.PEP, r.Risk)
	b.UndoImport(of)
	assert.False(t, b.record(*got[0].Subject).PEP, "the mark after the undo")
}

func TestFraudHoldsWhoeverSharesIt(t *testing.T) {
	for name, c := range map[string]struct {
		pictures []banktest.Picture
		comes    banktest.Person
		under    string
		want     string
	}{
		"the reference":            {nil, ingrid, "K-1", state.InReview},
		"the number":               {nil, emeka, "K-2", state.InReview},
		"the selfie":               {[]banktest.Picture{emeka.Passport(), rafael.Selfie()}, rafael, "K-2", state.InReview},
		"not the portrait":         {[]banktest.Picture{emeka.Passport()}, yuki.WithFaceOf(emeka), "K-2", state.Approved},
		"nor a selfie that is bad": {[]banktest.Picture{rafael.Selfie().With("selfie.blurred")}, rafael, "K-2", state.Approved},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t)
			b.importOne(emeka.Row("K-1", c.pictures...).As(customerfile.StatusFraud))
			assert.Equal(t, c.want, b.Verify(c.under, c.comes.Passport(), c.comes.Selfie()).State, "the decision")
		})
	}
}

func TestFraudTakesTwoPeople(t *testing.T) {
	b := newBank(t)
	plan := b.Plan(emeka.Row("K-1").As(customerfile.StatusFraud))
	m, err := b.CustomerImports.Change(t.Context(), b.Officer, api.CustomerImportChange{Step: state.StepPropose, Files: &plan.Files}, nil)
	require.NoError(t, err, "proposing the import")
	assert.Equal(t, state.ImportProposed, m.State, "an import with fraud and no pictures")

	plan = b.Plan(emeka.Row("K-1").As(customerfile.StatusFraud))
	plan.Files.Fraud = 0
	_, err = b.SendRow(plan, b.ApproveImport(plan), 0)
	assert.Error(t, err, "a row with fraud in an import that has announced none")
}

func TestOnlyAPerpetratorIsConfirmed(t *testing.T) {
	b := newBank(t)
	customer := b.Onboard("K-9", rafael)
	row := emeka.Row("K-1", emeka.Passport(), rafael.Selfie())
	_, got := b.Import(row.As(customerfile.StatusFraud))
	findings := func() (confirmed []bool) {
		for _, f := range b.record(*got[0].Subject).Standing.Findings {
			confirmed = append(confirmed, f.Confirmed)
		}
		return confirmed
	}
	assert.Equal(t, []bool{false}, findings(), "the finding without the mapping's word")
	assert.Equal(t, state.Approved, b.State(customer), "a customer with the face of an open finding")

	of, _ := b.Import(emeka.Row("K-1").As(banktest.Perpetrator))
	assert.Equal(t, []bool{true}, findings(), "the finding of a perpetrator")
	assert.Equal(t, state.InReview, b.State(customer), "a customer with the face of a confirmed finding")

	b.UndoImport(of)
	assert.Equal(t, []bool{false}, findings(), "what the first import leaves after the undo of the second")
	assert.Equal(t, state.Approved, b.State(customer), "that customer after the undo")
}

func TestUndoEndsFraud(t *testing.T) {
	b := newBank(t)
	customer, victim := b.Onboard("K-9", rafael), b.Onboard("K-8", ingrid)
	of, got := b.Import(emeka.Row("K-1", rafael.Selfie()).As(banktest.Perpetrator), ingrid.Row("K-8", yuki.Selfie()).As(banktest.Perpetrator))
	require.Equal(t, state.InReview, b.State(customer), "a customer with the fraudster's face")
	assert.Equal(t, state.Approved, b.State(victim), "a customer whose reference an impostor has used")
	assert.True(t, b.passes("K-8", ingrid), "whether that victim re-authenticates")

	m := b.UndoImport(of)
	assert.Equal(t, [2]int{1, 1}, [2]int{m.Erased, m.Kept}, "the people whom the undo has erased and kept")
	assert.NotZero(t, b.subject(*got[0].Subject).ErasedNs, "when the fraudster's record was erased")
	assert.Equal(t, state.Approved, b.State(customer), "the customer after the undo")
	assert.Empty(t, b.record(victim.Subject).Standing.Findings, "the findings under the victim's reference")
	assert.Equal(t, state.Approved, b.Verify("K-3", yuki.Passport(), yuki.Selfie()).State, "the face that was called an impostor's")
}

func TestRepeatedFileKeepsADismissal(t *testing.T) {
	b := newBank(t)
	row := emeka.Row("K-1").As(customerfile.StatusFraud)
	got := b.importOne(row)
	_, err := b.Reviews.DismissFinding(t.Context(), b.Officer, b.sessionOf(got).Id, "the victim", nil)
	require.NoError(t, err, "dismissing the finding")
	b.importOne(row)
	assert.Empty(t, b.record(*got.Subject).Standing.Findings, "the findings after the next month's file")
}

func TestStaffDecideAnOpenFraud(t *testing.T) {
	b := newBank(t)
	got := b.importOne(emeka.Row("K-1", emeka.Selfie()).As(customerfile.StatusFraud))
	application := b.sessionOf(got)
	b.Reopen(application)
	b.Approve(b.Officer, application, "confirmed")
	r := b.record(*got.Subject)
	assert.Empty(t, r.Standing.Findings, "the findings after the approval")
	assert.Empty(t, r.Standing.OnFile, "what the approval has put on file")
}

func TestImportEndsNoVerifiedRelationship(t *testing.T) {
	b := newBank(t)
	b.keepForFiveYears()
	verified := b.Onboard("K-1", emeka)
	got := b.importOne(b.former("K-1", emeka, 120))
	assert.Contains(t, got.Notes[0], "stays a customer", "the row's note")
	b.pass(day)
	assert.Equal(t, customers.Verified, b.record(verified.Subject).Status, "the status of a verified customer whom the file calls former")
	assert.True(t, b.passes("K-1", emeka), "whether they re-authenticate")
}

func TestRetentionCountsFromTheBanksDate(t *testing.T) {
	b := newBank(t)
	b.keepForFiveYears()
	known := b.importOne(yuki.Row("K-4"))
	rows := []banktest.Row{b.former("K-1", emeka, 61), b.former("K-2", ingrid, 58), b.former("K-3", rafael, 3), b.former("K-4", yuki, 61)}
	tried, err := b.SendRow(b.Plan(rows...), "", 0)
	require.NoError(t, err, "the dry run")
	assert.Equal(t, imports.Expired, tried.Result, "what the dry run says of a row past its retention")

	_, got := b.Import(rows...)
	assert.Nil(t, got[0].Subject, "the subject of a row past its retention")
	assert.Nil(t, got[1].Face, "the face of a row whose pictures are past theirs")
	assert.NotNil(t, got[2].Face, "the face of a recent one")
	b.pass(100 * day)
	assert.NotZero(t, b.subject(*got[1].Subject).ErasedNs, "when somebody who left five years ago was erased")
	assert.Zero(t, b.subject(*got[2].Subject).ErasedNs, "when somebody who left recently was erased")
	assert.Equal(t, customers.Former, b.record(*known.Subject).Status, "somebody who was on file, and whose retention only begins")
}

func TestUndoReturnsTheRelationship(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	got := b.importOne(emeka.Row("K-1", emeka.Selfie()))
	of, _ := b.Import(emeka.Row("K-1").As(customerfile.StatusFormer))
	require.False(t, b.passes("K-1", emeka), "whether a former customer re-authenticates")
	b.UndoImport(of)
	assert.Equal(t, state.RelationshipActive, b.subject(*got.Subject).Relationship, "the relationship after the undo")
	assert.True(t, b.passes("K-1", emeka), "whether they re-authenticate again")
}

func TestCustomerWithAFraudStaysACustomer(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	of, got := b.Import(emeka.Row("K-1", rafael.Selfie()).As(banktest.Perpetrator), emeka.Row("K-1", emeka.Selfie()))
	r := b.record(*got[0].Subject)
	assert.Equal(t, customers.Monitored, r.Status, "the status of an impostor's victim")
	assert.True(t, len(r.Standing.Findings) == 1 && r.Standing.Findings[0].OfStranger, "want one finding, about a stranger; got %v", r.Standing.Findings)
	assert.True(t, b.passes("K-1", emeka), "whether the victim re-authenticates")
	b.UndoImport(of)

	of, got = b.Import(ingrid.Row("K-2", ingrid.Selfie()), ingrid.Row("K-2", ingrid.Selfie()).As(banktest.Perpetrator))
	assert.Equal(t, customers.UnderReview, b.record(*got[0].Subject).Status, "the status of a customer who is the fraudster")
	assert.Equal(t, 1, b.UndoImport(of).Erased, "the people whom the undo has erased")
}

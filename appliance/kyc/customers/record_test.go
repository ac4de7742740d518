package customers_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

var emeka, rafael = banktest.Emeka, banktest.Rafael

func record(t *testing.T, b *banktest.Bank, s *session.Session) *customers.Record {
	t.Helper()
	r, err := b.Subjects.Record(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err, "reading the customer's record")
	return r
}

func identities(t *testing.T, b *banktest.Bank, s *session.Session) []customers.Identity {
	t.Helper()
	all, err := b.Subjects.IdentitiesOf(record(t, b, s))
	require.NoError(t, err, "reading the customer's identities")
	return all
}

// list returns the subjects that a query selects.
func list(t *testing.T, b *banktest.Bank, q customers.Query) (subjects []string) {
	t.Helper()
	q.Limit, q.WithinDays = 10, customers.NoticeDays
	page, err := b.Subjects.List(t.Context(), b.Officer, q)
	require.NoError(t, err, "listing the customers")
	for _, r := range page.Customers {
		subjects = append(subjects, r.Subject)
	}
	assert.Len(t, subjects, page.Total, "customers against their total")
	return subjects
}

func inMonths(b *banktest.Bank, months int) string {
	return customers.Date(b.Cluster.Now().AddDate(0, months, 0))
}

func TestRulesRateTheRisk(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	r := record(t, b, s)
	assert.Equal(t, "low", r.Risk, "default risk")
	assert.Equal(t, inMonths(b, 60), customers.Date(r.NextReview), "next review at low risk")

	b.SetRules(1, `risk: {rules: [{rating: medium, when: 'document_type == "passport"', text: Travels}]}`)
	r = record(t, b, s)
	assert.Equal(t, "Travels", r.RiskReason(), "reason of the risk")
	assert.Equal(t, inMonths(b, 36), customers.Date(r.NextReview), "next review at medium risk")
	medium := directory.Traits{Risk: "medium", Country: strings.ToLower(r.Country)}
	assert.Equal(t, []string{s.Subject}, list(t, b, customers.Query{Traits: medium}), "customers at medium risk")
	assert.Empty(t, list(t, b, customers.Query{Traits: directory.Traits{Risk: "low"}}), "customers at low risk")
	assert.Empty(t, list(t, b, customers.Query{Due: "review"}), "customers who are due")
}

func TestComplianceRatesAndReviews(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	rate := func(reason string, nextReview time.Time) error {
		_, err := b.Subjects.Rate(t.Context(), b.Officer, s.Subject, "high", reason, nextReview, nil)
		return err
	}
	today := b.Cluster.Now().Truncate(24 * time.Hour)
	soon := today.AddDate(0, 0, 3)
	kyctest.WantProblem(t, rate(".", time.Time{}), problem.BadValue)
	kyctest.WantProblem(t, rate("Cash", today.AddDate(0, 13, 0)), problem.BadValue)
	require.NoError(t, rate("Cash deposits", soon))
	due := customers.Query{Due: "review"}
	assert.Equal(t, []string{s.Subject}, list(t, b, due), "customers who are due after the rating")

	b.Cluster.Advance(time.Minute)
	r, err := b.Subjects.RecordReview(t.Context(), b.Reviewer, s.Subject, "Income confirmed", time.Time{}, nil)
	require.NoError(t, err)
	assert.Equal(t, inMonths(b, 12), customers.Date(r.NextReview), "next review at high risk")
	assert.Empty(t, list(t, b, due), "customers who are due after the review")
	for file, content := range b.DataCopy(s) {
		assert.NotContains(t, content, "Cash deposits", "%s of the data copy", file)
		assert.NotContains(t, content, "Income confirmed", "%s of the data copy", file)
	}
	assert.NotContains(t, b.AuditLog(), "high", "audit log")
	assert.NotContains(t, b.AuditLog(), customers.Date(soon), "audit log")
}

func TestWithdrawnConsentEndsOnlyReauthentication(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Operator, s.Subject, nil))
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))
	assert.Len(t, record(t, b, s).Notes, 1, "notes after a repeated withdrawal")

	_, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)
	assert.Equal(t, state.InReview, b.Onboard("K-2", rafael.WithFaceOf(emeka)).State, "state of a duplicate")
	b.ActivateList(banktest.Entry("w-1", emeka, ""))
	assert.Equal(t, state.InReview, b.State(s), "state once the customer is listed")
}

func TestDataCopyShowsNoAlert(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"))
	s := b.Onboard("K-1", emeka)
	times := regexp.MustCompile(`\d{4}-\d\d-\d\dT[0-9:.]+Z`)
	before := times.ReplaceAllString(b.DataCopy(s)["person.json"], "")
	b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"), banktest.Entry("w-2", emeka, "sanctions"))
	require.Equal(t, state.InReview, b.State(s), "state once the customer is listed")
	assert.Equal(t, before, times.ReplaceAllString(b.DataCopy(s)["person.json"], ""), "data copy after the alert")
}

package customers_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func statusOf(t *testing.T, b *banktest.Bank, reference string) string {
	t.Helper()
	status, err := b.Subjects.Status(t.Context(), b.Officer, reference)
	require.NoError(t, err, "asking for the status")
	return status
}

func reportAccount(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	_, err := customers.NewRetention(b.Cluster.Store).SetRelationship(t.Context(), b.Officer, s.Subject, state.RelationshipActive, time.Time{})
	require.NoError(t, err, "reporting the account")
}

// accountReports returns the sessions that carry the cases about an account of s's person, the newest first.
func accountReports(t *testing.T, b *banktest.Bank, s *session.Session) (all []*session.Session) {
	t.Helper()
	for _, x := range record(t, b, s).Standing.Sessions {
		if state.IsAccountReport(x) {
			all = append(all, &session.Session{Session: x})
		}
	}
	return all
}

func TestStatus(t *testing.T) {
	type story func(*testing.T, *banktest.Bank, *session.Session)
	list := func(category string) story {
		return func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			b.ActivateList(banktest.Entry("w-1", emeka, category))
		}
	}
	for name, c := range map[string]struct {
		then         story
		status, word string
	}{
		"nothing happens":   {func(*testing.T, *banktest.Bank, *session.Session) {}, state.StatusClear, customers.Verified},
		"a PEP alert":       {list("pep"), state.StatusClear, customers.Verified},
		"adverse media":     {list("adverse_media"), state.StatusClear, customers.Verified},
		"a sanctions alert": {list("sanctions"), state.StatusHeld, customers.UnderReview},
		"a PEP's true match": {func(t *testing.T, b *banktest.Bank, s *session.Session) {
			list("pep")(t, b, s)
			b.Judge(b.Officer, s, "w-1", "true_match")
		}, state.StatusHeld, customers.UnderReview},
		"the entry is withdrawn": {func(t *testing.T, b *banktest.Bank, s *session.Session) {
			list("sanctions")(t, b, s)
			b.ActivateList(banktest.Entry("w-2", rafael, "sanctions"))
		}, state.StatusClear, customers.Verified},
		"a listed stranger": {func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"))
			b.Onboard("K-1", rafael)
		}, state.StatusClear, customers.Verified},
		"an application in review": {func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			b.OpenCase("K-1", emeka)
		}, state.StatusClear, customers.Verified},
		"a reopening": {func(_ *testing.T, b *banktest.Bank, s *session.Session) { b.Reopen(s) }, state.StatusHeld, customers.UnderReview},
		"a revocation": {func(_ *testing.T, b *banktest.Bank, s *session.Session) {
			b.Reopen(s)
			b.Reject(b.Officer, s, state.ReasonNotValid)
		}, state.StatusEnded, customers.Rejected},
		"an appeal against that": {func(_ *testing.T, b *banktest.Bank, s *session.Session) {
			b.Reopen(s)
			b.Reject(b.Officer, s, state.ReasonNotValid)
			b.Reopen(s)
		}, state.StatusEnded, customers.Rejected},
		"the account ends": {func(_ *testing.T, b *banktest.Bank, s *session.Session) { b.EndRelationship(s) }, state.StatusEnded, customers.Former},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			s := b.Onboard("K-1", emeka)
			c.then(t, b, s)
			assert.Equal(t, c.status, statusOf(t, b, "K-1"), "the status")
			assert.Equal(t, c.word, record(t, b, s).Status, "its word")

			if c.status == state.StatusClear {
				assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "a re-authentication")
				return
			}
			_, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
			kyctest.WantProblem(t, err, problem.NoFaceOnFile)
		})
	}
}

func TestAskingForAStatusIsAudited(t *testing.T) {
	b := banktest.New(t)
	b.OpenCase("K-4711", emeka)
	before := len(b.Events(audit.AccessSubject))

	assert.Equal(t, state.StatusNone, statusOf(t, b, "K-4711"), "an applicant's status")
	assert.Equal(t, state.StatusNone, statusOf(t, b, "K-4712"), "that of an unknown reference")
	assert.Len(t, b.Events(audit.AccessSubject), before+2, "audit events")
	assert.NotContains(t, b.AuditLog(), "K-471", "the audit log")

	teller := b.Officer
	teller.OwnBranch = "Harbour"
	_, err := b.Subjects.Status(t.Context(), teller, "K-4711")
	kyctest.WantProblem(t, err, problem.Forbidden)
}

func TestUndoneImportMakesNobodyClear(t *testing.T) {
	b := banktest.New(t)
	of, _ := b.Import(emeka.Row("K-1"))
	b.Create(state.KindIdentity, "K-1") // so the undo keeps the person
	require.Equal(t, state.StatusClear, statusOf(t, b, "K-1"), "the imported customer's status")

	b.UndoImport(of)
	assert.Equal(t, state.StatusEnded, statusOf(t, b, "K-1"), "the status after the undo")
}

func TestAccountOfAnApplicantOpensACase(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"))
	s := b.OpenCase("K-1", emeka)
	b.Reject(b.Reviewer, s, "not_established")
	reportAccount(t, b, s)
	reportAccount(t, b, s)

	reports := accountReports(t, b, s)
	require.Len(t, reports, 1, "cases")
	assert.Equal(t, []string{state.ReasonAccount}, b.Case(reports[0]).Reasons, "the case's reasons")
	assert.Equal(t, strings.ToUpper(emeka.Name()), strings.ToUpper(record(t, b, s).Name), "the applicant's name")
	assert.NotEmpty(t, b.DataCopy(s), "the data copy")

	b.Approve(b.Officer, reports[0], "confirmed")
	reportAccount(t, b, s)
	assert.Equal(t, state.StatusNone, statusOf(t, b, "K-1"), "the status after the case")
	assert.Equal(t, state.Rejected, b.State(s), "the application")
	assert.Len(t, accountReports(t, b, s), 1, "cases after the same report")
}

func TestCaseOfAnAccountClosesByItself(t *testing.T) {
	for name, end := range map[string]func(*banktest.Bank, *session.Session){
		state.StatusClear: func(b *banktest.Bank, s *session.Session) { b.Submit(s, emeka.Passport(), emeka.Selfie()) },
		state.StatusNone:  (*banktest.Bank).EndRelationship,
	} {
		b := banktest.New(t)
		s := b.Create(state.KindIdentity, "K-1")
		reportAccount(t, b, s)
		require.Equal(t, state.InReview, accountReports(t, b, s)[0].State, "the report at first")

		end(b, s)
		assert.Equal(t, name, statusOf(t, b, "K-1"), "the status")
		assert.Equal(t, state.CaseDecided, b.Case(accountReports(t, b, s)[0]).State, "the case")
	}
}

func TestAccountOfACustomerOpensNoCase(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	reportAccount(t, b, s)
	assert.Empty(t, accountReports(t, b, s), "cases")
}

func TestSearchShowsTheVictimAndNotHerImpostor(t *testing.T) {
	b := banktest.New(t)
	victim := b.Onboard("K-1", emeka)
	impostor := b.Onboard("K-1", rafael)
	b.Reject(b.Officer, impostor, "not_established")

	found, err := b.Subjects.Search(t.Context(), b.Officer, emeka.Surname)
	require.NoError(t, err)
	require.Len(t, found.Customers, 1, "matches of her name")
	assert.Equal(t, customers.Verified, found.Customers[0].Status, "her status")

	found, err = b.Subjects.Search(t.Context(), b.Officer, rafael.Surname)
	require.NoError(t, err)
	assert.Empty(t, found.Customers, "matches of his name")

	among := map[string][]string{victim.Subject: {victim.Id, impostor.Id}}
	for _, text := range []string{rafael.Surname, rafael.Birth, rafael.Number} {
		cases, _, err := b.Subjects.SearchAmong(t.Context(), b.Officer, "queue", text, among)
		require.NoError(t, err)
		assert.Equal(t, []string{impostor.Id}, cases, "the cases that %q finds", text)
	}
	cases, _, err := b.Subjects.SearchAmong(t.Context(), b.Officer, "queue", "K-1", among)
	require.NoError(t, err)
	assert.Len(t, cases, 2, "the cases that her reference finds")
}

func TestStatusIsTheSameBeforeAndAfterTheMigration(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, command.OldestServed))
	b.Onboard("K-1", emeka)
	b.Reopen(b.Onboard("K-2", rafael))
	check := func(when string) {
		assert.Equal(t, state.StatusClear, statusOf(t, b, "K-1"), "a customer %s", when)
		assert.Equal(t, state.StatusHeld, statusOf(t, b, "K-2"), "a reopened one %s", when)
	}
	check("under the version before")

	b.Cluster.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.Version})
	check("after finalising")
	b.Pass(time.Minute)
	check("after the migration")
}

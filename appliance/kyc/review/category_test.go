package review_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// These are what OpenSanctions says about a party: its topics, and the status of its sanction.
var (
	sanctionedPEP   = [2]string{`"role.pep","sanction"`, "active"}
	sanctionInForce = [2]string{`"role.pep"`, "active"}
	sanctionEnded   = [2]string{`"role.pep"`, "inactive"}
)

// publish activates a list that says the same about each of these people. Their entries' IDs are their surnames.
func publish(b *banktest.Bank, says [2]string, people ...banktest.Person) {
	var file string
	for _, p := range people {
		file += fmt.Sprintf(`{"id":%q,"schema":"Person","properties":{"name":[%q],"birthDate":[%q],"topics":[%s]}}`+"\n", p.Surname, p.Name(), p.Birth, says[0])
		file += fmt.Sprintf(`{"id":"s","schema":"Sanction","properties":{"entity":[%q],"status":[%q]}}`+"\n", p.Surname, says[1])
	}
	b.ActivateFile(banktest.List, "entities.ftm.json", file)
}

func voteToAccept(t *testing.T, b *banktest.Bank, by access.Caller, s *session.Session) error {
	accept := review.Decision{Outcome: state.Approved, Reason: state.ReasonMatchAccepted, Diligence: "source of funds checked"}
	_, err := b.Reviews.Decide(t.Context(), by, b.Claim(by, s), accept, nil)
	return err
}

func acceptByTwo(t *testing.T, b *banktest.Bank, s *session.Session, p banktest.Person) {
	t.Helper()
	b.Judge(b.Officer, s, p.Surname, "true_match")
	require.NoError(t, voteToAccept(t, b, b.Officer, s), "first approval")
	require.Equal(t, state.InReview, b.State(s), "state after one approval")
	require.NoError(t, voteToAccept(t, b, b.SecondOfficer, s), "second approval")
	require.Equal(t, state.Approved, b.State(s), "state after two approvals")
}

func TestMilderCategoryReopensAndApprovesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		before, now [2]string
		want        screening.Category
	}{
		"sanction ends":    {sanctionInForce, sanctionEnded, screening.PEP},
		"topic is dropped": {sanctionedPEP, sanctionEnded, screening.PEP},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			cleared := b.Onboard("K-1", emeka)
			rejected := b.Onboard("K-2", ingrid)
			waiting := b.Onboard("K-3", rafael)
			publish(b, c.before, emeka, ingrid, rafael)
			b.Judge(b.Officer, cleared, emeka.Surname, "false_positive")
			b.Approve(b.Officer, cleared, "not_listed")
			b.Approve(b.SecondOfficer, cleared, "not_listed")
			b.Judge(b.Officer, rejected, ingrid.Surname, "true_match")
			kyctest.WantProblem(t, voteToAccept(t, b, b.Officer, rejected), problem.CaseClosed)
			b.Reject(b.Officer, rejected, "listed")

			publish(b, c.now, emeka, ingrid, rafael)
			assert.Equal(t, state.Approved, b.State(cleared), "state of the false positive")
			assert.Equal(t, state.Rejected, b.State(rejected), "state of the true match")
			require.Equal(t, state.InReview, b.State(waiting), "state of the open alert")

			hit := screeningResult(t, b, waiting).Hits[0]
			assert.Equal(t, c.want, hit.Category, "category in the open case")
			assert.NotZero(t, hit.MonitoredAt, "time of the open alert")
			acceptByTwo(t, b, waiting, rafael)
			b.Reopen(rejected)
			kyctest.WantProblem(t, voteToAccept(t, b, b.Officer, rejected), problem.CaseClosed)
			acceptByTwo(t, b, rejected, ingrid)
		})
	}
}

func TestStricterCategoryReopensAcceptedMatch(t *testing.T) {
	b := banktest.New(t)
	publish(b, sanctionEnded, emeka)
	s := b.Onboard("K-1", emeka)
	acceptByTwo(t, b, s, emeka)

	publish(b, sanctionInForce, emeka)
	require.Equal(t, state.InReview, b.State(s), "state once the sanction is in force")
	kyctest.WantProblem(t, voteToAccept(t, b, b.Officer, s), problem.CaseClosed)

	publish(b, sanctionEnded, emeka)
	require.Equal(t, state.InReview, b.State(s), "state once it has ended again")
	b.Judge(b.Officer, s, emeka.Surname, "true_match")
	require.NoError(t, voteToAccept(t, b, b.Officer, s), "approval of the match that two people have accepted")
	require.Equal(t, state.Approved, b.State(s), "state after that approval")

	publish(b, sanctionInForce, emeka)
	require.Equal(t, state.InReview, b.State(s), "state once the sanction is in force again")
	b.Judge(b.Officer, s, emeka.Surname, "true_match")
	kyctest.WantProblem(t, voteToAccept(t, b, b.Officer, s), problem.CaseClosed)
}

func TestMilderEntryWithAnotherNameIsCompared(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"))
	b.ActivateList(banktest.Entry("w-1", emeka, "pep"))
	assert.Equal(t, state.InReview, b.State(s), "state of the customer whom the entry now names")
}

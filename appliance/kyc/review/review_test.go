package review_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

var (
	anna    = kyctest.Caller(kyctest.Bank, "anna", access.Reviewer)
	ben     = kyctest.Caller(kyctest.Bank, "ben", access.Reviewer)
	officer = kyctest.Caller(kyctest.Bank, "officer", access.Compliance)

	approval = review.Decision{Outcome: state.Approved, Reason: "same_person"}
)

// openCase returns a service, its cluster, and the only case with its session.
func openCase(t *testing.T, fourEyes bool) (s *review.Service, c *kyctest.Cluster, caseID, session string) {
	t.Helper()
	c = kyctest.New(t)
	st := c.Store
	policies, err := policy.New(policy.Config{Backend: st.Backend})
	if err != nil {
		t.Fatal(err)
	}
	lists := screening.New(screening.Config{Backend: st.Backend,
		Policies: policies, Results: st})
	row := c.NewDecidedSession(state.InReview, &command.Triage{Priority: 1, WithinNs: int64(time.Hour), Second: fourEyes, Desk: state.QueueReview})
	return review.New(&standing.Service{Store: st, Screening: lists, Policies: policies, Faces: noSelfies{}}), c, state.CaseID(row.Id), row.Id
}

// ok returns a function that fails the test if a step returned an error.
func ok(t *testing.T) func(*review.Case, error) *review.Case {
	return func(c *review.Case, err error) *review.Case {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
}

func TestOnlyTheHolderDecides(t *testing.T) {
	s, c, id, session := openCase(t, false)
	ctx, ok := t.Context(), ok(t)
	_, err := s.Decide(ctx, anna, id, approval, nil)
	kyctest.WantProblem(t, err, problem.NotClaimed)

	ok(s.Claim(ctx, anna, id, nil))
	_, err = s.Claim(ctx, ben, id, nil)
	kyctest.WantProblem(t, err, problem.CaseClaimed)

	c.Advance(state.ClaimLease + time.Second)
	_, err = s.Decide(ctx, anna, id, approval, nil)
	kyctest.WantProblem(t, err, problem.NotClaimed)
	ok(s.Claim(ctx, ben, id, nil))
	ok(s.Decide(ctx, ben, id, approval, nil))
	if got := c.Session(session).State; got != state.Approved {
		t.Errorf("the session is %s, want approved", got)
	}
}

func TestFirstVoteIsSecretUntilTheSecond(t *testing.T) {
	s, c, id, session := openCase(t, true)
	ctx, ok := t.Context(), ok(t)
	first := approval
	first.Note = "the ears match"
	ok(s.Claim(ctx, anna, id, nil))
	ok(s.AddNote(ctx, ben, id, "the branch has called", nil))
	ok(s.AddNote(ctx, anna, id, "I see no reason to doubt", nil))
	ok(s.Decide(ctx, anna, id, first, nil))
	if own, others := ok(s.Get(ctx, anna, id)).Remarks, ok(s.Get(ctx, ben, id)).Remarks; len(own) != 2 || len(others) != 1 || others[0].By != ben.Client {
		t.Errorf("the voter sees the notes %v, and the second person %v", own, others)
	}

	seen := ok(s.Get(ctx, ben, id))
	if !seen.Voted || len(state.Votes(seen.Case)) > 0 || slices.Contains(seen.Notes, first.Note) || c.Session(session).State != state.InReview {
		t.Errorf("after one vote: %+v", seen)
	}
	_, err := s.Claim(ctx, anna, id, nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)

	ok(s.Claim(ctx, ben, id, nil))
	ok(s.Decide(ctx, ben, id, approval, nil))
	seen = ok(s.Get(ctx, ben, id))
	if len(state.Votes(seen.Case)) != 2 || len(seen.Remarks) != 2 || !slices.Contains(seen.Notes, first.Note) || c.Session(session).State != state.Approved {
		t.Errorf("after two votes: %+v", seen)
	}
}

func TestEscalatedCaseNeedsCompliance(t *testing.T) {
	s, _, id, _ := openCase(t, false)
	ctx, ok := t.Context(), ok(t)
	ok(s.Claim(ctx, anna, id, nil))
	ok(s.Escalate(ctx, anna, id, "", nil))

	_, err := s.Claim(ctx, ben, id, nil)
	kyctest.WantProblem(t, err, problem.Forbidden)
	_, err = s.ClaimNext(ctx, ben, "", nil)
	kyctest.WantProblem(t, err, problem.NoCase)
	if next := ok(s.ClaimNext(ctx, officer, "", nil)); next.ID != id {
		t.Errorf("compliance got case %s, want %s", next.ID, id)
	}
}

func TestBadDecisionsChangeNothing(t *testing.T) {
	s, c, id, session := openCase(t, false)
	ok(t)(s.Claim(t.Context(), anna, id, nil))
	for _, d := range []review.Decision{
		{Outcome: state.InReview, Reason: "same_person"},
		{Outcome: state.Approved, Reason: "document_forged"},
		{Outcome: state.Approved, Reason: "same_person", Note: strings.Repeat("x", 1001)},
	} {
		_, err := s.Decide(t.Context(), anna, id, d, nil)
		kyctest.WantProblem(t, err, problem.BadValue)
	}
	_, err := s.Decide(t.Context(), kyctest.Caller(kyctest.OtherBank, "anna", access.Reviewer), id, approval, nil)
	kyctest.WantProblem(t, err, problem.NotFound)
	if got := c.Session(session).State; got != state.InReview {
		t.Errorf("the session is %s, want review", got)
	}
}

// noSelfies stands in for the pictures, which these sessions lack.
type noSelfies struct{ standing.Selfies }

func (noSelfies) SelfieOf(context.Context, *command.Session) (*faces.Probe, error) { return nil, nil }

package customers_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

var officer = kyctest.Caller(kyctest.Bank, "officer", access.Compliance)

func TestPeriodsOutOfRangeAreRefused(t *testing.T) {
	s := customers.NewRetention(kyctest.New(t).Store)
	for _, p := range []*command.Periods{
		{Results: state.MinResultMonths - 1, Pictures: 1, Templates: 1},
		{Results: state.MaxMonths + 1, Pictures: 1, Templates: 1},
		{Results: state.MinResultMonths, Pictures: 0, Templates: 1},
		{Results: state.MinResultMonths, Pictures: 1, Templates: state.MinResultMonths + 1},
	} {
		_, err := s.Propose(t.Context(), officer, p)
		kyctest.WantProblem(t, err, problem.BadValue)
	}
}

func TestFirstPeriodsNeedASecondApproverOnceThereAreCustomers(t *testing.T) {
	c := kyctest.New(t)
	c.NewDecidedSession(state.Approved, nil)
	s, ctx := customers.NewRetention(c.Store), t.Context()
	r, err := s.Propose(ctx, officer, customers.DefaultPeriods())
	if err != nil || r.Periods != nil || !proto.Equal(r.Next, customers.DefaultPeriods()) {
		t.Fatalf("after the proposal: %v, %v", r, err)
	}
	_, err = s.Approve(ctx, officer, customers.DefaultPeriods(), nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)
	if r, err = s.Withdraw(ctx, officer, nil); err != nil || r.Next != nil || r.Periods != nil {
		t.Errorf("after the withdrawal: %v, %v", r, err)
	}
}

func TestHoldPreventsErasureUntilItIsLifted(t *testing.T) {
	c, ctx := kyctest.New(t), t.Context()
	s, row := customers.NewRetention(c.Store), c.NewDecidedSession(state.Approved, nil)
	erase := func() error {
		e := proposal.Event(officer, audit.SubjectEraseRestrict, "subject", row.Subject)
		_, err := c.Store.Propose(ctx, officer, command.Type_ERASE_SUBJECT, &command.EraseSubject{Subject: row.Subject, Reason: "legal"}, nil, e)
		return err
	}
	_, err := s.PlaceHold(ctx, officer, row.Id, "too late", c.Now().Add(-time.Second))
	kyctest.WantProblem(t, err, problem.BadValue)
	if _, err := s.PlaceHold(ctx, officer, row.Id, "court order", time.Time{}); err != nil {
		t.Fatal(err)
	}
	if h, err := s.GetHold(ctx, officer, row.Id); err != nil || *h.Reason != "court order" {
		t.Errorf("got %+v, %v", h, err)
	}
	_, err = s.GetHold(ctx, kyctest.Caller(kyctest.OtherBank, "officer", access.Compliance), row.Id)
	kyctest.WantProblem(t, err, problem.NotFound)
	kyctest.WantProblem(t, erase(), problem.OnHold)

	if _, err := s.LiftHold(ctx, officer, row.Id); err != nil {
		t.Fatal(err)
	}
	if err := erase(); err != nil {
		t.Errorf("erasure after the hold was lifted: %v", err)
	}
}

func TestPreviewCountsFromTheEndOfTheRelationship(t *testing.T) {
	c, ctx := kyctest.New(t), t.Context()
	s, row := customers.NewRetention(c.Store), c.NewDecidedSession(state.Approved, nil)
	for _, step := range []struct {
		relationship string
		years, want  int
	}{{state.RelationshipActive, 6, 0}, {state.RelationshipEnded, 4, 0}, {state.RelationshipEnded, 6, 1}} {
		if _, err := s.SetRelationship(ctx, officer, row.Subject, step.relationship, time.Time{}); err != nil {
			t.Fatal(err)
		}
		p, err := s.Preview(ctx, officer, customers.RetentionQuery{Until: c.Now().AddDate(step.years, 0, 0)})
		if err != nil || len(p.Subjects) != step.want {
			t.Errorf("%s in %d years: got %+v, %v; want %d subjects", step.relationship, step.years, p, err, step.want)
		}
	}
}

func TestApprovalStartsTheRelationship(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", banktest.Emeka)
	rejected := b.OpenCase("K-2", banktest.Ingrid)
	b.Reject(b.Officer, rejected, "withdrawn")
	revoked := b.Onboard("K-3", banktest.Rafael)
	b.Reopen(revoked)
	b.Reject(b.Officer, revoked, state.ReasonNotEstablished)

	p, err := b.Retention.Preview(t.Context(), b.Officer, customers.RetentionQuery{Until: b.Cluster.Now().AddDate(6, 0, 0)})
	require.NoError(t, err)
	var due []string
	for _, u := range p.Subjects {
		due = append(due, u.Subject)
	}
	assert.ElementsMatch(t, []string{rejected.Subject, revoked.Subject}, due, "who is due in six years")
}

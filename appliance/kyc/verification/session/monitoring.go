package session

import (
	"context"
	"encoding/json"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkVisible hides a monitoring record from a branch system, which would take it for a verification and
// could tell from its state that there is an alert.
func checkVisible(c access.Caller, row *command.Session) error {
	switch {
	case state.IsMonitoring(row) && !IsStaff(c), !c.Reaches(row):
		return proposal.Refusal(state.NoSession)
	case c.First && (row.State == state.Monitored || row.State == state.Unmonitored):
		return problem.New(problem.NotFound, "the session is a monitoring record, whose state version 1 of the API does not have").
			WithAdvice("send the header Gatehouse-Version: 2")
	}
	return nil
}

// wantsMonitoring reports whether monitoring records belong among the results. Unasked, they would bury the
// verifications, and a client of API version 1 does not know their states.
func (q *Query) wantsMonitoring(c access.Caller) bool {
	return IsStaff(c) && !c.First && (q.Monitoring || q.Reference != "" || q.State == state.Monitored || q.State == state.Unmonitored)
}

// monitoringResult returns the customer and the hits of a monitoring record, in place of a verification's result.
func (s *Service) monitoringResult(ctx context.Context, c access.Caller, row *command.Session) (json.RawMessage, error) {
	u, err := s.store.SubjectKey(c.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	identities, err := s.store.MonitoredIdentities(u, c.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	if len(identities) == 0 {
		return nil, problem.New(problem.SubjectErased, "the person was erased")
	}
	hits, err := s.store.Hits(ctx, s.allHits, row, u)
	if err != nil {
		return nil, err
	}
	if err := s.store.AuditAccess(ctx, c, row.Subject, proposal.Event(c, audit.AccessResult, "session", row.Id)); err != nil {
		return nil, err
	}
	return json.Marshal(struct {
		Customer  *records.Customer `json:"monitored_customer"`
		Screening *screening.Result `json:"screening,omitempty"`
	}{records.NewCustomer(identities), hits})
}

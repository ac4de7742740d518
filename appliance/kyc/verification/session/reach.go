package session

import (
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/state"
)

// CheckReach refuses a caller who is limited to a branch the sessions of other branches, as if they did not exist. Of the people
// whom the bank knows from elsewhere, it reaches only those whom its own branch has verified, because anybody can begin a session under
// a reference. Either id may be empty. Every handler runs behind it.
func (s *Service) CheckReach(c access.Caller, session, subject string) error {
	if c.OwnBranch == "" {
		return nil
	}
	if session != "" {
		row, err := s.store.Session(c.Tenant, session)
		if err == nil && !c.Reaches(row) {
			err = proposal.Refusal(state.NoSession)
		}
		return err
	}
	if subject == "" {
		return nil
	}
	all, err := s.store.SessionsOfPerson(c.Tenant, subject)
	if err != nil {
		return err
	}
	isOnlyKnownHere := len(all) > 0
	for _, id := range all {
		row, err := s.store.Session(c.Tenant, id)
		isOwn := err == nil && c.Reaches(row) && !state.IsMonitoring(row)
		if isOwn && row.State == state.Approved && state.VerifiesPerson(row) {
			return nil
		}
		isOnlyKnownHere = isOnlyKnownHere && isOwn
	}
	if isOnlyKnownHere { // an applicant must be able to withdraw their consent where they gave it
		return nil
	}
	return proposal.Refusal(state.NoSubject)
}

package session

import (
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/state"
)

// CheckReach refuses a caller who is limited to a branch the sessions of other branches, and the people whom its own
// has not verified, as if they did not exist. Either id may be empty. Every handler runs behind it.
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
	for _, id := range all {
		if row, err := s.store.Session(c.Tenant, id); err == nil && c.Reaches(row) && row.State == state.Approved && state.VerifiesPerson(row) {
			return nil
		}
	}
	if err != nil {
		return err
	}
	return proposal.Refusal(state.NoSubject)
}

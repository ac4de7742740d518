package review

import (
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkComplete refuses to approve a session that its customer never finished, and that has a case only for its finding.
func (s *Service) checkComplete(c *command.Case, outcome string) error {
	row, err := s.store.Session(c.Tenant, c.Session)
	if err != nil || outcome != state.Approved || !state.IsIncomplete(row) {
		return err
	}
	return problem.New(problem.EvidenceMissing, "the customer has not sent all pictures, so this session cannot be approved").
		WithAdvice("reject it as withdrawn, unless you confirm its finding; the customer can begin a new session")
}

package records

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// BeforeRetake reports whether a reviewer has asked for new pictures since a session's last approval. If so, it returns the evidence
// from before that, the oldest first, which stays on file until the new pictures are approved. x and its case c may be nil.
func BeforeRetake(x *command.Session, c *command.Case) (before []*command.Evidence, isRetaken bool) {
	if !x.GetPast().GetApproved() || x.State == state.Approved {
		return nil, false
	}
	for i, step := range c.GetSteps() {
		if i >= int(x.Past.Steps) && step.Action == state.StepRetake {
			return slices.DeleteFunc(slices.Concat(c.Earlier, x.Evidence), func(e *command.Evidence) bool { return e.AddedNs >= step.AtNs }), true
		}
	}
	return nil, false
}

// HistoryOnFile is History without the documents that came after the session's last approval, which must not name the customer.
func (s *Store) HistoryOnFile(u *keys.Subject, tenant, session string) (*History, error) {
	return s.readHistory(u, tenant, session, true)
}

// resultsOf cuts a session's results after the last one that rests only on the given evidence. It always keeps the first.
func resultsOf(u *keys.Subject, x *command.Session, results []*command.Result, evidence []*command.Evidence) ([]*command.Result, error) {
	isOther := func(id string) bool {
		return !slices.ContainsFunc(evidence, func(e *command.Evidence) bool { return e.Id == id })
	}
	for ; len(results) > 1; results = results[:len(results)-1] {
		d, err := OpenDecision(u, x, results[len(results)-1])
		if err != nil || !slices.ContainsFunc(d.Evidence, isOther) {
			return results, err
		}
	}
	return results, nil
}

package records

import (
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// This file is the migration to records: it reads from a session of an earlier version what its last approval has accepted.

// deriveFacts returns the facts of an entry that has none sealed.
func (s *Store) deriveFacts(u *keys.Subject, tenant, session string) (facts person.Facts, err error) {
	x, c, results, err := s.readResults(tenant, session)
	if err != nil {
		return facts, err
	}

	evidence, isRetaken := beforeRetake(x, c)
	if isRetaken {
		if results, err = resultsOf(u, x, results, evidence); err != nil {
			return facts, err
		}
	}
	var first, last *document.Document
	for _, result := range results {
		d, err := OpenDocument(u, result)
		if err != nil {
			return facts, err
		}
		last = d
		if first.UsableIdentity() == nil {
			first = d
		}
	}

	entered, err := OpenIdentities(u, c)
	if err != nil {
		return facts, err
	}
	var typed *Identity
	for _, e := range entered {
		if past := x.GetPast(); past == nil || e.step < int(past.Steps) {
			typed = &e.Identity
		}
	}

	facts = SessionFacts(evidence, last, typed)
	if began := measurement.IdentityOf(first); person.Differ(began, facts.Spellings) != person.OtherIdentity && (typed != nil || first != last) {
		facts.First = began
	}
	return facts, nil
}

// beforeRetake returns the evidence of a session's last approval, the oldest first, and whether a reviewer has asked for new pictures
// since. x and its case c may be nil.
func beforeRetake(x *command.Session, c *command.Case) (before []*command.Evidence, isRetaken bool) {
	if !x.GetPast().GetApproved() || x.State == state.Approved {
		return x.GetEvidence(), false
	}
	for i, step := range c.GetSteps() {
		if i >= int(x.Past.Steps) && step.Action == state.StepRetake {
			return slices.DeleteFunc(slices.Concat(c.Earlier, x.Evidence), func(e *command.Evidence) bool { return e.AddedNs >= step.AtNs }), true
		}
	}
	return x.Evidence, false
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

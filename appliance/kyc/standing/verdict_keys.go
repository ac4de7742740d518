package standing

import (
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// bindByKeys adds the keys of a verdict's changes to a vote, where their hash cannot bind it: for a link, and beside a stored vote of
// command version 7.
func (s *Service) bindByKeys(x *command.Session, v *Verdict, p *command.DecideCase) error {
	c, err := s.caseOf(x)
	if err != nil {
		return err
	}

	isUnbound := func(vote *command.Step) bool { return vote.Outcome == state.Approved && len(vote.ChangeSum) == 0 }
	if p.SameAs != "" || slices.ContainsFunc(state.Votes(c), isUnbound) {
		v.weighed = append(v.weighed, v.changeKeys...)
	}
	return nil
}

// changeKeys returns the keys in Past.weighed with which version 7 says that people have accepted the changes of a session.
func (r *Assessment) changeKeys() (keys []string) {
	x := r.applicant.Session
	if n := r.applicant.typed; n > 0 {
		keys = append(keys, fmt.Sprintf("typed/%s/%d", x.Id, n))
	}
	if r.proposed == nil {
		return keys
	}

	for _, c := range r.proposed.changes() {
		one := person.Changes{c}
		switch {
		case c.Against == x.Id:
		case c.Kind == person.NameOrBirth:
			keys = append(keys, changedKey(c.Against))
		case c.Kind == person.WholeIdentity:
			keys = append(keys, changedKey(c.Against), "replaced/"+c.Against)
		case one.ReplacesFace():
			keys = append(keys, fmt.Sprintf("%s%s/%d/%s", state.WeighedFace, x.Id, x.Attempt, c.Against))
		case c.Kind == person.OtherHolder:
			keys = append(keys, "holder/"+c.Against)
		}
	}
	return keys
}

func changedKey(session string) string { return "changed/" + session }

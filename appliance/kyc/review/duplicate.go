package review

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// FindDuplicate returns the customer on file whose face matched the face of a case. It returns "" if there is
// none, and also if there are several, because a wrong link would erase a stranger.
func (s *Service) FindDuplicate(ctx context.Context, c *command.Case) (subject string, err error) {
	u, _, err := s.store.Subject(c.Tenant, c.Subject)
	if err != nil {
		return "", err
	}
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) { return v.Result(c.Tenant, c.Session) })
	if errors.Is(err, state.ErrNotFound) { // a monitoring record
		return "", nil
	}
	if err != nil {
		return "", err
	}
	var kept struct {
		Likeness measurement.SearchResult `json:"likeness"`
	}
	if err := records.OpenJSON(u, records.Place("results", "detail", c.Session), result.Detail, &kept); err != nil {
		return "", records.DamagedError(err, "the result of session "+c.Session)
	}
	var subjects, people []string
	for _, one := range kept.Likeness.Subjects.Candidates {
		subjects = append(subjects, one.Subject)
	}
	if len(subjects) == 0 { // The rules have not seen a customer who was in review then, or has come since.
		verdict, err := s.standing.AssessCase(ctx, c.Tenant, []string{c.Session}, "")
		if err != nil {
			return "", err
		}
		subjects = verdict.Joinable
	}
	if len(subjects) == 0 {
		for _, one := range kept.Likeness.Subjects.Further {
			if one.SelfiesMatch { // a portrait, which may be a victim's, joins nobody
				subjects = append(subjects, one.Subject)
			}
		}
	}
	err = s.store.State.View(func(v *state.View) error {
		for _, one := range subjects {
			row, err := v.Subject(c.Tenant, one)
			if errors.Is(err, state.ErrNotFound) || row.GetErasedNs() != 0 {
				continue
			}
			if err != nil {
				return err
			}
			if person := cmp.Or(row.Person, row.Id); !slices.Contains(people, person) {
				people = append(people, person)
			}
		}
		return nil
	})
	if err != nil || len(people) != 1 {
		return "", err
	}
	return people[0], nil
}

// markNotJoined explains an approval that has joined nobody although a vote asked for it. Such a vote is not refused, because
// released programs send it. last is the vote that has just been cast, or nil: later, any link counts as the one asked for.
func (s *Service) markNotJoined(c *Case, last *command.DecideCase) error {
	votes := state.Votes(c.Case)
	asksToJoin := func(vote *command.Step) bool { return vote.Reason == state.ReasonSameOnFile }
	if c.State != state.CaseDecided || !slices.ContainsFunc(votes, asksToJoin) || votes[len(votes)-1].Outcome != state.Approved {
		return nil
	}
	links, err := state.Read(s.store.State, func(v *state.View) ([]string, error) { return v.LinkedSubjects(c.Tenant, c.Subject), nil })
	if err != nil || len(links) > 0 && (last == nil || last.SameAs == c.Subject || slices.Contains(links, last.SameAs)) {
		return err
	}
	why := "the face matched several customers or none, or the records were separated later"
	switch {
	case len(links) > 0:
		why = "the applicant keeps their links, and no further customer was joined"
	case slices.ContainsFunc(votes, func(vote *command.Step) bool { return vote.Outcome == state.Approved && !asksToJoin(vote) }):
		why = "the votes give different reasons, so reopen the case to join the records"
	}
	c.NotJoined = why + "; a hold or an erasure must name each separate customer"
	return nil
}

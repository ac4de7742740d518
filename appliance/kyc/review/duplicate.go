package review

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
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

// whyNotJoined explains an approval that has joined nobody although a vote asked for it. It returns "" for any other case.
// Such a vote is not refused, because released programs send it. sameAs is the customer whom the last vote was to join.
func (s *Service) whyNotJoined(c *Case, sameAs string) (string, error) {
	votes := state.Votes(c.Case)
	asksToJoin := func(vote *command.Step) bool { return vote.Reason == state.ReasonSameOnFile }
	if c.State != state.CaseDecided || !slices.ContainsFunc(votes, asksToJoin) || votes[len(votes)-1].Outcome != state.Approved {
		return "", nil
	}
	links, err := state.Read(s.store.State, func(v *state.View) ([]string, error) { return v.LinkedSubjects(c.Tenant, c.Subject), nil })
	if err != nil || sameAs == c.Subject || slices.Contains(links, sameAs) {
		return "", err
	}
	why := "the face matches several customers, or none"
	switch {
	case len(links) > 0:
		why = "the applicant has linked records already"
	case slices.ContainsFunc(votes, func(vote *command.Step) bool { return vote.Outcome == state.Approved && !asksToJoin(vote) }):
		why = "the votes give different reasons"
	}
	return why + "; a hold or an erasure must name each separate customer", nil
}

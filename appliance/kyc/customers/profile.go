package customers

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Profile is the file on a person, across all linked subjects. Of an erased person it has only the sessions.
type Profile struct {
	*Subject
	Label records.Label
	// Document is the one of the session Label.Source. It is nil for a customer from the bank's file.
	Document *document.Document
	// Entered is set if a reviewer typed or corrected the identity.
	Entered bool
	// Damaged is set if the identity cannot be decrypted. The person can still be erased.
	Damaged     bool
	AllSessions []string // oldest first
	OpenCases   []*command.Case
	// RejectedAsListed is set if a reviewer has rejected the person as listed, with or without a judged alert.
	RejectedAsListed bool
	Holds            []*command.Hold
	Periods          *command.Periods // of retention; nil if nothing is deleted automatically
}

// Profile returns the file on a person. It records the access in the audit log before it returns.
func (s *Service) Profile(ctx context.Context, c access.Caller, subject string) (*Profile, error) {
	u, err := s.Subject(ctx, c, subject)
	if err != nil {
		return nil, err
	}
	p := &Profile{Subject: u}
	if p.AllSessions, err = s.store.SessionsOfPerson(c.Tenant, subject); err != nil || u.ErasedNs != 0 {
		return p, err
	}
	err = s.readIdentity(p)
	if p.Damaged = errors.Is(err, problem.New(problem.Damaged, "")); err != nil && !p.Damaged {
		return nil, err
	}
	return p, s.store.State.View(p.readStanding)
}

func (s *Service) readIdentity(p *Profile) (err error) {
	if p.Label, err = s.store.Label(p.Tenant, p.Id, ""); err != nil || p.Label.Source == "" {
		return err
	}
	var result *command.Result
	err = s.store.State.View(func(v *state.View) (err error) {
		if c, err := v.Case(p.Tenant, p.Label.Source); err == nil {
			p.Entered = slices.ContainsFunc(c.Steps, func(s *command.Step) bool { return s.Action == state.StepIdentify })
		}
		result, err = v.Result(p.Tenant, p.Label.Source)
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	key, err := s.store.SubjectKey(p.Tenant, p.Id)
	if err == nil {
		p.Document, err = records.OpenDocument(key, result)
	}
	return err
}

// readStanding reads what speaks against erasing the person: open cases, holds and retention periods.
func (p *Profile) readStanding(v *state.View) error {
	for _, session := range p.AllSessions {
		switch c, err := v.Case(p.Tenant, session); {
		case errors.Is(err, state.ErrNotFound):
		case err != nil:
			return err
		case c.State == state.CaseOpen || c.State == state.CaseWaiting:
			p.OpenCases = append(p.OpenCases, c)
		case c.State == state.CaseDecided:
			votes := state.Votes(c)
			p.RejectedAsListed = p.RejectedAsListed || len(votes) > 0 && votes[len(votes)-1].Reason == state.ReasonListed
		}
	}
	retention, err := v.Retention(p.Tenant)
	if err != nil {
		return err
	}
	p.Periods = retention.GetPeriods()
	p.Holds, err = v.PersonHolds(p.Subject.Subject)
	return err
}

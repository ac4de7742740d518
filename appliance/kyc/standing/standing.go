// Package standing decides about people rather than sessions. Of computes a person's standing from their record and their
// findings. Service.Assess adds the standing of everybody who shares a face or a document with a session, and says what stands
// against its approval. Every way to an approval asks it. DESIGN.md has the reasons.
//
// It checks no permissions, and records no access.
package standing

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Standing is what the bank knows of a person, under all their subjects. It is derived, and needs no key.
type Standing struct {
	Status   string // as state.View.CustomerStatus returns it
	HasEnded bool   // the bank has ended the relationship
	Subjects []string
	Sessions []*command.Session // the newest first
	// Record says who the person is. OnFile holds the sessions of its entries that still do, the face on file first.
	Record *state.Record
	OnFile []*command.Session
	// Findings holds all that stand under the person's references, also those of somebody who has abused one.
	Findings []*Finding
	// MinRisk is the lowest rating that the person's own findings allow.
	MinRisk string
	// LastFinding is when the newest of those arose, even if it has ended. It is zero if there was none.
	LastFinding time.Time
	// Original is the victim's session whose finding an impostor's record repeats, until the victim is erased.
	Original *command.Session

	weighed      map[string]bool // the keys in Past.weighed
	dismissed    []string        // the sessions whose finding staff have dismissed
	endedNs      int64           // when the relationship has ended, or 0
	hasReference bool
	opened       person.Record // Record with its facts, once an assessment has needed them
}

// Of returns the standing of the person to whom a subject belongs. It reads only that person's rows.
func Of(v *state.View, tenant, subject string) (*Standing, error) {
	u, err := v.Subject(tenant, subject)
	if err != nil {
		return nil, err
	}
	first, err := v.Subject(tenant, cmp.Or(u.Person, u.Id))
	if err != nil {
		return nil, err
	}
	p := &Standing{Subjects: append(v.LinkedSubjects(tenant, subject), subject), MinRisk: ruleset.LowRisk, weighed: map[string]bool{}}
	if p.Sessions, err = v.SessionsOfPerson(tenant, subject); err != nil {
		return nil, err
	}
	for _, x := range p.Sessions {
		for _, k := range x.Past.GetWeighed() {
			p.weighed[k] = true
		}
	}
	if p.Record, err = v.Record(tenant, subject); err != nil {
		return nil, err
	}
	if p.Status, err = v.CustomerStatus(tenant, first.Id); err != nil {
		return nil, err
	}
	p.findOnFile()
	p.hasReference = len(u.Reference) > 0 || len(first.Reference) > 0
	p.HasEnded = first.Relationship == state.RelationshipEnded
	if p.HasEnded {
		p.endedNs = first.RelationshipNs
	}
	if u.ErasedNs != 0 || first.ErasedNs != 0 {
		return p, nil
	}
	return p, errors.Join(p.addAlerts(v, u), p.addFraud(v), p.addBlocked(v, u), p.rateReached(v))
}

// rateReached makes the risk high while a confirmed finding has an approval in review. The doubt that it passes on does not show that
// if the approval had one already, or if people have approved another of the customer's sessions.
func (p *Standing) rateReached(v *state.View) error {
	for _, x := range p.Sessions {
		if !state.HasUndecidedCase(x) || !state.ApprovalStands(x) {
			continue
		}
		c, err := v.Case(x.Tenant, x.Id)
		if err != nil && !errors.Is(err, state.ErrNotFound) {
			return err
		}
		// A reopened case also has the reasons of the application.
		isOfFinding := func(step *command.Step) bool { return step.Reason == state.StepReasonFinding }
		isReached := !slices.Contains(x.Reasons, state.ReasonSharedFinding) || slices.ContainsFunc(state.StepsSinceApproval(x, c), isOfFinding)
		if isReached && slices.Contains(c.GetReasons(), state.ReasonSharedFinding) {
			p.MinRisk = ruleset.HighRisk
		}
	}
	return nil
}

func (p *Standing) findOnFile() {
	entries := slices.Clone(p.Record.Entries)
	slices.Reverse(entries)
	for _, e := range slices.Concat(p.Record.Faces(), entries) {
		counts := e.FromFile || (state.IsLive(e) && e.ReplacedAs == "")
		if x := p.session(e.Session); counts && x != nil && !slices.Contains(p.OnFile, x) {
			p.OnFile = append(p.OnFile, x)
		}
	}
}

// faceOnFile returns the session with the person's face, or nil.
func (p *Standing) faceOnFile() *command.Session {
	if known := p.Record.Faces(); len(known) > 0 {
		return p.session(known[0].Session)
	}
	return nil
}

// wasApprovedAfter reports whether people have approved the face on file in a later session than an applicant's.
func (p *Standing) wasApprovedAfter(attempt measurement.Candidate) bool {
	return slices.ContainsFunc(p.Record.Faces(), func(e *command.PersonEntry) bool { return e.People > 0 && !e.FromFile && e.Session > attempt.ID })
}

// knowsLookAlike reports whether people have told the person apart from a subject with a similar face.
func (p *Standing) knowsLookAlike(subject string) bool {
	return slices.ContainsFunc(p.Record.Entries, func(e *command.PersonEntry) bool { return state.IsLive(e) && slices.Contains(e.LookAlikes, subject) })
}

func isUndecided(x *command.Session) bool { return x.State == state.InReview || state.AwaitsRetake(x) }

// session returns one of the person's sessions, or nil.
func (p *Standing) session(id string) *command.Session {
	if i := slices.IndexFunc(p.Sessions, func(x *command.Session) bool { return x.Id == id }); i >= 0 {
		return p.Sessions[i]
	}
	return nil
}

// IsCustomer reports whether the bank has accepted the person, and still has a relationship with them. A hold does not end that, nor
// does it bring an ended one back.
func (p *Standing) IsCustomer() bool {
	return p.Status == state.StatusClear || (p.Status == state.StatusHeld && !p.HasEnded)
}

// LosesFinding reports whether a confirmed finding would be lost with the person's data.
func (p *Standing) LosesFinding() bool {
	return slices.ContainsFunc(p.Findings, func(f *Finding) bool { return f.Confirmed && f.KeptIn == "" })
}

func timeOf(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}

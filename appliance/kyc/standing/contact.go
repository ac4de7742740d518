package standing

import (
	"context"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has rules 1 and 2 of docs/compliance/findings.md. The rules approve an application only if each of its earlier
// contacts is on the short list of what is harmless, or has been weighed. So a story that nobody has foreseen goes to a person.

const (
	// ReasonContact is the reason of an application with an earlier contact that is not harmless.
	ReasonContact = "contact.earlier"
	// ReasonOpenAttack replaces it if the contact has shown a print or a screen, and is not decided yet.
	ReasonOpenAttack = "liveness.other_session"
)

// contact is a session or an imported row that shares something with an application.
type contact struct {
	*command.Session
	of   *Standing
	ways []Way
}

func (c contact) shares(way Way) bool { return slices.Contains(c.ways, way) }

// isApproval reports whether the bank has accepted the contact, and has not taken that back. A case may be open about it.
func (c contact) isApproval() bool {
	isReopened := state.HasUndecidedCase(c.Session) && state.IsOnFile(c.Session) && !c.Past.GetRejected()
	return state.IsCleared(c.Session) || isReopened
}

// isFormer reports whether the relationship has ended since the contact came. A customer who has returned is approved before the bank
// reports the new one.
func (c contact) isFormer() bool {
	return c.of.HasEnded && (c.CreatedNs <= c.of.endedNs || state.IsMonitoring(c.Session))
}

// isDuplicate reports whether the contact is another customer with the applicant's face.
func (c contact) isDuplicate() bool {
	return c.isApproval() && c.shares(ByFace) && !c.shares(ByReference)
}

// key returns what a vote stores once it has weighed the contact. It changes with the contact. A customer's approvals share one,
// so that each of their visits does not send a look-alike to review again.
func (c contact) key() string {
	if c.isApproval() {
		return fmt.Sprintf("contact/%s/%d", c.Subject, c.of.endedNs)
	}
	if c.Outcome == "" { // its expiry is no decision
		return "contact/" + c.Id
	}
	return fmt.Sprintf("contact/%s/%s/%d", c.Id, c.Outcome, c.FinishedNs)
}

// contacts returns the applicant's, the newest of each person first.
func (r *Assessment) contacts() (all []contact) {
	a := r.applicant
	for i, p := range slices.Concat(r.own, r.others) {
		isOwn := i < len(r.own)
		isLookAlike := slices.ContainsFunc(p.Subjects, r.knowsLookAlike) || slices.ContainsFunc(r.own[0].Subjects, p.knowsLookAlike)

		for _, x := range p.Sessions {
			c := contact{Session: x, of: p}
			// Whoever is recognised without a reference does not meet what others have tried under the customer's.
			if i == 0 || (isOwn && (c.isApproval() || state.IsMonitoring(x) || a.Session.State == state.InReview)) {
				c.ways = append(c.ways, ByReference)
			}
			isToldApart := isLookAlike && !isOwn && !state.IsStranger(x) // the answer was about the customer's face
			if r.hasFaceOf(x) && !isToldApart {
				c.ways = append(c.ways, ByFace)
			}
			if shareAny(x.Marks.GetDocuments(), a.Documents) {
				c.ways = append(c.ways, ByDocument)
			} else if shareAny(x.Marks.GetDocuments(), a.similar.sought) {
				c.ways = append(c.ways, BySimilarNumber)
			}

			keepsOnlyFindings := x.AlertsOf != "" // of a detached session or an impostor
			if len(c.ways) > 0 && x.Id != a.Session.Id && x.State != state.Erased && !keepsOnlyFindings {
				all = append(all, c)
			}
		}
	}
	return all
}

// checkContacts objects to each contact of an application that is neither harmless nor weighed. Its finding, if it has one, has
// given an objection already.
func (s *Service) checkContacts(ctx context.Context, r *Assessment) error {
	own := r.applicant.Session
	if r.isTest || state.IsReauthentication(own) || state.IsMonitoring(own) || state.IsOnFile(own) {
		return nil
	}

	for _, c := range r.contacts() {
		key := c.key()
		if r.isWeighed(key) || r.hasDisplacedContact(c) {
			continue
		}
		switch isHarmless, err := s.isHarmless(ctx, r, c); {
		case err != nil && !records.IsUnreadable(err):
			return err
		case err == nil && isHarmless:
			continue
		}

		i := slices.IndexFunc(r.Objections, func(o Objection) bool { return o.Session == c.Id || slices.Contains(o.keys, key) })
		if i < 0 {
			r.Objections = append(r.Objections, objectionToContact(c))
			i = len(r.Objections) - 1
		}
		r.Objections[i].contacts = append(r.Objections[i].contacts, c)
	}
	return nil
}

// hasDisplacedContact reports whether two people have put this customer in the contact's place, and so have weighed it.
func (r *Assessment) hasDisplacedContact(c contact) bool {
	return !r.bringsOtherFace() && r.own[0].Record.HasDisplaced(c.Id)
}

// isHarmless is the whole list of what lets the rules approve in spite of a contact.
func (s *Service) isHarmless(ctx context.Context, r *Assessment, c contact) (bool, error) {
	switch isError, err := s.isDismissedError(c); {
	case isError || err != nil:
		return isError, err
	case c.Imported != nil && !state.IsImported(c.Session): // it is undone
		return true, nil
	case c.isApproval() && state.ImportedStatus(c.Session) == "":
		isCustomer, err := s.isThisCustomer(r, c)
		return isCustomer && !c.isFormer(), err
	case state.IsMonitoring(c.Session) && !state.IsApplication(c.Session): // a file that has ended
		return c.shares(ByReference) && c.State != state.Rejected && c.of.IsCustomer(), nil
	}
	return s.isOwnHarmlessAttempt(ctx, r, c)
}

// isDismissedError reports whether staff have called a contact's finding an error, and have held nothing against it since. An import
// that is undone or corrected also ends the suspicions that it has caused, but nobody has looked at those sessions.
func (s *Service) isDismissedError(c contact) (bool, error) {
	isArchived := state.IsApplication(c.Session)
	if !slices.Contains(c.of.dismissed, c.Id) || (c.isApproval() && !isArchived) {
		return false, nil
	}

	var dismissedNs int64
	err := s.Store.State.View(func(v *state.View) error {
		f, err := v.Finding(c.Session)
		for _, step := range f.GetDismissals() {
			if len(step.Note) > 0 || isArchived {
				dismissedNs = max(dismissedNs, step.AtNs)
			}
		}
		return err
	})
	if err != nil || (dismissedNs == 0 && !isArchived) {
		return false, err
	}
	row, err := s.caseOf(c.Session)
	isLater := func(step *command.Step) bool { return step.AtNs > dismissedNs && isAgainst(step) }
	return !slices.ContainsFunc(state.StepsSinceApproval(c.Session, row), isLater), err
}

// isThisCustomer reports whether an approval is the applicant's own. The record's table says what may differ from it. Without
// two references, only the identity can tell them apart.
func (s *Service) isThisCustomer(r *Assessment, c contact) (bool, error) {
	if c.shares(ByReference) {
		return true, nil
	}
	if c.of.hasReference && r.own[0].hasReference {
		return false, nil
	}
	difference, err := s.differenceFrom(r.applicant, c.Session)
	return difference == person.SameIdentity, err
}

// isOnlyContact reports whether nothing but an earlier contact gives the objection.
func (o Objection) isOnlyContact() bool { return o.Reason == ReasonContact }

func objectionToContact(c contact) Objection {
	o := Objection{Reason: ReasonContact, Session: c.Id, Ways: c.ways, keys: []string{c.key()}}
	shared := joinWays(c.ways)
	switch {
	case state.HasUndecidedAttack(c.Session) && c.Outcome == "":
		o.Reason = ReasonOpenAttack
		o.Text = "a print or a screen was shown under this reference in session " + c.Id + ", which is not decided yet"
	case state.IsApplication(c.Session):
		o.Text = "the bank's archive has an application with this " + shared
	case c.isApproval() && !c.isFormer() && state.ImportedStatus(c.Session) == "":
		o.Text = "another customer has this " + shared
	case c.isApproval() || c.State == state.Unmonitored:
		o.Text = "a former customer has this " + shared
	case c.Past.GetApproved():
		o.Text = "an approval with this " + shared + " was taken back"
	case c.State == state.Rejected:
		o.Text = "a session with this " + shared + " was rejected"
	case c.Outcome == "":
		o.Text = "an unfinished session with this " + shared + " may show another person"
	default:
		o.Text = "a session with this " + shared + " is in review"
	}
	return o
}

package standing

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// reasonDuplicate is the reason that the rules give for a face that is on file as another customer.
const reasonDuplicate = "duplicate.face"

// ReasonSelfieOnFile is the reason of a session whose selfie is the very file that another customer has.
const ReasonSelfieOnFile = "selfie.on_file"

// checkReplay objects to a selfie file that was accepted for another person, even if that face is retired. Whoever sent it may never
// have met them, so it counts as a replay, to which no finding attaches. The same file has the same face, so the search has found them.
func (s *Service) checkReplay(_ context.Context, r *Assessment) error {
	if r.isTest || r.applicant.SelfieDigest == nil {
		return nil
	}

	for _, other := range r.others {
		for _, x := range other.Sessions {
			if !r.hasFaceOf(x) || other.Record.Entry(x.Id) == nil {
				continue
			}
			isSame, err := s.Store.HasFile(x, state.SlotSelfie, r.applicant.SelfieDigest())
			if err != nil {
				return err
			}
			if isSame {
				r.isReplay = true
				r.conflict(Objection{Reason: ReasonSelfieOnFile, Session: x.Id, Text: "the selfie is the same file as another customer's"})
				return nil
			}
		}
	}
	return nil
}

// conflict adds an objection that is no finding, unless people have weighed its first key.
func (r *Assessment) conflict(o Objection) {
	isSettled := len(o.keys) > 0 && r.isWeighed(o.keys[0])
	if !isSettled && r.Basis != nil { // before version 7, only the rules act on a conflict
		r.Objections = append(r.Objections, o)
	}
}

// checkLateDuplicates objects to each customer who has the face of a session in review under another identity, unless the case
// is about a duplicate anyway. The rules cannot have seen a customer who was approved while the case waited.
func (s *Service) checkLateDuplicates(r *Assessment) error {
	x := r.applicant.Session
	if state.IsOnFile(x) || slices.Contains(x.Reasons, reasonDuplicate) {
		return nil
	}

	for _, other := range r.duplicates() {
		d, err := s.differenceFrom(r.applicant, other)
		if err != nil {
			return err
		}
		key := "duplicate/" + other.Subject
		if d != person.SameIdentity && !r.isWeighed(key) { // a contact that has changed since keeps its own objection
			o := Objection{Reason: reasonDuplicate, Session: other.Id, Text: "this face is now on file as another customer"}
			o.keys = []string{key} // so that it voids a vote which was cast before
			if i := slices.IndexFunc(r.Objections, func(was Objection) bool { return was.isOnlyContact() && was.Session == other.Id }); i >= 0 {
				o.contacts = r.Objections[i].contacts
				r.Objections = slices.Delete(r.Objections, i, i+1)
			}
			r.conflict(o)
		}
	}
	return nil
}

// recallFurther reads whom the rules have found for a case beyond its selfie, so that a vote can tell them apart for good. A later
// search cannot, because it has only the selfie.
func (s *Service) recallFurther(r *Assessment) error {
	x := r.applicant.Session
	if !slices.Contains(x.Reasons, reasonDuplicate) || state.IsMonitoring(x) {
		return nil
	}

	u, err1 := s.Store.SubjectKey(x.Tenant, x.Subject)
	result, err2 := state.Read(s.Store.State, func(v *state.View) (*command.Result, error) { return v.Result(x.Tenant, x.Id) })
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	var detail storedDetail
	if records.OpenJSON(u, records.Place("results", "detail", x.Id), result.Detail, &detail) == nil && detail.Likeness != nil { // or they are reviewed again
		r.further = detail.Likeness.Subjects.Further
	}
	return nil
}

// duplicates returns a session of each other person who is on file with the applicant's face, unless people have told them apart.
func (r *Assessment) duplicates() (found []*command.Session) {
	if r.isTest || !state.VerifiesPerson(r.applicant.Session) {
		return nil
	}
	for _, p := range r.others {
		if i := slices.IndexFunc(p.OnFile, r.hasFaceOf); i >= 0 && !r.knowsLookAlike(p.OnFile[i].Subject) {
			found = append(found, p.OnFile[i])
		}
	}
	return found
}

// isKnownHolder reports whether another reference is on file with the applicant's face and identity. The document may have been
// renewed, and the name changed.
func (s *Service) isKnownHolder(r *Assessment) (bool, error) {
	for _, p := range r.others {
		if i := slices.IndexFunc(p.OnFile, r.hasFaceOf); i >= 0 {
			if d, err := s.differenceFrom(r.applicant, p.OnFile[i]); err != nil || d != person.OtherIdentity {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// differenceFrom returns how far the applicant is from the customer who has a session. One whose name cannot be read is another.
func (s *Service) differenceFrom(a *Applicant, x *command.Session) (worst person.Difference, err error) {
	record, err := s.Store.Person(x.Tenant, x.Subject)
	if err != nil && !records.IsUnreadable(err) {
		return worst, err
	}
	current := record.Current()
	if current == nil || len(current.Spellings) == 0 {
		return person.OtherIdentity, nil
	}

	for _, claim := range a.Identities {
		worst = max(worst, person.Differ(claim, current.Spellings))
	}
	return worst, nil
}

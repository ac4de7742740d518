package standing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Reasons of the conflicts with what is on file.
const (
	ReasonOtherIdentity = "subject.changed"
	ReasonOtherFace     = "subject.other_face"
	ReasonOtherHolder   = "document.other_face"
)

// checkFile enforces that one reference has one identity and one face, and one document one face.
func (s *Service) checkFile(ctx context.Context, r *Assessment) error {
	x := r.applicant.Session
	if r.isTest || state.IsReauthentication(x) || state.IsMonitoring(x) { // tests send invented holders under one reference
		return nil
	}
	r.checkRevoked()
	var onFile []*command.Session
	for _, p := range r.own {
		onFile = append(onFile, p.OnFile...)
	}
	// What came after a session's own approval was compared with it then, unless it is another customer's.
	onFile = slices.DeleteFunc(append(onFile, r.applicant.with...), func(o *command.Session) bool {
		return o.Id == x.Id || state.IsOnFile(x) && o.Id > x.Id && !r.wouldJoin(o.Id)
	})
	return errors.Join(s.checkIdentity(r, onFile), s.checkFace(ctx, r, onFile), s.checkPortrait(ctx, r, onFile), s.checkHolder(ctx, r))
}

// wouldJoin reports whether a session is on file for the other customer whom the approval joins to the applicant.
func (r *Assessment) wouldJoin(session string) bool {
	return len(r.own) > 1 && slices.ContainsFunc(r.own[1].OnFile, func(x *command.Session) bool { return x.Id == session })
}

// isSettled reports whether people have weighed the first key of a conflict. What they have weighed for the applicant does not count
// against another customer's session, because a separation has since overruled it.
func (r *Assessment) isSettled(o Objection) bool {
	switch {
	case len(o.keys) == 0:
		return false
	case r.wouldJoin(o.Session):
		return r.own[1].weighed[o.keys[0]]
	}
	return r.isWeighed(o.keys[0])
}

// conflict adds an objection, unless it is settled. It reports whether it did.
func (r *Assessment) conflict(o Objection) bool {
	if r.isSettled(o) {
		return false
	}
	if r.Basis != nil { // before version 7, only the rules act on a conflict
		r.Objections = append(r.Objections, o)
	}
	return true
}

// identityKeys returns the keys that say that people have replaced the identity of a session. Having changed a part of it does
// not allow changing the rest.
func identityKeys(session string, d person.Difference) []string {
	if d == person.OtherIdentity {
		return []string{"replaced/" + session, "changed/" + session}
	}
	return []string{"changed/" + session}
}

func (s *Service) checkIdentity(r *Assessment, onFile []*command.Session) error {
	retaken, err := s.differenceBeforeRetake(r.applicant, r.applicant.Session)
	if err != nil {
		return err
	}
	if r.applicant.replaces || retaken == person.OtherIdentity {
		r.conflict(Objection{Reason: ReasonOtherIdentity, Text: "the new identity replaces both the name and the date of birth", Second: true})
	}
	if r.Basis == nil {
		onFile = legacyIdentities(onFile)
	}
	differences, closest := make([]person.Difference, len(onFile)), person.OtherIdentity
	for i, x := range onFile {
		d, isNamed, err := s.difference(r.applicant, x)
		if err != nil {
			return err
		}
		if isNamed {
			differences[i], closest, r.KnownIdentity = d, min(closest, d), &measurement.KnownIdentity{}
		}
	}
	for i, x := range onFile {
		d := differences[i]
		o := Objection{Reason: ReasonOtherIdentity, Text: "this reference is on file with another name or date of birth", Session: x.Id,
			keys: identityKeys(x.Id, d)}
		if d == person.OtherIdentity {
			o.Text, o.Second = "this reference is on file with a wholly different identity", true
		}
		// People have replaced an identity with another that is on file, and not with whichever comes next.
		if d == closest && !state.IsOnFile(r.applicant.Session) && r.isSettled(o) {
			o.keys = nil
		}
		if d != person.SameIdentity && r.conflict(o) {
			r.KnownIdentity.Session = cmp.Or(r.KnownIdentity.Session, x.Id)
		}
	}
	return nil
}

// difference returns how far the applicant's identity is from that of a session on file, and whether that has one.
func (s *Service) difference(a *Applicant, x *command.Session) (worst person.Difference, isNamed bool, err error) {
	h, err := s.comparedHistory(x)
	if errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, keys.ErrErased) {
		return worst, false, nil
	}
	if err != nil {
		return worst, false, err
	}
	forms := measurement.IdentityOf(h.Document)
	for _, e := range h.Entered {
		if !e.Unapproved {
			forms = append(forms, e.Forms()...)
		}
	}
	if state.IsMonitoring(x) && len(h.Queries) > 0 {
		forms = measurement.IdentitiesOf(h.Queries[0])
	}
	for _, own := range a.Identities {
		d := person.Differ(own, forms)
		if worst = max(worst, d); d == person.SameIdentity && !state.IsMonitoring(x) {
			continue
		}
		// A change must not add up to another person with an earlier one: typed, retaken or from a file. Related parties have no date of birth.
		for _, q := range h.Queries {
			if len(q.Births) > 0 && person.Differ(own, measurement.IdentitiesOf(q)) == person.OtherIdentity {
				worst = person.OtherIdentity
			}
		}
	}
	retaken, err := s.differenceBeforeRetake(a, x)
	return max(worst, retaken), len(forms) > 0, err
}

// withPictures returns the sessions on file that show the customer. An imported face comes after every verified one.
func withPictures(onFile []*command.Session) []*command.Session {
	all := slices.DeleteFunc(slices.Clone(onFile), state.IsMonitoring)
	for _, x := range onFile {
		if state.IsMonitoring(x) && state.GivesFace(x) {
			all = append(all, x)
		}
	}
	return all
}

// checkFace compares the selfie with the best face on file that is still kept.
func (s *Service) checkFace(ctx context.Context, r *Assessment, onFile []*command.Session) error {
	a := r.applicant
	if a.Face == nil || !state.VerifiesPerson(a.Session) {
		return nil
	}
	for _, x := range withPictures(onFile) {
		if !state.GivesFace(x) {
			continue
		}
		k, err := s.compareOnFile(ctx, a, x)
		if err != nil {
			return err
		}
		if k == nil {
			r.KnownFace = cmp.Or(r.KnownFace, &measurement.KnownFace{Session: x.Id})
			continue
		}
		if r.KnownFace = k; k.Unreadable || !k.Comparison.Match {
			r.conflict(Objection{Reason: ReasonOtherFace, Text: "the selfie does not match the customer's face on file", Session: x.Id, Second: true,
				keys: []string{faceKey(a.Session, x.Id)}})
		}
		break
	}
	return nil
}

// checkPortrait is checkFace where one of the two sessions is a document check. A portrait may be ten years old, so only a clear
// mismatch counts.
func (s *Service) checkPortrait(ctx context.Context, r *Assessment, onFile []*command.Session) error {
	onFile = withPictures(onFile)
	if len(onFile) == 0 || r.Basis == nil || r.KnownFace != nil && r.KnownFace.Comparison != nil {
		return nil
	}
	a, err := s.withPortrait(ctx, r.applicant)
	if err != nil {
		return err
	}
	for _, x := range onFile[:min(len(onFile), maxHolders)] {
		k, err := s.compareOnFile(ctx, a, x)
		if err != nil {
			return err
		}
		if k == nil {
			continue
		}
		r.otherPortrait = !k.Unreadable && !k.Comparison.Match && !k.Comparison.Review
		if k.Unreadable || r.otherPortrait {
			r.conflict(Objection{Reason: ReasonOtherFace, Text: "this reference is on file with another face", Session: x.Id, Second: true,
				keys: []string{faceKey(a.Session, x.Id)}})
		}
		break
	}
	return nil
}

// withPortrait returns the applicant of a document check in review with its portrait, and any other as it is.
func (s *Service) withPortrait(ctx context.Context, a *Applicant) (*Applicant, error) {
	if a.Face != nil || a.Session.Kind != state.KindDocument || a.Session.State != state.InReview {
		return a, nil
	}
	portrait, err := s.portraitOf(ctx, a.Session)
	return &Applicant{Session: a.Session, Face: portrait}, err
}

// faceKey returns the key which says that two people have approved the selfie of x although it is not that of another session.
// It holds for no other selfie.
func faceKey(x *command.Session, other string) string {
	return fmt.Sprintf("face/%s/%d/%s", x.Id, x.Attempt, other)
}

// compareOnFile is compare for a session on file. A picture that cannot be read now is no error, because a reviewer can wait for
// it, and the customer should not.
func (s *Service) compareOnFile(ctx context.Context, a *Applicant, x *command.Session) (*measurement.KnownFace, error) {
	k, err := s.compare(ctx, a, x, true)
	if err == nil || ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || errors.Is(err, keys.ErrLocked) {
		return k, cmp.Or(ctx.Err(), err)
	}
	s.Store.Log.Warn("the face on file cannot be compared", "session", a.Session.Id, "on_file", x.Id, "error", err)
	set, err := s.Models.Current()
	if err != nil {
		return nil, err
	}
	return &measurement.KnownFace{Session: x.Id, Threshold: set.Active.Calibration().Match.Match, Unreadable: true}, nil
}

// maxHolders limits the sessions with one document whose faces are compared. Each was compared with those before it.
const maxHolders = 3

// checkHolder compares the applicant with those who were approved with the same document.
func (s *Service) checkHolder(ctx context.Context, r *Assessment) error {
	a := r.applicant
	var holders []*command.Session
	for _, p := range slices.Concat(r.own, r.others) {
		at := slices.IndexFunc(p.OnFile, func(x *command.Session) bool {
			return x.Id != a.Session.Id && slices.ContainsFunc(a.Documents, func(d []byte) bool { return holds(x, d) })
		})
		if at >= 0 && (r.KnownFace == nil || r.KnownFace.Session != p.OnFile[at].Id) { // checkFace has seen to that one
			holders = append(holders, p.OnFile[at])
		}
	}
	if len(holders) == 0 {
		return nil
	}
	a, err := s.withPortrait(ctx, a)
	if err != nil {
		return err
	}
	for _, x := range records.ByTrust(holders)[:min(len(holders), maxHolders)] {
		k, err := s.compareOnFile(ctx, a, x)
		if err != nil {
			return err
		}
		differs := k == nil && a.Face == nil && a.Session.Marks.GetOtherHolder() // its picture is gone
		if !differs && (k == nil || !k.Unreadable && k.Comparison.Match) {
			continue
		}
		o := Objection{Reason: ReasonOtherHolder, Text: "this document is on file with another face", Session: x.Id, Second: true,
			keys: []string{"holder/" + x.Id}}
		if !state.VerifiesPerson(a.Session) { // nothing else would stop a third face
			o.keys = []string{faceKey(a.Session, x.Id)}
		}
		r.conflict(o)
	}
	return nil
}

// holds reports whether a session on file stands for the holder of a document. A reopened document check that has
// got another document does not, because that has replaced the approved portrait.
func holds(x *command.Session, document []byte) bool {
	if all := x.Marks.GetDocuments(); len(all) > 1 && x.State != state.Approved && x.Kind == state.KindDocument {
		return false
	}
	return state.HasDocument(x, document) && (!state.IsMonitoring(x) || state.GivesFace(x))
}

// reasonDuplicate is the reason that the rules give for a face that is on file as another customer.
const reasonDuplicate = "duplicate.face"

// checkLateDuplicates objects to each customer who has the face of a session in review under another identity, unless the case
// is about a duplicate anyway. The rules cannot have seen a customer who was approved while the case waited.
func (s *Service) checkLateDuplicates(r *Assessment) error {
	x := r.applicant.Session
	if state.IsOnFile(x) || slices.Contains(x.Reasons, reasonDuplicate) {
		return nil
	}
	for _, other := range r.duplicates() {
		d, isNamed, err := s.difference(r.applicant, other)
		if err != nil && !records.IsUnreadable(err) {
			return err
		}
		if !isNamed || d != person.SameIdentity {
			r.conflict(Objection{Reason: reasonDuplicate, Session: other.Id, Text: "this face is now on file as another customer"})
		}
	}
	return nil
}

// duplicates returns a session of each other person who is on file with the applicant's face, unless people have told them apart.
func (r *Assessment) duplicates() (found []*command.Session) {
	if r.isTest || !state.VerifiesPerson(r.applicant.Session) {
		return nil
	}
	for _, p := range r.others {
		if i := slices.IndexFunc(p.OnFile, r.hasFaceOf); i >= 0 && !r.isWeighed(state.LookAlikeKey(p.OnFile[i].Subject)) {
			found = append(found, p.OnFile[i])
		}
	}
	return found
}

package standing

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file compares a session with its person's record. Package person says what differs, and who may accept that.

// Reasons of the changes to a record that the rules may not accept.
const (
	ReasonOtherIdentity    = "subject.changed"
	ReasonOtherFace        = "subject.other_face"
	ReasonContested        = state.ReasonContested
	ReasonNotCompared      = "subject.not_compared"
	ReasonOtherHolder      = "document.other_face"
	ReasonImportedDocument = "document.on_file"
	ReasonOtherWalletFace  = "wallet.other_face"
	ReasonUnknownWallet    = "wallet.not_on_file"
)

// objectionTo returns the objection that a change to a record gives.
func objectionTo(c person.Change) Objection {
	o := Objection{Session: c.Against, change: c.Kind}
	switch c.Kind {
	case person.NameOrBirth:
		o.Reason, o.Text = ReasonOtherIdentity, "this reference is on file with another name or date of birth"
	case person.WholeIdentity:
		o.Reason, o.Text = ReasonOtherIdentity, "this reference is on file with a wholly different identity"
	case person.RevokedIdentity:
		o.Reason, o.Text = state.ReasonSharedFinding, "the approval that gave this customer their name was revoked"
	case person.OtherFace:
		o.Reason, o.Text = ReasonOtherFace, "this reference is on file with another face"
	case person.ContestedFace:
		o.Reason, o.Text = ReasonContested, "the applications under this reference show different people, so decide which of them is the customer"
	case person.UnprovenFace:
		o.Reason, o.Text = ReasonNotCompared, "the customer has no face on file, and the document does not prove their identity"
	case person.FirstBirth:
		o.Reason, o.Text = ReasonNotCompared, "the customer has neither a face nor a full date of birth on file, so this may be a namesake"
	case person.HeldDocument:
		o.Reason, o.Text = ReasonImportedDocument, "another customer is on file with this document"
	case person.ExpiredFace:
		o.Reason, o.Text = ReasonNotCompared, "the customer's face is not kept any more, so nothing shows that this is the same person"
	case person.RetiredFace:
		o.Reason, o.Text = state.ReasonSharedFinding, "this customer's face is retired, so compare the applicant with the earlier session"
	case person.OtherHolder:
		o.Reason, o.Text = ReasonOtherHolder, "this document is on file with another face"
	case person.ImportedHolder:
		o.Reason, o.Text = ReasonImportedDocument, "an imported customer has this document's number, and another face"
	case person.ImportedDocument:
		o.Reason, o.Text = ReasonImportedDocument, "an imported customer has this document's number"
	case person.UnknownWallet:
		o.Reason = ReasonUnknownWallet
		o.Text = "this customer is not on file with the wallet's personal identifier, and no signed portrait shows that it is theirs"
	case person.OtherWalletFace:
		o.Reason, o.Text = ReasonOtherWalletFace, "somebody with another face has presented this customer's wallet, and nothing proved that face"
	case person.SharedWallet:
		o.Reason, o.Text = ReasonImportedDocument, "another customer is on file with the wallet's personal identifier"
	}
	return o
}

// proposed is what the approval of a session would do to its person's record.
type proposed struct {
	entry *person.Entry
	facts person.Facts // as the session has them
	// own holds the changes to the applicant's record, and joined those to the record of a customer whom the approval joins to them.
	own, joined person.Changes
	replaced    []string // the sessions with a face on file that it would retire
	holders     []string // the sessions of other people from whom it would take a document
	matching    []string // the subjects whose faces it leaves on file, because they match
	strangers   []string // the applications under its reference that its face, the first on file, shows to be another person's
	restsOnLink bool
}

func (p *proposed) changes() person.Changes { return slices.Concat(p.own, p.joined) }

// findChanges finds what a session would change in its person's record.
func (s *Service) findChanges(ctx context.Context, r *Assessment) (err error) {
	a, x := r.applicant, r.applicant.Session
	if state.IsReauthentication(x) || state.IsMonitoring(x) {
		return nil
	}
	p := a.proposal()
	if r.isTest { // tests send invented holders under one reference
		r.proposed = &proposed{entry: &p.Entry, facts: p.Facts}
		return nil
	}

	record, err := s.recordOf(r)
	if err != nil {
		return err
	}
	isJoining := len(r.own) > 1
	if record.Has(&p.Entry) && !isJoining {
		return nil
	}

	if len(record) > 0 || len(r.others) > 0 || isJoining { // otherwise there is no face to compare it with
		if a, err = s.withPortrait(ctx, a); err != nil {
			return err
		}
	}
	if p.Holders, err = s.findHolders(ctx, r, a, record); err != nil {
		return err
	}
	if p.Rival, err = s.findRival(ctx, r, a, record); err != nil {
		return err
	}
	if x.State == state.Submitted && state.IsOnFile(x) { // a reviewer has asked for these pictures, and each vote compares them
		record = nil
	}

	out := &proposed{facts: p.Facts}
	if out.own, err = s.compareWithRecord(ctx, r, a, record, p); err != nil {
		return err
	}
	if out.own.ReplacesFace() { // the record's documents came with the face that goes
		if p.Holders, err = s.findHolders(ctx, r, a, nil); err != nil {
			return err
		}
		out.own = person.Compare(record, p)
	}
	if faces := record.Faces(); len(faces) > 0 && faces[0].Face == person.Portrait && p.Similarity == person.Same {
		out.matching = r.own[0].Subjects // a portrait that matches is no earlier holder, even if it cannot stand in for a lost selfie
	} else {
		out.noteReplaced(record, out.own)
	}
	out.holders = r.sessionsOfHolders(out.own.EarlierHolders())
	if out.strangers, err = s.findStrangers(ctx, r, a, record); err != nil {
		return err
	}
	out.restsOnLink = person.RestsOnLink(record, p, out.own)
	out.entry = person.Accept(record, p, out.own)

	if isJoining {
		if err := s.checkJoinedRecord(ctx, r, a, out, len(record) == 0); err != nil {
			return err
		}
	}
	r.proposed = out
	return nil
}

// recordOf opens the applicant's record, once for each reading of their standing. The caller must not change it.
func (s *Service) recordOf(r *Assessment) (_ person.Record, err error) {
	p, x := r.own[0], r.applicant.Session
	if p.opened == nil {
		if p.opened, err = s.Store.OpenRecord(x.Tenant, p.Record.Entries); err != nil {
			return nil, err
		}
	}
	record := p.opened
	if x.Outcome == "" { // a trial of another model pack repeats the rules' decision
		record = record.Without(x.Id)
	}
	return record, nil
}

// checkJoinedRecord compares the applicant with the customer whom the approval would join to them. isNew means that they have no
// record of their own.
func (s *Service) checkJoinedRecord(ctx context.Context, r *Assessment, a *Applicant, out *proposed, isNew bool) error {
	record, err := s.Store.OpenRecord(a.Session.Tenant, r.own[1].Record.Entries)
	if err != nil {
		return err
	}

	p := r.applicant.proposal()
	if out.joined, err = s.compareWithRecord(ctx, r, a, record, p); err != nil {
		return err
	}
	out.noteReplaced(record, out.joined)
	switch {
	case out.own.ReplacesFace() == out.joined.ReplacesFace():
	case out.own.ReplacesFace():
		out.matching = slices.Concat(out.matching, r.own[1].Subjects)
	default:
		out.matching = r.own[0].Subjects
	}
	if isNew {
		out.entry = person.Accept(record, p, out.joined)
	}
	out.entry.Names = out.entry.Names || out.joined.ChangesIdentity()
	return nil
}

func (p *proposed) noteReplaced(record person.Record, changes person.Changes) {
	if faces := record.Faces(); changes.ReplacesFace() && len(faces) > 0 {
		p.replaced = append(p.replaced, faces[0].Session)
	}
}

// compareWithRecord returns the changes of a proposal, and tells the rules how the applicant compares with the record.
func (s *Service) compareWithRecord(ctx context.Context, r *Assessment, a *Applicant, record person.Record, p *person.Proposal) (person.Changes, error) {
	known, err := s.compareFace(ctx, a, record, p)
	if err != nil {
		return nil, err
	}
	changes := person.Compare(record, p)

	if current := record.Current(); current != nil && len(current.Spellings) > 0 {
		r.KnownIdentity = cmp.Or(r.KnownIdentity, &measurement.KnownIdentity{})
	}
	for _, c := range changes {
		if r.KnownIdentity != nil && (c.Kind == person.NameOrBirth || c.Kind == person.WholeIdentity) {
			r.KnownIdentity.Session = c.Against
		}
	}

	bySelfies := known != nil && p.Face == person.Selfie && p.ComparedWith.Face != person.Portrait
	switch {
	case bySelfies && (r.KnownFace == nil || p.Similarity != person.Same):
		r.KnownFace = known
	case !bySelfies && p.Face == person.Selfie && len(record) > 0:
		r.KnownFace = cmp.Or(r.KnownFace, &measurement.KnownFace{Session: append(record.Faces(), record[len(record)-1])[0].Session})
	}
	if !bySelfies && p.Similarity == person.Different {
		r.otherPortrait = true
	}
	return changes, nil
}

// checkChanges objects to each change that the rules may not accept.
func (s *Service) checkChanges(_ context.Context, r *Assessment) error {
	if r.proposed == nil || r.Basis == nil { // before version 7, only the rules act on a change
		return nil
	}
	for _, c := range r.proposed.changes() {
		if c.Kind.Approvers() != person.Rules {
			r.addChange(c)
		}
	}
	return nil
}

// addChange adds the objection to a change. One that an imported photograph gives comes first, because nobody here has checked that.
func (r *Assessment) addChange(c person.Change) {
	o := objectionTo(c)
	if c.Kind != person.OtherFace || !r.isImported(c.Against) {
		r.Objections = append(r.Objections, o)
		return
	}
	o.OfPhotograph = true
	o.Text = "the face differs from the photograph in the bank's archive, so first check whether that photograph is wrong, or the applicant is an impostor"
	r.Objections = slices.Insert(r.Objections, 0, o)
}

// sealChange returns a proposed change in the form of a command.
func (s *Service) sealChange(tenant string, p *proposed) (*command.PersonChange, error) {
	u, err := s.Store.SubjectKey(tenant, p.entry.Subject)
	if err != nil {
		return nil, err
	}
	sealed, err := records.SealJSON(u, records.FactsPlace(p.entry.Session), p.entry.Facts)
	if err != nil {
		return nil, err
	}

	return &command.PersonChange{
		Entry: &command.PersonEntry{
			Session:     p.entry.Session,
			Sealed:      sealed,
			Documents:   p.entry.Documents,
			Names:       p.entry.Names,
			RestsOnLink: p.restsOnLink,
			Face:        string(p.entry.Face),
		},
		ReplacesFace:     p.changes().ReplacesFace(),
		EarlierHolders:   p.holders,
		MatchingSubjects: p.matching,
		Strangers:        p.strangers,
	}, nil
}

// sumChanges returns the keyed hash that binds a vote to what it accepts. A link is the voter's own answer, and so no part of it.
func (s *Service) sumChanges(tenant string, p *proposed) ([]byte, error) {
	accepted := []any{"changes"}
	if p != nil {
		accepted = append(accepted, p.entry.Session, p.facts, p.own)
	}
	encoded, err := json.Marshal(accepted)
	if err != nil {
		return nil, err
	}

	t, err := s.Store.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	return t.BlindIndex("document", encoded)
}

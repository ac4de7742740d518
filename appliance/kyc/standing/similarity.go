package standing

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// This file compares faces: with those of a record, with the other holders of a document, and with those of findings.

// maxCompared limits the faces of one record, and the holders of one document, that are tried. Each was compared with those before it.
const maxCompared = 3

// compareFace sets how the applicant compares with the first of a record's faces that is still kept. It returns that comparison, or nil.
func (s *Service) compareFace(ctx context.Context, a *Applicant, record person.Record, p *person.Proposal) (*measurement.KnownFace, error) {
	known := record.Faces()
	if len(known) == 0 {
		return nil, s.compareWithUnproven(ctx, a, record, p)
	}
	for _, e := range known[:min(len(known), maxCompared)] {
		k, err := s.compareWithEntry(ctx, a, e)
		if err != nil {
			return nil, err
		}
		if k != nil {
			p.Similarity, p.ComparedWith = similarityOf(k), e
			return k, nil
		}
	}
	if x := a.Session; x.State == state.InReview && state.IsStranger(x) { // a picture is gone, but the rules have seen both
		p.Similarity, p.ComparedWith = person.Different, known[0]
	}
	return nil, nil
}

// showsStranger reports whether the portrait of the applicant's document clearly differs from the face on file. It says nothing
// if the session has had another document, which may be the customer's.
func (s *Service) showsStranger(ctx context.Context, r *Assessment) (bool, error) {
	if r.applicant.Portrait == nil || len(r.applicant.SetAside) > 0 || r.isTest {
		return false, nil
	}
	record, err := s.recordOf(r)
	if err != nil {
		return false, err
	}

	var p person.Proposal
	_, err = s.compareFace(ctx, &Applicant{Session: r.applicant.Session, Face: r.applicant.Portrait}, record, &p)
	return p.Similarity == person.Different, err
}

// differsFromPortrait reports whether the selfie of a session clearly differs from the portrait of a document check that has no face yet.
func (s *Service) differsFromPortrait(ctx context.Context, a *Applicant, x *command.Session) (bool, error) {
	if a.Face != nil || a.Session.Kind != state.KindDocument {
		return false, nil
	}
	portrait, err := s.portraitOf(ctx, a.Session)
	if err != nil {
		return false, err
	}
	k, err := s.compare(ctx, &Applicant{Session: a.Session, Face: portrait}, x, fromTemplate)
	return similarityOf(k) == person.Different, err
}

// compareWithUnproven compares the applicant with the last selfie that came with a wallet. That proves nobody, but two faces cannot
// both be the customer's.
func (s *Service) compareWithUnproven(ctx context.Context, a *Applicant, record person.Record, p *person.Proposal) error {
	e := record.Newest(func(e *person.Entry) bool { return e.HasUnprovenSelfie && e.IsLive() })
	if e == nil {
		return nil
	}
	asSelfie := *e
	asSelfie.Face = person.Selfie
	k, err := s.compareWithEntry(ctx, a, &asSelfie)
	if found := similarityOf(k); found == person.Different || (p.Face == person.Selfie && k != nil && found != person.Same) {
		p.Contradicts = e
	}
	return err
}

func similarityOf(k *measurement.KnownFace) person.Similarity {
	switch {
	case k == nil:
		return person.NotCompared
	case k.Unreadable:
		return person.Unreadable
	case k.Comparison.Match:
		return person.Same
	case k.Comparison.Review:
		return person.Doubtful
	}
	return person.Different
}

// findRival returns the oldest application in review under the applicant's reference that clearly shows another person, or "". For
// the rules, one that is contested counts too, so that applying again gains nothing. Once the record has had a face, the comparison
// with that protects the reference.
func (s *Service) findRival(ctx context.Context, r *Assessment, a *Applicant, record person.Record) (string, error) {
	if record.HadFace() {
		return "", nil
	}

	for _, x := range slices.Backward(r.own[0].Sessions) {
		isWaiting := x.State == state.InReview || state.AwaitsRetake(x)
		if !isWaiting || x.Id == a.Session.Id || state.IsMonitoring(x) || state.IsReauthentication(x) {
			continue
		}
		if a.Session.State == state.Submitted && slices.Contains(x.Reasons, ReasonContested) {
			return x.Id, nil
		}
		k, err := s.compareIfReadable(ctx, a, x, fromTemplate|fromPictures)
		if err != nil {
			return "", err
		}
		if found := similarityOf(k); found == person.Different || found == person.Unreadable {
			return x.Id, nil
		}
	}
	return "", nil
}

// findStrangers returns the applications under the reference of a case that clearly show another person, if no face is on file with
// which the rules could have compared them. The rules approve nobody beside such an application.
func (s *Service) findStrangers(ctx context.Context, r *Assessment, a *Applicant, record person.Record) (strangers []string, _ error) {
	if len(record.Faces()) > 0 || a.Session.State != state.InReview || r.applicant.isUnbound() {
		return nil, nil
	}

	for _, x := range r.own[0].Sessions {
		isDecided := x.Marks != nil && !state.IsMonitoring(x) && !state.IsReauthentication(x)
		if !isDecided || x.Id == a.Session.Id || state.IsOnFile(x) || state.IsStranger(x) || len(strangers) == state.MaxHeld {
			continue
		}
		k, err := s.compareIfReadable(ctx, a, x, fromTemplate|fromPictures)
		if err != nil {
			return nil, err
		}
		if similarityOf(k) == person.Different {
			strangers = append(strangers, x.Id)
		}
	}
	return strangers, nil
}

// findHolders compares the applicant with the other people who are on file with a document that is new to the applicant's record.
func (s *Service) findHolders(ctx context.Context, r *Assessment, a *Applicant, own person.Record) (holders []person.Holder, err error) {
	isOwn := func(index []byte) bool {
		return slices.ContainsFunc(own, func(e *person.Entry) bool { return e.Holds(index) && !e.Replaced && !r.hasLostDocument(e) })
	}
	documents := slices.DeleteFunc(slices.Clone(a.Documents), isOwn)
	numbers := slices.DeleteFunc(slices.Clone(a.numbers), isOwn)
	if len(documents) < len(a.Documents) {
		numbers = nil
	}

	isInFile := func(e *command.PersonEntry) bool {
		return e.FromFile && (holdsWithFace(e, documents) || shareAny(e.Numbers, numbers))
	}
	var held []*command.PersonEntry
	isImported := map[string]bool{} // by the session of a held entry
	for _, other := range r.others {
		if e := holdingEntry(other.Record, documents, numbers); e != nil {
			held = append(held, e)
			isImported[e.Session] = slices.ContainsFunc(other.Record.Entries, isInFile)
		}
	}
	slices.SortStableFunc(held, func(a, b *command.PersonEntry) int { return cmp.Compare(holderRank(a), holderRank(b)) })
	held = held[:min(len(held), maxCompared)]

	for _, stored := range held {
		opened, err := s.Store.OpenRecord(a.Session.Tenant, []*command.PersonEntry{stored})
		if err != nil && !records.IsUnreadable(err) {
			return nil, err
		}
		if len(opened) == 0 { // its damage must not stop another customer, nor hide that it has the document
			opened = person.Record{{Session: stored.Session, FromFile: stored.FromFile, Face: person.Face(stored.Face)}}
		}

		holder := person.Holder{Entry: opened[0], IsImported: isImported[stored.Session], ByNumber: !holdsWithFace(stored, documents)}
		if holder.Similarity, err = s.compareWithHolder(ctx, a, holder); err != nil {
			return nil, err
		}
		holders = append(holders, holder)
	}
	return holders, nil
}

// hasLostDocument reports whether two people have given the document of an imported entry to somebody who still holds it. Approving
// the import's case restores its face, but compares no document, so only a verification takes that back.
func (r *Assessment) hasLostDocument(e *person.Entry) bool {
	return e.FromFile && slices.ContainsFunc(r.others, func(other *Standing) bool { return other.Record.HasDisplaced(e.Session) })
}

// sessionsOfHolders adds to the sessions that were compared the others in which the same people have the applicant's document.
func (r *Assessment) sessionsOfHolders(compared []string) []string {
	all := slices.Clone(compared)
	for _, other := range r.others {
		if !slices.ContainsFunc(compared, func(id string) bool { return other.Record.Entry(id) != nil }) {
			continue
		}
		for _, e := range other.Record.Entries {
			if state.IsLive(e) && holdsWithFace(e, r.applicant.Documents) && !slices.Contains(all, e.Session) {
				all = append(all, e.Session)
			}
		}
	}
	return all[:min(len(all), state.MaxHeld)]
}

// holdingEntry returns a record's newest entry that has one of some documents, or else one of their numbers. A file that has only
// the number must not hide the face that the document came with.
func holdingEntry(record *state.Record, documents, numbers [][]byte) (byNumber *command.PersonEntry) {
	for _, e := range slices.Backward(record.Entries) {
		switch {
		case !state.IsLive(e):
		case holdsWithFace(e, documents):
			return e
		case byNumber == nil && shareAny(e.Numbers, numbers):
			byNumber = e
		}
	}
	return byNumber
}

// holdsWithFace reports whether an entry has one of some documents. A file counts only while its pictures do.
func holdsWithFace(e *command.PersonEntry, documents [][]byte) bool {
	return shareAny(e.Documents, documents) && (!e.FromFile || state.HasFace(e))
}

func shareAny(one, other [][]byte) bool {
	return slices.ContainsFunc(one, func(a []byte) bool {
		return slices.ContainsFunc(other, func(b []byte) bool { return bytes.Equal(a, b) })
	})
}

// holderRank puts the holders with the best faces first.
func holderRank(e *command.PersonEntry) int {
	return slices.Index([]string{state.FaceSelfie, state.FaceImported, state.FacePortrait, ""}, e.Face)
}

func (s *Service) compareWithHolder(ctx context.Context, a *Applicant, h person.Holder) (person.Similarity, error) {
	switch {
	case h.FromFile && !h.HasFace():
		return person.NotCompared, nil
	case a.Face == nil && a.Session.Marks.GetOtherHolder(): // the applicant's picture is gone, but the rules have seen it
		return person.Different, nil
	}
	k, err := s.compareWithEntry(ctx, a, h.Entry)
	return similarityOf(k), err
}

// compareWithEntry compares the applicant with the face that was accepted in an entry. It returns nil if either is not kept.
func (s *Service) compareWithEntry(ctx context.Context, a *Applicant, e *person.Entry) (*measurement.KnownFace, error) {
	if a.Face == nil {
		return nil, nil
	}
	x, from, err := s.asAccepted(a.Session.Tenant, e)
	if err != nil {
		return nil, err
	}
	return s.compareIfReadable(ctx, a, x, from)
}

// compareIfReadable is compare, but a picture that cannot be read now is no error, because a reviewer can wait for it, and the
// customer should not.
func (s *Service) compareIfReadable(ctx context.Context, a *Applicant, x *command.Session, from faceSource) (*measurement.KnownFace, error) {
	k, err := s.compare(ctx, a, x, from)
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

// asAccepted returns the session of an entry with only the pictures that were accepted, and where its face is. The template is the
// newest selfie's, and so does not count after a retake.
func (s *Service) asAccepted(tenant string, e *person.Entry) (*command.Session, faceSource, error) {
	x, err := s.Store.Session(tenant, e.Session)
	if err != nil || e.FromFile {
		return x, fromTemplate | fromPictures, err
	}
	c, err := s.caseOf(x)
	if err != nil {
		return nil, 0, err
	}

	from := fromPictures
	if selfie := state.EvidenceIn(x, state.SlotSelfie); e.Face == person.Selfie && (selfie == nil || slices.Contains(e.Pictures, selfie.Id)) {
		from |= fromTemplate
	}

	x.Evidence = slices.DeleteFunc(slices.Concat(x.Evidence, c.GetEarlier()), func(one *command.Evidence) bool {
		return !slices.Contains(e.Pictures, one.Id)
	})
	for _, accepted := range x.Evidence {
		accepted.Refused = "" // by a request for a new picture
	}
	return x, from, nil
}

// faceSource says what of a session its face may be taken from, as bits.
type faceSource int

const (
	fromTemplate faceSource = 1 << iota
	fromPictures            // the selfie, or else the portrait
)

// comparedFace names a comparison that an applicant remembers.
type comparedFace struct {
	session string
	from    faceSource
}

// compare compares the applicant's face with that of another session. It returns nil if either is missing.
func (s *Service) compare(ctx context.Context, a *Applicant, x *command.Session, from faceSource) (*measurement.KnownFace, error) {
	if k := a.compared[comparedFace{x.Id, from}]; a.Face == nil || k != nil {
		return k, nil
	}
	own, known, err := s.loadPair(ctx, a, x, from)
	if known == nil || err != nil {
		return nil, err
	}
	defer clear(known.Vector)

	c, err1 := known.Pack.Faces.Compare(known.Template, own)
	rules, err2 := s.Policies.For(x.Tenant, known.Pack.Calibration())
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	if threshold, isSet := rules.Thresholds[ruleset.Match]; isSet && c.Similarity >= threshold {
		c.Match = true
	}

	k := &measurement.KnownFace{Session: x.Id, Comparison: &c, Threshold: c.Threshold, Source: known.Source}
	if from&fromPictures != 0 && !state.IsMonitoring(x) { // an import may replace its pictures at any time
		if a.compared == nil {
			a.compared = map[comparedFace]*measurement.KnownFace{}
		}
		a.compared[comparedFace{x.Id, from}] = k
	}
	return k, nil
}

// loadPair returns the applicant's template and the face of a session by the same pack. During a migration, the remaining pack
// serves for a face that the deciding one lacks.
func (s *Service) loadPair(ctx context.Context, a *Applicant, x *command.Session, from faceSource) (own face.Template, known *faces.OnFile, err error) {
	set, err := s.Models.Current()
	if err != nil {
		return own, nil, err
	}
	own = a.Face.Template
	by, other := set.Active, set.Other
	if other != nil && own.Model != by.Model() {
		by, other = other, by
	}

	if from&fromTemplate != 0 {
		known, err = faces.StoredTemplate(s.Store, x, by)
	}
	if known == nil && err == nil && from&fromPictures != 0 {
		known, err = s.loadFace(ctx, x, by)
	}
	if known != nil || err != nil || from&fromTemplate == 0 || a.Face.Second == nil {
		return own, known, err
	}

	if known, err = faces.StoredTemplate(s.Store, x, other); known != nil {
		own = a.Face.Second()
	}
	return own, known, err
}

package standing

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"slices"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Applicant is what a session shows of whoever came.
type Applicant struct {
	Session *command.Session
	SameAs  string // a subject that the approval would link it to, or empty
	// Face is the selfie or, in a document check, the portrait. It may be nil.
	Face *faces.Probe
	// Portrait is that of the document, while the rules decide. It may be nil.
	Portrait *faces.Probe
	// Found is the result of a search for the selfie, or nil.
	Found     *measurement.SearchResult
	Documents [][]byte // as DocumentIndex returns them
	// Identities holds what was read and what was typed. Each must agree with those on file.
	Identities [][]person.Identity
	// SetAside holds the documents that the customer has replaced.
	SetAside []records.SetAside
	// Unfinished holds what the rules have just read in the undecided sessions under the same reference, by session. It is not stored,
	// because it may be another customer's.
	Unfinished map[string][]*document.Document
	// SelfieDigest returns the SHA-256 of the selfie's file. It may be nil.
	SelfieDigest func() []byte
	// HasSignedFace means that the selfie matches the portrait in a wallet's credential.
	HasSignedFace bool

	facts     person.Facts
	read      []person.Identity // from the document
	presented [][]byte          // the one of Documents that an approval would accept
	numbers   [][]byte          // its indexes among the numbers of imported customers
	similar   similarNumbers
	typed     int // how often typing has changed the identity
	// compared holds the comparisons with faces on file, so that a repeated assessment decodes no picture.
	compared map[comparedFace]*measurement.KnownFace
	// standing is that of the session's subject when the sum of their revisions was standingSum.
	standing    *Standing
	standingSum []byte
}

// standingOf returns a person's standing. It reads the applicant's own again only if that has changed, so that the assessment in
// the tenant's turn does not decode all their sessions a second time.
func (a *Applicant) standingOf(v *state.View, subject string) (*Standing, error) {
	tenant := a.Session.Tenant
	if subject != a.Session.Subject {
		return Of(v, tenant, subject)
	}

	if sum := v.Basis(tenant, []string{subject}, nil).Sum; !bytes.Equal(sum, a.standingSum) {
		p, err := Of(v, tenant, subject)
		if err != nil {
			return nil, err
		}
		a.standing, a.standingSum = p, sum
	}
	return a.standing, nil
}

// NewApplicant returns the applicant of a session, with what its document says. d and typed may be nil.
func (s *Service) NewApplicant(x *command.Session, d *document.Document, typed *records.Identity) (*Applicant, error) {
	a := &Applicant{Session: x, facts: records.SessionFacts(x.Evidence, d, typed), read: measurement.IdentityOf(d)}
	if typed != nil {
		a.Identities = append(a.Identities, typed.Forms())
	}
	if typed == nil || (d != nil && d.MRZ != nil) { // typing corrects misread print, but hides no MRZ
		a.Identities = append(a.Identities, a.read)
	}

	var err error
	if a.similar, err = s.similarNumbersOf(x.Tenant, d); err != nil {
		return nil, err
	}
	if a.presented, err = s.DocumentIndex(x.Tenant, d); err != nil || len(a.presented) == 0 {
		return a, err
	}
	a.Documents = slices.Clone(a.presented)

	t, err := s.Store.TenantKey(x.Tenant)
	if err != nil {
		return nil, err
	}
	a.numbers, err = records.NumberIndexes(t, measurement.HolderQuery(d).Documents)
	return a, err
}

// proposal returns what the applicant's session would add to a record. Its faces are not compared yet.
func (a *Applicant) proposal() *person.Proposal {
	p := &person.Proposal{Claims: a.Identities, Read: a.read}
	p.Entry = person.Entry{
		Facts:     a.facts,
		Session:   a.Session.Id,
		Subject:   a.Session.Subject,
		Documents: a.presented,
		Face:      person.Portrait,
	}
	if a.Face != nil && state.VerifiesPerson(a.Session) {
		p.Face = person.Selfie
	}
	p.ByWallet, p.IsUnbound = state.HasWallet(a.Session), a.isUnbound()
	return p
}

// isUnbound reports whether the applicant has come with a wallet that no face binds to them.
func (a *Applicant) isUnbound() bool { return state.HasWallet(a.Session) && !a.HasSignedFace }

// CertainIdentity returns a document's fields if its number tells it from all others. That is not so if an MRZ is hidden or not
// trusted, nor for a masked number, which many people share. The number is the MRZ's even if a longer one is printed, so that
// every reading of a document, by any release, gives the same index. d may be nil.
func CertainIdentity(d *document.Document) *mrz.Fields {
	f := d.UsableIdentity()
	if f != nil && d.Barcode != nil && d.Barcode.Digest != nil { // the signed data stands in for a masked number
		f.Number = hex.EncodeToString(d.Barcode.Digest)
		return f
	}
	if f == nil || f.Number == "" || aadhaar.IsMasked(f.Number) || d.MRZ != nil && !d.Trusted && !d.MRZ.Trusted || d.MRZ == nil && d.ShouldHaveMRZ() {
		return nil
	}
	if d.MRZ != nil {
		f.Number = d.MRZ.Fields.Number
	}
	return f
}

// DocumentIndex returns the blind index of a document's issuer, type and number, or none if they are not certain. Nor has a
// test tenant's document one, because tests send it again and again.
func (s *Service) DocumentIndex(tenant string, d *document.Document) ([][]byte, error) {
	f := CertainIdentity(d)
	if test, err := s.Store.TestKind(tenant); f == nil || test != "" || err != nil {
		return nil, err
	}
	t, err := s.Store.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	index, err := documentIndex(t, d, f.Number)
	return [][]byte{index}, err
}

// TemplateDocument returns the blind index that a face's template keeps of its document, or nil if the number is not certain. It
// lacks the type, as those of earlier releases do.
func (s *Service) TemplateDocument(tenant string, d *document.Document) ([]byte, error) {
	f := CertainIdentity(d)
	if f == nil {
		return nil, nil
	}
	t, err := s.Store.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	return t.BlindIndex("document", []byte(f.Issuer+"\x00"+f.Number))
}

// applicantOf returns the applicant of a session that the rules have decided, or of a monitoring record.
func (s *Service) applicantOf(ctx context.Context, x *command.Session) (_ *Applicant, err error) {
	if state.IsMonitoring(x) {
		a := &Applicant{Session: x, Documents: x.Marks.GetDocuments()}
		if state.HasImportedFace(x) || (state.IsApplication(x) && state.ShowsPresenter(x, nil)) {
			a.Face, err = s.Faces.SelfieOf(ctx, x)
		}
		return a, err
	}

	h, err := s.history(x)
	if err != nil {
		return nil, err
	}
	var typed *records.Identity
	if n := len(h.Entered); n > 0 {
		typed = &h.Entered[n-1].Identity
	}

	a, err := s.NewApplicant(x, h.Document, typed)
	if err != nil {
		return nil, err
	}
	a.Documents = certainDocuments(x)
	a.SetAside = h.SetAside
	a.HasSignedFace = x.Marks.GetSignedFace()
	a.typed = len(slices.CompactFunc(h.Entered, func(e, f records.EnteredIdentity) bool { return e.Identity == f.Identity }))
	a.Face, err = s.Faces.SelfieOf(ctx, x)
	return a, err
}

// withPortrait returns an applicant in review who has no selfie with the portrait of their document, and any other as it is.
func (s *Service) withPortrait(ctx context.Context, a *Applicant) (_ *Applicant, err error) {
	if a.Face != nil || a.Session.State != state.InReview {
		return a, nil
	}
	a = new(*a)
	a.Face, err = s.portraitOf(ctx, a.Session)
	return a, err
}

// portraitOf returns the portrait of a document check, which keeps no template. It returns nil if that cannot be had any more.
func (s *Service) portraitOf(ctx context.Context, x *command.Session) (*faces.Probe, error) {
	set, err := s.Models.Current()
	if err != nil {
		return nil, err
	}
	portrait, err := s.loadFace(ctx, x, set.Active)
	if records.IsUnreadable(err) {
		return nil, nil
	}
	if portrait == nil {
		return nil, err
	}
	return &faces.Probe{Template: portrait.Template}, err
}

// search looks for the applicant's selfie in the galleries.
func (s *Service) search(ctx context.Context, a *Applicant) (err error) {
	face := a.Face
	if face == nil && state.ApprovalStands(a.Session) {
		face, err = s.faceWithoutApproval(ctx, a.Session)
	}
	if face == nil || err != nil {
		return err
	}
	found, err := s.Galleries.Identify(ctx, a.Session.Tenant, a.Session.Subject, *face)
	if err == nil {
		a.Found = &found.SearchResult
	}
	return err
}

// faceWithoutApproval returns the face on file of a session's customer if the approval that has brought it is rejected, and otherwise
// nil. A finding on that face must reach the approvals that still stand.
func (s *Service) faceWithoutApproval(ctx context.Context, x *command.Session) (*faces.Probe, error) {
	p, err := s.Of(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	if known := p.faceOnFile(); known != nil && !state.ApprovalStands(known) {
		return s.Faces.SelfieOf(ctx, known)
	}
	return nil, nil
}

// matching returns the candidates of a search that share the face. In a small gallery, the search's threshold is below that of
// a match, which is good enough only for the blocklist.
func (s *Service) matching(found *measurement.SearchResult) ([]measurement.Candidate, error) {
	if found == nil {
		return nil, nil
	}
	set, err := s.Models.Current()
	if err != nil {
		return nil, err
	}
	all := slices.Concat(found.Subjects.Candidates, cmp.Or(found.Applicants, &measurement.ListResult{}).Candidates)
	all = slices.DeleteFunc(all, func(c measurement.Candidate) bool {
		return c.Model == set.Active.Model() && c.Similarity < set.Active.Calibration().Match.Match
	})
	return append(all, found.Blocklist.Candidates...), nil
}

// hasNumberOnRecord reports whether the document of a decided session has a number that the bank's file gives for a customer.
func (s *Service) hasNumberOnRecord(ctx context.Context, x *command.Session, record *state.Record) (bool, error) {
	a, err := s.applicantOf(ctx, x)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(record.Entries, func(e *command.PersonEntry) bool { return e.FromFile && shareAny(e.Numbers, a.numbers) }), nil
}

package standing

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/policy/ruleset"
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
	// Found is the result of a search for the selfie, or nil.
	Found     *measurement.SearchResult
	Documents [][]byte // as DocumentIndex returns them
	// Identities holds what was read and what was typed. Each must agree with those on file.
	Identities [][]person.Identity
	// SetAside holds the documents that the customer has replaced.
	SetAside []records.SetAside

	with     []*command.Session                // other sessions that the same decision would approve
	typed    int                               // how often typing has changed the identity
	replaces bool                              // a typed identity replaces the one that the session was approved with
	compared map[string]*measurement.KnownFace // by session, so that a repeated assessment decodes no picture
}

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
	index, err := t.BlindIndex("document", []byte(f.Issuer+"\x00"+f.Number+"\x00"+d.Type))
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
	a := &Applicant{Session: x, Documents: x.Marks.GetDocuments()}
	if state.IsMonitoring(x) {
		if state.HasImportedFace(x) {
			a.Face, err = s.Faces.SelfieOf(ctx, x)
		}
		return a, err
	}
	h, err := s.history(x)
	if err != nil {
		return nil, err
	}
	a.SetAside = h.SetAside
	if n := len(h.Entered); n > 0 {
		a.Identities = append(a.Identities, h.Entered[n-1].Forms())
		a.typed = len(slices.CompactFunc(slices.Clone(h.Entered), func(e, f records.EnteredIdentity) bool { return e.Identity == f.Identity }))
		a.replaces = slices.ContainsFunc(h.Entered, func(e records.EnteredIdentity) bool { return e.Replaces })
	}
	if len(h.Entered) == 0 || h.Document != nil && h.Document.MRZ != nil { // typing corrects misread print, but hides no MRZ
		a.Identities = append(a.Identities, measurement.IdentityOf(h.Document))
	}
	a.Face, err = s.Faces.SelfieOf(ctx, x)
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
func (s *Service) search(ctx context.Context, a *Applicant) error {
	if a.Face == nil {
		return nil
	}
	found, err := s.Galleries.Identify(ctx, a.Session.Tenant, a.Session.Subject, *a.Face)
	if err == nil {
		a.Found = &found.SearchResult
	}
	return err
}

// compare compares the applicant's face with that of another session. It returns nil if either is missing. If the other has no
// template and fromPictures is set, it uses the selfie or the portrait. During a migration, the remaining pack compares a face
// that the deciding one cannot.
func (s *Service) compare(ctx context.Context, a *Applicant, x *command.Session, fromPictures bool) (*measurement.KnownFace, error) {
	if k := a.compared[x.Id]; a.Face == nil || k != nil && fromPictures {
		return k, nil
	}
	set, err := s.Models.Current()
	if err != nil {
		return nil, err
	}
	own, by, other := a.Face.Template, set.Active, set.Other
	if other != nil && own.Model != by.Model() {
		by, other = other, by
	}
	known, err := faces.StoredTemplate(s.Store, x, by)
	if known == nil && err == nil && fromPictures {
		if x, _, err = s.asApproved(x); err == nil {
			known, err = s.loadFace(ctx, x, by)
		}
	}
	if known == nil && err == nil && a.Face.Second != nil {
		if known, err = faces.StoredTemplate(s.Store, x, other); known != nil {
			own = a.Face.Second()
		}
	}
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
	if a.compared == nil {
		a.compared = map[string]*measurement.KnownFace{}
	}
	a.compared[x.Id] = k
	return k, nil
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

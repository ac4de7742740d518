package verification

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// decide applies the tenant's active policy to the measurements. The caller holds the tenant's
// lock if there is a face.
func (p *Pipeline) decide(ctx context.Context, v *verification) error {
	if v.found != nil {
		if err := p.updateSearch(ctx, v); err != nil {
			return err
		}
	}
	return p.applyPolicy(ctx, v)
}

// applyPolicy decides with the search result as it is.
func (p *Pipeline) applyPolicy(ctx context.Context, v *verification) (err error) {
	tenant, subject, m := v.session.Tenant, v.session.Subject, v.measured
	var searchResult *measurement.SearchResult
	if v.found != nil {
		searchResult, subject = inScope(v.session, v.found.SearchResult), cmp.Or(v.found.SameAs, subject)
	}
	if v.policy, err = p.policies.For(tenant, v.pack.Calibration()); err != nil {
		return err
	}
	if v.caller.Test == "" && state.NeedsDocument(v.session.Kind) { // tests send invented holders under one reference
		known, err := p.knownIdentity(tenant, subject)
		if err != nil {
			return err
		}
		face, err := p.knownFace(ctx, v, subject)
		if err != nil {
			return err
		}
		m = m.WithKnownIdentity(known).WithKnownFace(face)
	}
	tries, err := p.store.ChallengeTries(v.session)
	if err != nil {
		return err
	}
	m = m.WithPresence(measurement.Presence{Origin: records.Origin(v.session), Attended: v.session.Attended, Tries: tries})
	v.result, err = m.WithConnectorAnswers(v.answers).WithPolicy(&v.policy.Policy).Decide(ctx, searchResult)
	return err
}

// updateSearch adds the faces that were enrolled since the search, recognises a returning
// customer who has no reference, and counts the documents that the face has come with.
func (p *Pipeline) updateSearch(ctx context.Context, v *verification) (err error) {
	row := v.session
	if v.document, err = p.documentIndex(row.Tenant, v.measured.Document()); err != nil {
		return err
	}
	anonymous, err := p.isAnonymous(row)
	if err != nil {
		return err
	}
	if v.found, err = p.galleries.UpdateSearch(ctx, row.Tenant, row.Subject, v.probe, v.found); err != nil {
		return err
	}
	if anonymous {
		if v.found, err = p.galleries.RecogniseReturning(ctx, row.Tenant, row.Subject, v.probe, v.found, v.document); err != nil {
			return err
		}
	}
	v.found.Ambiguous = row.Ambiguous
	return p.countDocuments(row, v.found, v.document)
}

// AttemptLimits configures the limit on the documents that one face may try.
type AttemptLimits struct {
	Documents int           // number that triggers a review; 0 means three
	Keep      time.Duration // retention of unapproved faces; 0 means state.ApplicantRetention
}

func (a AttemptLimits) orDefault() AttemptLimits {
	if a.Documents == 0 {
		a.Documents = 3 // from the product's requirements
	}
	if a.Keep == 0 {
		a.Keep = state.ApplicantRetention
	}
	return a
}

// isAnonymous reports whether a session's subject has no bank reference, and the cluster's version supports
// recognising returning customers by document and face.
func (p *Pipeline) isAnonymous(row *command.Session) (is bool, err error) {
	err = p.store.State.View(func(v *state.View) error {
		u, err := v.Subject(row.Tenant, row.Subject)
		is = err == nil && len(u.Reference) == 0 && v.SupportsApplicants()
		return err
	})
	return is, err
}

// documentIndex returns a document's blind index. It returns nil if an MRZ is hidden or not trusted, so that a
// misread number is not counted as another document, and for a masked number, which many people share.
func (p *Pipeline) documentIndex(tenant string, d *document.Document) ([]byte, error) {
	f := d.UsableIdentity()
	if f == nil || f.Number == "" || aadhaar.IsMasked(f.Number) || d.MRZ != nil && !d.Trusted && !d.MRZ.Trusted || d.MRZ == nil && d.ShouldHaveMRZ() {
		return nil, nil
	}
	t, err := p.store.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	return t.BlindIndex("document", []byte(f.Issuer+"\x00"+f.Number))
}

// countDocuments counts the documents presented with a face, including the current document.
func (a AttemptLimits) countDocuments(f *faces.Result, own []byte) {
	if f.Applicants == nil {
		return
	}
	var all [][]byte
	if len(own) > 0 {
		all = append(all, own)
	}
	for _, c := range f.Applicants.Candidates {
		if len(c.Document) > 0 && !slices.ContainsFunc(all, func(b []byte) bool { return bytes.Equal(b, c.Document) }) {
			all = append(all, c.Document)
		}
	}
	f.Documents, f.MaxDocuments = len(all), a.Documents
}

// countDocuments is like AttemptLimits.countDocuments, but allows no second document for a face whose earlier
// case went to compliance or was reopened. A screening hit turns a customer into an applicant, so a listed
// person could otherwise pass under another name.
func (p *Pipeline) countDocuments(row *command.Session, f *faces.Result, own []byte) error {
	p.attempts.countDocuments(f, own)
	if f.Applicants == nil {
		return nil
	}
	return p.store.State.View(func(v *state.View) error {
		for _, other := range f.Applicants.Candidates {
			if other.ID == row.Id || len(own) > 0 && bytes.Equal(other.Document, own) {
				continue
			}
			c, err := v.Case(row.Tenant, other.ID)
			if err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			if c.GetDesk() == state.QueueCompliance || slices.ContainsFunc(c.GetSteps(), func(s *command.Step) bool { return s.Action == state.StepReopen }) {
				f.Documents, f.MaxDocuments = max(f.Documents, 2), 2
			}
		}
		return nil
	})
}

package customers

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/document"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Statuses of a customer.
const (
	Verified    = standing.Verified
	UnderReview = standing.UnderReview
	Monitored   = standing.Monitored
	Rejected    = standing.Rejected
	Former      = standing.Former
	Unverified  = standing.Unverified
)

// Statuses returns all statuses of a customer.
func Statuses() []string {
	return []string{Verified, UnderReview, Monitored, Rejected, Former, Unverified}
}

// Record is what the bank knows of a person today, across all their subjects and sessions. It is derived, not stored.
type Record struct {
	records.Label // of the person's first subject
	directory.Traits
	Since  time.Time
	Held   bool      // the person or one of their sessions is on legal hold
	Number string    // of the newest approved document
	Expiry time.Time // of that document; zero if it is unknown, or never
	Rating Rating
	// NextReview is zero for somebody who is not the bank's customer.
	NextReview time.Time
	Notes      []Note // the oldest first
	// ConsentWithdrawn is when consent was withdrawn, unless a newer session has a new one.
	ConsentWithdrawn time.Time
	Standing         *standing.Standing
	// LastScreened is when the person was last compared with the lists, or zero.
	LastScreened time.Time
	// Imports holds what imports have said about the person, the oldest first.
	Imports []records.ImportedFacts

	asked string // the subject by which the person was named
	facts ruleset.RiskFacts
	first *command.Subject
	// onboarded, verified and accepted are the times of the first and the last approval, and of the last one with
	// enhanced due diligence.
	onboarded, verified, accepted time.Time
}

func timeOf(ns int64) time.Time { return time.Unix(0, ns).UTC() }

// readRecord builds the record of the person to whom a subject belongs. It records no access.
func (s *Service) readRecord(tenant, subject string, periods []policy.RiskPeriod) (*Record, error) {
	r := &Record{asked: subject}
	var subjects []*command.Subject
	err := s.store.State.View(func(v *state.View) error {
		for _, one := range append([]string{subject}, v.LinkedSubjects(tenant, subject)...) {
			row, err := v.Subject(tenant, one)
			if errors.Is(err, state.ErrNotFound) || err == nil && !state.IsPerson(row) {
				return proposal.Refusal(state.NoSubject)
			}
			if err != nil {
				return err
			}
			if subjects = append(subjects, row); row.Person == "" {
				r.first = row
			}
		}
		return r.readStanding(v)
	})
	if err != nil {
		return nil, err
	}
	r.Subject, r.Since = r.first.Id, timeOf(r.first.CreatedNs)
	slices.SortFunc(subjects, func(a, b *command.Subject) int { return strings.Compare(a.Id, b.Id) })
	for _, row := range subjects {
		if err := s.readSubject(r, row); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(r.Notes, func(a, b Note) int { return a.At.Compare(b.At) })
	if err := s.readSessions(r); err != nil {
		return nil, err
	}
	if err := s.readImports(r); err != nil {
		return nil, err
	}
	r.schedule(periods)
	return r, nil
}

// readStanding sets what needs no key: the status, the true matches and the times of the approvals.
func (r *Record) readStanding(v *state.View) error {
	judged, err := v.Judgements(r.first.Tenant, r.first.Id)
	if err != nil {
		return err
	}
	if _, r.Held, err = v.PrimarySubject(r.first); err != nil {
		return err
	}
	if r.Standing, err = standing.Of(v, r.first.Tenant, r.first.Id); err != nil {
		return err
	}
	judged = slices.DeleteFunc(judged, func(j state.Judged) bool {
		return slices.ContainsFunc(r.Standing.Findings, func(f *standing.Finding) bool { return f.OfStranger && f.List == j.List && f.Entry == j.Entry })
	})
	r.PEP = judged.IsPEP()
	r.TrueMatch = slices.ContainsFunc(judged.TrueMatches(), func(j state.Judged) bool { return j.Category != state.CategoryPEP })
	r.Status = r.Standing.Status
	for _, x := range r.Standing.Sessions {
		if state.IsReauthentication(x) {
			continue
		}
		if x.State == state.Approved && state.VerifiesPerson(x) {
			r.onboarded = timeOf(x.SubmittedNs)
			r.verified = cmp.Or(r.verified, r.onboarded)
		}
		if r.PEP || r.TrueMatch {
			c, _ := v.Case(x.Tenant, x.Id) // most sessions have none
			if votes := state.Votes(c); len(votes) > 0 && state.IsCleared(x) && votes[len(votes)-1].Reason == state.ReasonMatchAccepted {
				r.accepted = later(r.accepted, timeOf(votes[len(votes)-1].AtNs))
			}
		}
	}
	return nil
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// readSubject adds the reference and the notes of one of the person's subjects.
func (s *Service) readSubject(r *Record, row *command.Subject) error {
	u, err := s.store.SubjectKey(row.Tenant, row.Id)
	if err != nil {
		return err
	}
	reference, err := records.OpenReference(u, row)
	if err != nil {
		return err
	}
	r.Reference = cmp.Or(r.Reference, reference)
	if ns := row.ConsentWithdrawnNs; ns != 0 && !slices.ContainsFunc(r.Standing.Sessions, func(x *command.Session) bool {
		return x.Consent != nil && !state.IsConsentWithdrawn(row, x)
	}) {
		r.ConsentWithdrawn = later(r.ConsentWithdrawn, timeOf(ns))
	}
	for _, sealed := range row.Notes {
		n := Note{Kind: sealed.Action, Object: sealed.Object, By: sealed.By.GetId(), At: timeOf(sealed.AtNs)}
		if n.Kind == "" {
			if err := records.OpenJSON(u, notePlace(row.Id), sealed.Sealed, &n); err != nil {
				return records.DamagedError(err, "a note on subject "+row.Id)
			}
		}
		r.Notes = append(r.Notes, n)
	}
	return nil
}

// readSessions adds the identity, the document, the branch and the bank's metadata.
func (s *Service) readSessions(r *Record) error {
	named := slices.DeleteFunc(slices.Clone(r.Standing.Sessions), state.IsReauthentication)
	newest := slices.IndexFunc(named, func(x *command.Session) bool { return x.State == state.Approved })
	var approved *command.Session
	if newest >= 0 {
		approved = named[newest]
	}
	named = records.ByTrust(named)
	r.facts.Metadata = map[string]string{}
	for _, x := range named {
		u, err := s.store.SubjectKey(x.Tenant, x.Subject)
		if err != nil {
			return err
		}
		if len(x.Metadata) > 0 && (state.IsOnFile(x) || !state.IsOnFile(named[0])) {
			metadata, err := records.OpenMetadata(u, x)
			if err != nil {
				return err
			}
			maps.Copy(metadata, r.facts.Metadata) // the better source prevails
			r.facts.Metadata = metadata
		}
		if r.Source != "" {
			continue
		}
		h, err := s.store.HistoryOnFile(u, x.Tenant, x.Id)
		if err != nil {
			return err
		}
		if r.Identity = h.Current(); r.Name != "" {
			r.Source, r.Branch, r.Number = x.Id, x.Branch, r.Identity.Number
			if x.Subject != r.Subject { // the reference must go with the name
				if r.Reference, err = s.store.Reference(x.Tenant, x.Subject); err != nil {
					return err
				}
			}
			if approved = cmp.Or(approved, x); len(h.Queries) > 0 && len(h.Queries[0].Nationalities) > 0 {
				for _, stored := range h.Queries[0].Nationalities {
					r.facts.Nationalities = append(r.facts.Nationalities, country.Parse(stored))
				}
				r.Country = string(r.facts.Nationalities[0])
			}
		}
	}
	if r.Source == "" && len(named) > 0 {
		r.Branch = named[0].Branch
	}
	if err := s.readDocument(r, approved); err != nil {
		return err
	}
	r.facts.Nationality, r.facts.Branch, r.facts.PEP, r.facts.TrueMatch = r.Country, r.Branch, r.PEP, r.TrueMatch
	return nil
}

// readDocument adds what a session's document says. x may be nil.
func (s *Service) readDocument(r *Record, x *command.Session) error {
	if x == nil || state.IsMonitoring(x) {
		return nil
	}
	u, err := s.store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return err
	}
	h, err := s.store.HistoryOnFile(u, x.Tenant, x.Id)
	if err != nil {
		return err
	}
	d := cmp.Or(h.Document, &document.Document{})
	r.facts.Attributes = measurement.Attributes(d, r.Since)
	if r.facts.Nationality != "" { // a document's code is more exact than its two letters
		r.facts.Nationalities = nil
	}
	r.Country, r.Document = cmp.Or(r.facts.Nationality, r.Country, r.facts.Issuer), r.facts.DocumentType
	if f := d.UsableIdentity(); f != nil && x.Id != r.Source { // a newer document than the one that names the customer
		r.Number = f.Number
	}
	if expiry, err := time.Parse(time.DateOnly, d.Values()["expiry"]); err == nil && expiry.Year() < 9999 { // that year means "never"
		r.Expiry = expiry
	}
	return nil
}

// Record returns the record of a person to a reviewer or compliance. It records the access in the audit log before it returns.
func (s *Service) Record(ctx context.Context, c access.Caller, subject string) (*Record, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	r, err := s.RecordOf(c, subject)
	if err != nil {
		return nil, err
	}
	return r, s.store.AuditAccess(ctx, c, subject, proposal.Event(c, audit.AccessSubject, "subject", subject))
}

// RecordOf is Record for a caller whose access to this person has just been recorded.
func (s *Service) RecordOf(c access.Caller, subject string) (*Record, error) {
	if err := requireStaff(c); err != nil {
		return nil, err
	}
	periods, err := s.policies.RiskPeriods(c.Tenant)
	if err != nil {
		return nil, err
	}
	r, err := s.readRecord(c.Tenant, subject, periods)
	if err != nil {
		return nil, err
	}
	r.LastScreened, err = state.Read(s.store.State, func(v *state.View) (time.Time, error) { return r.Standing.LastScreened(v, c.Tenant) })
	return r, err
}

func requireStaff(c access.Caller) error {
	if maySeeNames(c) {
		return nil
	}
	return problem.New(problem.Forbidden, "only reviewers and compliance can see and change a customer's record")
}

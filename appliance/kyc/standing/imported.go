package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ImportConflicts says in what a row of an import is clearly somebody else than is on file.
type ImportConflicts struct {
	Identity, Face bool   // under the row's reference
	Holder         string // a session that is on file with the document and another face, or empty
	// Replaced means that the imported face, which the row's would replace, is another person's. Passed holds the re-authentications
	// that were approved with it.
	Replaced bool
	Passed   []string
}

// CompareImport compares a row with what is on file, apart from the pictures that it would replace. The applicant's session is
// the monitoring record, which need not exist yet.
func (s *Service) CompareImport(ctx context.Context, a *Applicant) (c ImportConflicts, err error) {
	r := &Assessment{applicant: a}
	if err := s.Store.State.View(r.read); err != nil {
		return c, err
	}
	record, err := s.Store.OpenRecord(a.Session.Tenant, r.own[0].Record.Entries)
	if err != nil {
		return c, err
	}
	record = record.Without(a.Session.Id)

	p := &person.Proposal{Entry: person.Entry{FromFile: true, Face: person.Imported}, Claims: a.Identities}
	if _, err := s.compareFace(ctx, a, record, p); err != nil {
		return c, err
	}
	if p.Holders, err = s.findHolders(ctx, r, a, record); err != nil {
		return c, err
	}

	changes := person.Compare(record, p)
	c = ImportConflicts{Identity: changes.Has(person.WholeIdentity), Face: changes.Has(person.OtherFace)}
	if i := slices.IndexFunc(changes, func(one person.Change) bool { return one.Kind == person.OtherHolder }); i >= 0 {
		c.Holder = changes[i].Against
	}
	if !state.HasImportedFace(a.Session) {
		return c, nil
	}

	k, err := s.compare(ctx, a, a.Session, fromTemplate)
	c.Replaced = similarityOf(k) == person.Different
	for _, x := range r.own[0].Sessions {
		if c.Replaced && x.FaceSession == a.Session.Id && x.State == state.Approved && x.SubmittedNs >= a.Session.Imported.FaceNs {
			c.Passed = append(c.Passed, x.Id)
		}
	}
	return c, err
}

// MarkApplication returns what the row of an application says about who came, if a finding is to rest on it. The applicant has the face
// only if it is that of whoever came, and loses it if the file is another customer's. numbers holds those of the row's documents.
func (s *Service) MarkApplication(ctx context.Context, a *Applicant, isProven bool, numbers []string) (*command.Marks, error) {
	t, err := s.Store.TenantKey(a.Session.Tenant)
	if err != nil {
		return nil, err
	}
	indexes, err := records.NumberIndexes(t, numbers)
	if err != nil {
		return nil, err
	}
	if err := s.search(ctx, a); err != nil {
		return nil, err
	}

	r := &Assessment{applicant: a}
	if r.matching, err = s.matching(a.Found); err != nil {
		return nil, err
	}
	if err := s.Store.State.View(r.read); err != nil {
		return nil, err
	}
	if err := s.checkReplay(ctx, r); err != nil {
		return nil, err
	}
	if r.isReplay {
		a.Face = nil
	}

	c, err := s.CompareImport(ctx, a)
	return &command.Marks{
		Documents:     slices.Concat(a.Documents, records.SuspectNumbers(indexes)),
		Live:          a.Face != nil && isProven,
		Unproven:      a.Face != nil && !isProven,
		OtherFace:     c.Face,
		OtherIdentity: c.Identity,
		OtherHolder:   c.Holder != "",
	}, err
}

// SealImportedFinding returns the reasons of an application's finding. It has none, because no check has failed.
func SealImportedFinding(u *keys.Subject, session string) ([]byte, error) {
	return records.SealJSON(u, reasonsPlace(session), []string{})
}

// AssessImport adds to a row's command the case that a shared finding calls for, and the revisions that this rests on. As with
// other customers, a victim is spared, and the screening sees to their own alerts.
func (s *Service) AssessImport(ctx context.Context, a *Applicant, p *command.ImportCustomer) (err error) {
	if a.Face == nil && a.Session.State == state.Unmonitored { // no finding has reached the pictures that it keeps
		if a, err = s.applicantOf(ctx, a.Session); err != nil {
			return err
		}
		if err := s.search(ctx, a); err != nil {
			return err
		}
	}
	r := &Assessment{applicant: a}
	if r.matching, err = s.matching(a.Found); err != nil {
		return err
	}
	if err := s.Store.State.View(r.read); err != nil {
		return err
	}
	if err := s.checkFindings(ctx, r); err != nil {
		return err
	}
	p.Bases = append(p.Bases, r.Basis)
	for _, o := range r.Objections {
		if o.Victim || o.Reason == screening.HitReason || o.Finding != nil && o.Finding.Source == a.Session.Id {
			continue
		}
		if is, err := s.isAnsweredByImport(o); err != nil {
			return err
		} else if is {
			continue
		}
		p.Hold = &command.FollowUp{Reason: state.ReasonSharedFinding}
		if o.Reason == state.ReasonSameFace {
			p.Hold.Reason, p.Hold.SameFaceAs = o.Reason, o.Session
		}
		p.Hold.Triage, err = s.Screening.MonitoringTriage(a.Session.Tenant, triageReason(p.Hold.Reason))
		break
	}
	return err
}

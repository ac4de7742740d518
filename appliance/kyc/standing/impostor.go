package standing

import (
	"bytes"
	"context"
	"errors"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// impostorName is what an impostor's record is called, because the name that they gave is the victim's. It accuses nobody, since a
// record can outlast its finding.
const impostorName = "Unknown applicant"

// KeepImpostors gives each confirmed impostor under a person's references a record of their own, if they have none yet.
func (s *Service) KeepImpostors(ctx context.Context, tenant, subject string) error {
	for {
		var basis *command.Basis
		p, err := state.Read(s.Store.State, func(v *state.View) (*Standing, error) {
			basis = v.Basis(tenant, []string{subject}, nil)
			return Of(v, tenant, subject)
		})
		if err != nil {
			return err
		}

		for _, f := range p.Findings {
			if err = s.keepImpostor(ctx, p, f, basis); err != nil {
				break
			}
		}
		if !IsStale(err) || ctx.Err() != nil {
			return err
		}
	}
}

func (s *Service) keepImpostor(ctx context.Context, p *Standing, f *Finding, basis *command.Basis) error {
	if f.row == nil || f.KeptIn != "" || f.session.AlertsOf != "" || !state.MarksImpostor(f.session, f.row) {
		return nil
	}

	var kept *command.Impostor
	face, isLatest, err := s.impostorsFace(ctx, p, f)
	if face != nil && err == nil {
		kept, err = s.sealImpostor(ctx, f, face, isLatest)
	}
	if records.IsUnreadable(err) { // damage must not keep the follow-up due
		return nil
	}
	if kept == nil || err != nil {
		return err
	}
	return s.propose(ctx, f.session.Tenant, command.Type_FOLLOW_UP, &command.FollowUp{Impostor: kept, Basis: basis})
}

// impostorsFace returns the face that needs a record of its own, or nil. isLatest means that it is the one in the session's selfie.
func (s *Service) impostorsFace(ctx context.Context, p *Standing, f *Finding) (_ *faces.Probe, isLatest bool, err error) {
	x := f.session
	isImpostor, err := s.isImpostor(ctx, p, f)
	switch {
	case err != nil:
		return nil, false, err
	case isImpostor:
		face, err := s.Faces.SelfieOf(ctx, x)
		return face, !state.AwaitsRetake(x) && !x.Marks.GetSwapped(), err
	case x.Marks.GetSwapped():
		face, err := s.intruderIn(ctx, p, x)
		return face, true, err
	}
	return nil, false, nil
}

// intruderIn returns the face of whoever has taken over the retake of a session, whose template stays that of the first selfie. It
// returns nil if that may be a replay of the document's holder or of the customer.
func (s *Service) intruderIn(ctx context.Context, p *Standing, x *command.Session) (*faces.Probe, error) {
	d, err := s.decisionOf(x)
	if err != nil || !(checks{Decision: d}).raises(suspicion{signal: ruleset.PossibleFace}) {
		return nil, err
	}
	face, err1 := s.Faces.LatestSelfieOf(ctx, x)
	record, err2 := s.Store.OpenRecord(x.Tenant, p.Record.Entries)
	if err := errors.Join(err1, err2); face == nil || err != nil {
		return nil, err
	}

	var shown person.Proposal
	known, err := s.compareFace(ctx, &Applicant{Session: x, Face: face}, record, &shown)
	if err != nil || (known != nil && shown.Similarity != person.Different) {
		return nil, err
	}
	return face, nil
}

// isImpostor reports whether the face of a finding is not that of the customer under whose reference it came, before or after them.
// It must be certain, because a customer's own face must not outlast their erasure.
func (s *Service) isImpostor(ctx context.Context, p *Standing, f *Finding) (bool, error) {
	if known := p.faceOnFile(); known != nil {
		customer, err := s.Faces.SelfieOf(ctx, known)
		if err != nil {
			return false, err
		}
		k, err := s.compare(ctx, &Applicant{Session: known, Face: customer}, f.session, fromTemplate)
		if k != nil || err != nil {
			return similarityOf(k) == person.Different, err
		}
	}

	if !f.OfStranger || f.session.Marks.GetOtherFace() {
		return f.OfStranger, nil
	}
	return s.hasOtherIdentity(ctx, p, f.session)
}

// hasOtherIdentity reports whether a session has shown a wholly different identity than the customer's, and a face that is not
// known from the customer's portrait.
func (s *Service) hasOtherIdentity(ctx context.Context, p *Standing, x *command.Session) (bool, error) {
	a, err := s.applicantOf(ctx, x)
	if err != nil {
		return false, err
	}

	record, err := s.Store.OpenRecord(x.Tenant, p.Record.Entries)
	if err != nil {
		return false, err
	}
	record = record.Without(x.Id)
	if current := record.Current(); current == nil || person.Differ(a.read, current.Spellings) != person.OtherIdentity {
		return false, nil
	}

	shown := a.proposal()
	_, err = s.compareFace(ctx, a, record, shown)
	return err == nil && shown.Similarity != person.Same, err
}

// sealImpostor returns a face and the reasons of a finding under the key of a new subject. withSelfie means that the session's
// selfie shows that face.
func (s *Service) sealImpostor(ctx context.Context, f *Finding, face *faces.Probe, withSelfie bool) (*command.Impostor, error) {
	x := f.session
	record, u, err := s.NewSuccessor(x.Tenant)
	if err != nil {
		return nil, err
	}
	out := &command.Impostor{Session: x.Id, Record: record}
	if out.Template, err = sealProbe(face, u, record.Session); out.Template == nil || err != nil {
		return nil, err
	}

	if record.Identity, err = screening.SealIdentities(u, record.Session, records.Identity{Name: impostorName}.Query()); err != nil {
		return nil, err
	}
	if out.Finding, err = s.sealReasons(f, u, record.Session); err != nil {
		return nil, err
	}
	if withSelfie {
		out.Selfie, err = s.copySelfie(ctx, x, u, &command.Session{Id: record.Session, Tenant: x.Tenant, Subject: record.Subject.Id})
	}
	return out, err
}

// NewSuccessor returns a new subject with its key, and the id of a monitoring record, to keep what must outlast a session.
func (s *Service) NewSuccessor(tenant string) (*command.MonitoredCustomer, *keys.Subject, error) {
	t, err := s.Store.TenantKey(tenant)
	if err != nil {
		return nil, nil, err
	}
	record := &command.MonitoredCustomer{Subject: &command.Subject{Id: s.Store.NewID(id.Subject)}}
	if record.Session, _, err = s.Store.NewSession(tenant); err != nil {
		return nil, nil, err
	}

	u, wrapped, err := t.NewSubject(record.Subject.Id)
	record.Subject.Key = wrapped
	return record, u, err
}

// sealReasons returns the reason codes of a finding, sealed for another session.
func (s *Service) sealReasons(f *Finding, u *keys.Subject, session string) ([]byte, error) {
	codes, err := s.Reasons(f)
	if err != nil {
		return nil, err
	}
	return records.SealJSON(u, reasonsPlace(session), codes)
}

// copySelfie stores the selfie of x for another session, so that staff can see the face and a new model can read it. It returns nil
// if there is none to read.
func (s *Service) copySelfie(ctx context.Context, x *command.Session, u *keys.Subject, to *command.Session) (*command.Evidence, error) {
	selfie := state.EvidenceIn(x, state.SlotSelfie)
	if selfie == nil {
		return nil, nil
	}
	data, err := s.Store.ReadEvidence(ctx, x, selfie)
	if records.IsUnreadable(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer clear(data)

	e := &command.Evidence{Id: s.Store.NewID(id.Evidence), Slot: selfie.Slot, Class: selfie.Class, AddedNs: selfie.AddedNs, Tries: 1}
	ref, err := s.Store.Copies.Put(ctx, u, records.BlobHeader(to, e), bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, records.BlobProblem(err, e.Slot)
	}
	e.Blob = ref.Name
	e.Stored, e.Size = ref.Stored, ref.Size
	return e, nil
}

// isRepetition reports whether p is an impostor's record, and the search has also found the session that it repeats.
func (r *Assessment) isRepetition(p *Standing) bool {
	return p.Original != nil && r.hasFaceOf(p.Original)
}

package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
)

// MaxImportEntries limits the imports that one customer is part of: one a month for ten years.
const MaxImportEntries = 120

// IsImported reports whether a session, which may be nil, is a monitoring record from an import that was not undone.
func IsImported(s *command.Session) bool { return len(s.GetImported().GetEntries()) > 0 }

// HasImportedFace reports whether two people have vouched for the pictures of a monitoring record, and have not taken that back.
func HasImportedFace(s *command.Session) bool {
	return slices.ContainsFunc(s.GetImported().GetEntries(), (*command.ImportEntry).GetPictures)
}

// ImportEntry returns what an import has added to a monitoring record, or nil.
func ImportEntry(s *command.Session, id string) *command.ImportEntry {
	for _, e := range s.GetImported().GetEntries() {
		if e.Import == id {
			return e
		}
	}
	return nil
}

// PictureBar says why an import must not store a customer's pictures.
type PictureBar int

// The zero PictureBar means that nothing speaks against it.
const (
	BarVerified  PictureBar = iota + 1 // a verification is on file
	BarWithdrawn                       // the person has withdrawn their consent
	BarEvidence                        // a hold, a case or a finding needs the pictures that were imported before
)

// PictureBar returns what speaks against importing pictures for a subject.
func (v *View) PictureBar(tenant, subject string) (PictureBar, error) {
	return findPictureBar(v, tenant, subject)
}

func findPictureBar(r scanner, tenant, subject string) (bar PictureBar, err error) {
	for _, id := range linkedSubjects(r, tenant, subject) {
		if u, err := load[command.Subject](r, subjects, key(tenant, id)); err != nil || u.ConsentWithdrawnNs != 0 {
			return BarWithdrawn, err
		}
	}
	for _, id := range sessionsOfPerson(r, tenant, subject) {
		s, err := load[command.Session](r, sessions, key(tenant, id))
		if err != nil || IsOnFile(s) && VerifiesPerson(s) {
			return BarVerified, err
		}
		if s.Imported.GetFaceNs() == 0 {
			continue
		}
		if needed, err := needsImportedPictures(r, s); err != nil {
			return 0, err
		} else if needed {
			bar = BarEvidence
		}
	}
	return bar, nil
}

func needsImportedPictures(r scanner, s *command.Session) (bool, error) {
	u, err1 := load[command.Subject](r, subjects, key(s.Tenant, s.Subject))
	f, err2 := loadOptional[command.Finding](r, findings, findingKey(s))
	alerts, err3 := loadAlerts(r, s.Tenant, s.Subject)
	if err := errors.Join(err1, err2, err3); err != nil {
		return false, err
	}
	return isSessionHeld(r, u, s.Id) || hasUndecidedCase(s) || Stands(f) || len(alerts.Standing) > 0, nil
}

// importCustomer puts one row of an approved import on file. The proposer has checked that the row belongs to it.
func (a *applier) importCustomer(p *command.ImportCustomer) error {
	if err := a.checkImportedCustomer(p); err != nil {
		return err
	}
	m := p.Monitor.Customers[0]
	first := &command.Imported{NewSubject: a.get(subjects, key(a.Tenant, m.Subject.GetId())) == nil,
		NewRecord: a.get(sessions, key(a.Tenant, m.Session)) == nil}
	if first.NewSubject && wasErased(a, a.Tenant, m.Subject.GetReference(), a.monotonicTime()) {
		return refuse(SearchAgain)
	}
	if !first.NewSubject && p.Template != nil {
		if bar, err := findPictureBar(a, a.Tenant, m.Subject.Id); err != nil || bar != 0 {
			return cmp.Or(err, refuse(SearchAgain))
		}
	}
	if err := a.monitorCustomers(p.Monitor); err != nil {
		return err
	}
	if h := p.Hold; h != nil {
		if err := a.followUp(&command.FollowUp{Sessions: []string{m.Session}, Reason: h.Reason, Triage: h.Triage, SameFaceAs: h.SameFaceAs}); err != nil {
			return err
		}
	}
	s, err := a.loadSession(m.Session)
	if err != nil {
		return err
	}
	s.Imported = cmp.Or(s.Imported, first)
	if err := cmp.Or(a.addImportEntry(s, p), a.activateRelationship(s)); err != nil {
		return err
	}
	return a.saveSession(s)
}

func (a *applier) checkImportedCustomer(p *command.ImportCustomer) error {
	of, err := a.loadCustomerImport(p.Entry.GetImport())
	switch {
	case err != nil:
		return err
	case !AcceptsRows(of, a.monotonicTime()) || p.Entry.Pictures && of.ApprovedBy == nil:
		return refuse(CustomerImportState)
	case len(p.Monitor.GetCustomers()) != 1 || len(p.Entry.Sealed) == 0 || (p.Template == nil) != (len(p.Evidence) == 0):
		return refuse(Malformed)
	case p.Template == nil:
	case !p.Entry.Pictures:
		return refuse(Malformed)
	default:
		err = a.checkEnrollable(&command.Complete{Session: p.Monitor.Customers[0].Session, Template: p.Template, Searched: p.Searched,
			SearchedApplicants: p.SearchedApplicants})
	}
	return cmp.Or(err, a.checkBases(p.Bases...))
}

func (a *applier) addImportEntry(s *command.Session, p *command.ImportCustomer) error {
	switch {
	case s.AlertsOf != "" || len(s.Imported.Entries) >= MaxImportEntries:
		return refuse(Malformed)
	case ImportEntry(s, p.Entry.Import) != nil, p.Entry.Pictures && p.Template == nil && !HasImportedFace(s):
		return refuse(SearchAgain)
	case p.Template != nil:
		if err := a.replaceImportedPictures(s, p); err != nil {
			return err
		}
	}
	p.Entry.AtNs = a.ProposedAtNs
	s.Imported.Entries = append(s.Imported.Entries, p.Entry)
	return nil
}

func (a *applier) replaceImportedPictures(s *command.Session, p *command.ImportCustomer) error {
	if err := a.deleteImportedPictures(s); err != nil {
		return err
	}
	for _, e := range p.Evidence {
		if !isValidName(e.Id) || !isValidName(e.Blob) || !slices.Contains(ImportSlots(), e.Slot) || EvidenceIn(s, e.Slot) != nil {
			return refuse(Malformed)
		}
		kept := &command.Evidence{Id: e.Id, Slot: e.Slot, Class: e.Class, Blob: e.Blob, Stored: e.Stored, Size: e.Size, Tries: 1,
			AddedNs: a.ProposedAtNs, Request: e.Request}
		if err := a.appendEvidence(s, kept); err != nil {
			return err
		}
	}
	s.Imported.FaceNs = a.ProposedAtNs
	if err := cmp.Or(a.mark(s, &command.Marks{Documents: p.Documents}), a.recordImportedFace(s, FaceImported)); err != nil {
		return err
	}
	if hasCustomerFace(s) {
		return a.enrolFace(s.Tenant, FaceListSubjects, s.Subject, p.Template)
	}
	a.requestFollowUp(s.Tenant, s.Subject) // a finding may have got a face
	return a.enrolApplicant(s.Tenant, s.Subject, p.Template, a.ProposedAtNs+int64(ApplicantRetention), 0)
}

// ImportSlots returns the slots that an import can fill. The photograph takes the selfie's.
func ImportSlots() []string { return []string{SlotSelfie, SlotFront, SlotBack} }

// deleteImportedPictures deletes the pictures of a monitoring record, and its face and document with them. The caller saves it.
func (a *applier) deleteImportedPictures(s *command.Session) error {
	for _, e := range s.Evidence {
		if IsAttachment(e) {
			continue
		}
		if err := a.deleteEvidence(e); err != nil {
			return err
		}
	}
	s.Evidence, s.Imported.FaceNs = Attachments(s), 0
	return a.forgetImportedFace(s)
}

// forgetImportedFace deletes what was computed from the pictures of a monitoring record. The caller saves it.
func (a *applier) forgetImportedFace(s *command.Session) error {
	for _, e := range s.Imported.Entries {
		e.Pictures = false
	}
	documents := s.Marks.GetDocuments()
	s.Marks = &command.Marks{}
	return errors.Join(a.unshareDocuments(s, documents), a.unenrolFace(s.Tenant, s.Id), a.recordImportedFace(s, ""))
}

// unshareDocuments takes the subject of s out of the index of some documents, unless another of its sessions has them.
func (a *applier) unshareDocuments(s *command.Session, documents [][]byte) error {
	for _, id := range sessionsOfPerson(a, s.Tenant, s.Subject) {
		o, err := load[command.Session](a, sessions, key(s.Tenant, id))
		if err != nil {
			return corruptRowError(sessions, key(s.Tenant, id), err)
		}
		if o.Id != s.Id && o.Subject == s.Subject {
			documents = slices.DeleteFunc(documents, func(d []byte) bool { return HasDocument(o, d) })
		}
	}
	for _, d := range documents {
		a.del(sharers, sharerKey(s.Tenant, d, s.Subject))
	}
	return nil
}

// activateRelationship makes an imported person an active customer, unless the bank has reported their relationship itself.
func (a *applier) activateRelationship(s *command.Session) error {
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil || u.Relationship != "" {
		return err
	}
	u.Relationship, u.RelationshipNs, s.Imported.ActiveNs = RelationshipActive, a.ProposedAtNs, a.ProposedAtNs
	return a.store(subjects, key(u.Tenant, u.Id), u)
}

func hasImportedRelationship(u *command.Subject, s *command.Session) bool {
	return u.Relationship == RelationshipActive && u.RelationshipNs == s.Imported.GetActiveNs()
}

// dropImportedRelationship undoes activateRelationship, which would keep the retention periods from ever beginning.
func (a *applier) dropImportedRelationship(s *command.Session) error {
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil || !hasImportedRelationship(u, s) {
		return err
	}
	u.Relationship, u.RelationshipNs = "", 0
	return a.store(subjects, key(u.Tenant, u.Id), u)
}

package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxImportEntries limits the imports that one customer is part of: one a month for ten years.
const MaxImportEntries = 120

// IsImported reports whether a session, which may be nil, is a monitoring record from an import that was not undone.
func IsImported(s *command.Session) bool { return len(s.GetImported().GetEntries()) > 0 }

// HasImportedPictures reports whether two people have vouched for the pictures of a monitoring record, and have not taken that back.
func HasImportedPictures(s *command.Session) bool {
	return slices.ContainsFunc(s.GetImported().GetEntries(), (*command.ImportEntry).GetPictures)
}

// HasImportedFace reports whether a monitoring record has such pictures, and they are the customer's.
func HasImportedFace(s *command.Session) bool { return HasImportedPictures(s) && !IsApplication(s) }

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

func findPictureBar(r db.Scanner, tenant, subject string) (bar PictureBar, err error) {
	if is, err := hasWithdrawnConsent(r, tenant, subject); is || err != nil {
		return BarWithdrawn, err
	}
	for _, id := range SessionsOfPerson(r, tenant, subject) {
		s, err := db.Load[command.Session](r, table.Sessions, table.Key(tenant, id))
		if err != nil || IsOnFile(s) && VerifiesPerson(s) {
			return BarVerified, err
		}
		if s.Imported.GetFaceNs() == 0 || IsApplication(s) {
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

func hasWithdrawnConsent(r db.Scanner, tenant, subject string) (bool, error) {
	for _, id := range LinkedSubjects(r, tenant, subject) {
		if u, err := db.Load[command.Subject](r, table.Subjects, table.Key(tenant, id)); err != nil || u.ConsentWithdrawnNs != 0 {
			return err == nil, err
		}
	}
	return false, nil
}

func needsImportedPictures(r db.Scanner, s *command.Session) (bool, error) {
	u, err1 := db.Load[command.Subject](r, table.Subjects, table.Key(s.Tenant, s.Subject))
	f, err2 := db.LoadOptional[command.Finding](r, table.Findings, FindingKey(s))
	alerts, err3 := loadAlerts(r, s.Tenant, s.Subject)
	if err := errors.Join(err1, err2, err3); err != nil {
		return false, err
	}
	return isSessionHeld(r, u, s.Id) || HasUndecidedCase(s) || Stands(f) || len(alerts.Standing) > 0, nil
}

// importCustomer puts one row of an approved import on file. The proposer has checked that the row belongs to it.
func (a *applier) importCustomer(p *command.ImportCustomer) error {
	if err := a.checkImportedCustomer(p); err != nil {
		return err
	}
	m := p.Monitor.Customers[0]
	first := &command.Imported{NewSubject: a.Get(table.Subjects, table.Key(a.Tenant, m.Subject.GetId())) == nil,
		NewRecord: a.Get(table.Sessions, table.Key(a.Tenant, m.Session)) == nil}
	if first.NewSubject && wasErased(a, a.Tenant, m.Subject.GetReference(), a.MonotonicTime()) {
		return rule.Refuse(SearchAgain)
	}
	if !first.NewSubject && len(p.Evidence) > 0 {
		if bar, err := a.findBarOfRow(p); err != nil || bar != 0 {
			return cmp.Or(err, rule.Refuse(SearchAgain))
		}
	}
	if err := a.recordRow(p, first); err != nil {
		return err
	}

	s, err := a.loadSession(m.Session)
	if err != nil {
		return err
	}
	s.Imported = cmp.Or(s.Imported, first)
	if err := cmp.Or(a.beginRetention(s, p.Entry, first.NewSubject), a.addImportEntry(s, p)); err != nil {
		return err
	}
	return cmp.Or(a.ruleOnApplication(s, p), a.settleRelationship(s), a.SaveSession(s))
}

func (a *applier) findBarOfRow(p *command.ImportCustomer) (PictureBar, error) {
	subject := p.Monitor.Customers[0].Subject.Id
	if !IsApplicationStatus(p.Entry.Status) {
		return findPictureBar(a, a.Tenant, subject)
	}

	s, err := findSessionOf(a, a.Tenant, subject, isImportedApplication)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return 0, err
	}
	var pictures [][]byte
	for _, e := range p.Evidence {
		pictures = append(pictures, e.Request)
	}
	return findApplicationBar(a, a.Tenant, subject, s, pictures)
}

// recordRow creates or updates the monitoring record that a row goes into.
func (a *applier) recordRow(p *command.ImportCustomer, first *command.Imported) error {
	m, h := p.Monitor.Customers[0], p.Hold
	if IsApplicationStatus(p.Entry.Status) {
		return a.recordApplication(m, first)
	}
	if err := a.monitorCustomers(p.Monitor); err != nil || h == nil {
		return err
	}
	return a.followUp(&command.FollowUp{Sessions: []string{m.Session}, Reason: h.Reason, Triage: h.Triage, SameFaceAs: h.SameFaceAs})
}

// isValidRow reports whether a row has only what its status allows.
func isValidRow(p *command.ImportCustomer) bool {
	e, hasPictures := p.Entry, len(p.Evidence) > 0
	switch {
	case len(p.Monitor.GetCustomers()) != 1 || len(e.Sealed) == 0 || e.EndedNs < 0 || (hasPictures && !e.Pictures):
		return false
	case e.Status == ImportedFraud:
		return len(p.Finding) > 0 && (hasPictures || p.Template == nil)
	case e.Perpetrator:
		return false
	case IsApplicationStatus(e.Status):
		return p.Template == nil
	}
	return (e.Status == "" || e.Status == ImportedFormer) && p.Marks == nil && hasPictures == (p.Template != nil)
}

func (a *applier) checkImportedCustomer(p *command.ImportCustomer) error {
	of, err := a.loadCustomerImport(p.Entry.GetImport())
	if err == nil {
		err = showProposals(a, of, a.Tenant, of.Id, ProposedImportUndo)
	}
	switch {
	case err != nil:
		return err
	case !AcceptsRows(of, a.MonotonicTime()), p.Entry.Pictures && of.ApprovedBy == nil, p.Entry.Status == ImportedFraud && of.Fraud == 0:
		return rule.Refuse(CustomerImportState)
	case !isValidRow(p):
		return rule.Refuse(Malformed)
	case p.Template != nil:
		err = a.checkEnrollable(&command.Complete{Session: p.Monitor.Customers[0].Session, Template: p.Template, Searched: p.Searched,
			SearchedApplicants: p.SearchedApplicants})
	}
	return cmp.Or(err, a.checkBases(p.Bases...))
}

func (a *applier) addImportEntry(s *command.Session, p *command.ImportCustomer) error {
	switch {
	case s.AlertsOf != "" || len(s.Imported.Entries) >= MaxImportEntries:
		return rule.Refuse(Malformed)
	case ImportEntry(s, p.Entry.Import) != nil, p.Entry.Pictures && len(p.Evidence) == 0 && !HasImportedPictures(s):
		return rule.Refuse(SearchAgain)
	case len(p.Evidence) > 0:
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
		if !rule.IsValidName(e.Id) || !rule.IsValidName(e.Blob) || !slices.Contains(ImportSlots(), e.Slot) || EvidenceIn(s, e.Slot) != nil {
			return rule.Refuse(Malformed)
		}
		kept := &command.Evidence{Id: e.Id, Slot: e.Slot, Class: e.Class, Blob: e.Blob, Stored: e.Stored, Size: e.Size, Tries: 1,
			AddedNs: a.ProposedAtNs, Request: e.Request}
		if err := a.appendEvidence(s, kept); err != nil {
			return err
		}
	}
	s.Imported.FaceNs = a.ProposedAtNs
	if err := cmp.Or(a.mark(s, &command.Marks{Documents: p.Documents}), a.recordImportedFace(s, FaceImported)); err != nil || p.Template == nil {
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
	err := a.forgetImportedFace(s)
	s.Evidence = slices.DeleteFunc(s.Evidence, func(e *command.Evidence) bool { return !IsAttachment(e) })
	s.Imported.FaceNs = 0
	return err
}

// forgetImportedFace is dropImportedFace for a face that the person's record is to forget too.
func (a *applier) forgetImportedFace(s *command.Session) error {
	return errors.Join(a.dropImportedFace(s), a.recordImportedFace(s, ""))
}

// dropImportedFace deletes what was computed from the pictures of a monitoring record, and what has followed from them. The caller
// saves it.
func (a *applier) dropImportedFace(s *command.Session) error {
	if s.Imported == nil {
		return nil
	}
	if err := a.withdrawFromSuspicions(s); err != nil {
		return err
	}
	for _, e := range s.Imported.Entries {
		e.Pictures = false
	}
	documents := s.Marks.GetDocuments()
	s.Marks = &command.Marks{}
	return errors.Join(a.unshareDocuments(s, documents), a.unenrolFace(s.Tenant, s.Id))
}

// unshareDocuments takes the subject of s out of the index of some documents, unless another of its sessions has them.
func (a *applier) unshareDocuments(s *command.Session, documents [][]byte) error {
	for _, id := range SessionsOfPerson(a, s.Tenant, s.Subject) {
		o, err := db.Load[command.Session](a, table.Sessions, table.Key(s.Tenant, id))
		if err != nil {
			return db.CorruptRowError(table.Sessions, table.Key(s.Tenant, id), err)
		}
		if o.Id != s.Id && o.Subject == s.Subject {
			documents = slices.DeleteFunc(documents, func(d []byte) bool { return HasDocument(o, d) })
		}
	}
	for _, d := range documents {
		a.Del(table.Sharers, sharerKey(s.Tenant, d, s.Subject))
	}
	return nil
}

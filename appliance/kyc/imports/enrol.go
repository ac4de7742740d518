package imports

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/picture/format"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// maxSimilar limits the duplicates of a row, so that a placeholder picture does not fill the report.
const maxSimilar = 10

// enrol stores a row, with its pictures, alerts and case, in one command.
func (a *attempt) enrol(ctx context.Context) (err error) {
	first := proposal.Event(a.caller, audit.MonitoringImportRow, "session", "")
	first.Reason, first.Facts = a.out.Result, map[string]string{"import": a.of.Id}
	p, u, alerts, err := a.newCommand(ctx, first)
	if err != nil {
		return err
	}
	record := a.applicant.Session
	first.ObjectId, first.Subject = record.Id, record.Subject
	if p.Entry, err = a.sealEntry(u); err != nil {
		return err
	}

	events := append([]*command.Event{first}, alerts...)
	defer func() {
		if !a.isUndecided {
			err = a.store.Discard(err, records.BlobsOf(p.Evidence...)...)
		}
	}()
	var added []*command.Event
	if a.hasPictures && len(a.pictures.files) > 0 {
		if added, err = a.storePictures(ctx, u, p); err != nil {
			return err
		}
	}
	if p.Template == nil {
		return a.commit(ctx, p, append(events, added...))
	}
	for range maxTries {
		if err = a.pacer.inTurn(ctx, a.hasJobs, func() error { return a.commitFace(ctx, p, slices.Concat(events, added)) }); !standing.IsStale(err) {
			break
		}
	}
	return err
}

// newCommand returns the command that puts a row into its record, the person's key, and the events of their alerts. It names both in
// the applicant's session.
func (a *attempt) newCommand(ctx context.Context, first *command.Event) (p *command.ImportCustomer, u *keys.Subject, alerts []*command.Event, err error) {
	p = &command.ImportCustomer{Documents: a.applicant.Documents, Marks: a.marks}
	record := a.applicant.Session
	defer func() { record.Subject = a.found.Subject() }()
	if !a.row.isApplication() {
		p.Monitor, u, alerts, err = a.found.Enrol(ctx, first, len(state.ImportSlots())+1)
		record.Id = a.found.Record().GetId()
		return p, u, alerts, err
	}

	if record.Id == "" {
		if record.Id, _, err = a.store.NewSession(record.Tenant); err != nil {
			return nil, nil, nil, err
		}
	}
	if p.Monitor, u, err = a.found.Describe(record.Id); err == nil && a.row.Status == state.ImportedFraud {
		p.Finding, err = standing.SealImportedFinding(u, record.Id)
	}
	return p, u, nil, err
}

// sealEntry returns what the import adds to the record.
func (a *attempt) sealEntry(u *keys.Subject) (e *command.ImportEntry, err error) {
	r := a.row
	e = &command.ImportEntry{Import: a.of.Id, Pictures: a.hasPictures, Status: r.Status, EndedNs: r.endedNs(), Perpetrator: r.Perpetrator}
	e.Sealed, err = records.SealJSON(u, records.ImportedPlace(a.applicant.Session.Id, a.of.Id), records.ImportedFacts{
		Import:     a.of.Id,
		PEP:        r.PEP,
		LegalBasis: a.of.LegalBasis,
		Face:       opt.Value(a.out.Face),
		Problem:    opt.Value(a.out.Problem),
		Risk:       r.Risk,
		Onboarded:  r.Onboarded,
		LastReview: r.LastReview,
		Expiry:     r.Expiry,
	})
	return e, err
}

func (a *attempt) hasJobs() bool {
	has, _ := state.Read(a.store.State, func(v *state.View) (bool, error) { return v.HasJobs(a.caller.Tenant), nil }) // the commit meets the same error
	return has
}

// storePictures encrypts the pictures and the template, and adds them to p.
func (a *attempt) storePictures(ctx context.Context, u *keys.Subject, p *command.ImportCustomer) (events []*command.Event, err error) {
	if err := a.CheckQuota(a.caller.Tenant); err != nil {
		return nil, err
	}
	record, probe := a.applicant.Session, a.pictures.face
	for _, slot := range slices.Sorted(maps.Keys(a.pictures.files)) {
		file := a.pictures.files[slot]
		kind, _ := format.Detect(file) // it has just been decoded
		e := &command.Evidence{Id: a.store.NewID(id.Evidence), Slot: slot, Class: kind.MediaType()}
		ref, err := a.store.Copies.Put(ctx, u, records.BlobHeader(record, e), bytes.NewReader(file), int64(len(file)))
		if err != nil {
			return nil, records.BlobProblem(err, slot)
		}
		e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
		p.Evidence = append(p.Evidence, e)
		if e.Request, err = a.pictureIndex(record.Id, slot); err != nil {
			return nil, err
		}
		added, err := records.EvidenceEvent(a.caller, u, record, e, new(sha256.Sum256(file))[:])
		if err != nil {
			return nil, err
		}
		events = append(events, added)
	}
	if probe == nil {
		return events, nil
	}
	if p.Template, err = faces.SealTemplates(u, record.Id, probe.Template, probe.Second()); err != nil {
		return nil, err
	}
	if err := faces.AddMean(u, p.Template, probe); err != nil {
		return nil, err
	}
	p.Template.Document, err = a.Standing.TemplateDocument(record.Tenant, a.pictures.document)
	enrolled := proposal.Event(a.caller, audit.TemplateEnrol, "session", record.Id)
	enrolled.Subject, enrolled.Models = record.Subject, []string{probe.Model}
	return append(events, enrolled), err
}

// commitFace searches for the face, and commits p unless another has been enrolled since. A verification on this node waits only
// for the commit.
func (a *attempt) commitFace(ctx context.Context, p *command.ImportCustomer, events []*command.Event) error {
	found, err := a.search(ctx, a.pictures.face)
	if err != nil {
		return err
	}
	a.applicant.Found, p.Searched, p.SearchedApplicants = &found.SearchResult, found.Searched, found.SearchedApplicants
	unlock, err := a.Standing.Galleries.LockTenant(a.caller.Tenant)
	if err != nil {
		return err
	}
	defer unlock()
	return a.commit(ctx, p, events)
}

func (a *attempt) commit(ctx context.Context, p *command.ImportCustomer, events []*command.Event) error {
	if p.Hold, p.Bases = nil, nil; a.basis != nil {
		p.Bases = append(p.Bases, a.basis)
	}
	if !a.row.isApplication() { // which nobody is to approve
		if err := a.Standing.AssessImport(ctx, a.applicant, p); err != nil {
			return err
		}
	}
	answer, err := a.store.Propose(ctx, a.caller, command.Type_IMPORT_CUSTOMER, p, nil, events...)
	a.isUndecided = records.IsUndecided(answer, err)
	if err != nil {
		return err
	}
	if p.Hold != nil {
		a.out.Notes = append(a.out.Notes, "the customer shares a finding, or is on the blocklist")
	}
	return a.cleanUp(a.caller.Tenant, answer)
}

// search looks for a face, and reports the customers who have it. It compares every face: that misses none, and at 100,000
// costs less than to insert the face into the HNSW index and to search that.
func (a *attempt) search(ctx context.Context, probe *faces.Probe) (*faces.Result, error) {
	tenant := a.caller.Tenant
	fpir, err := a.Standing.Policies.FPIR(tenant)
	if err != nil {
		return nil, err
	}
	query := faces.Query{K: faces.MaxAttempts, FPIR: fpir, Subject: a.found.Subject()}
	found, err := a.Standing.Galleries.Search(ctx, tenant, *probe, query)
	if err != nil {
		return nil, err
	}
	if found.Blocklist.Others > 0 {
		return nil, problem.New(problem.ClusterState, "%d faces of the blocklist cannot be compared, so no face can be imported", found.Blocklist.Others).
			WithAdvice("block them again with a picture, or remove them")
	}
	a.out.Similar, a.out.FalsePairs = a.out.Similar[:0], found.Subjects.ThresholdFMR*float64(found.Subjects.Compared)
	for _, c := range slices.Concat(found.Subjects.Candidates, found.Applicants.Candidates) {
		// A customer's face is among the applicants while they have a case.
		if x, err := a.store.Session(tenant, c.ID); err == nil && state.IsOnFile(x) && c.FMR <= found.Subjects.ThresholdFMR && len(a.out.Similar) < maxSimilar {
			a.out.Similar = append(a.out.Similar, api.SimilarCustomer{Subject: c.Subject, Similarity: c.Similarity})
		}
	}
	return found, nil
}

package imports

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Results of a row.
const (
	Created        = "created"
	Updated        = "updated"  // the reference was on file
	Repeated       = "repeated" // this import has brought the row before
	Erased         = "erased"
	Refused        = "refused"
	Expired        = "expired" // the person is past their retention, and is not stored
	Skipped        = "skipped" // only in a report: the row was not sent
	PicturesNeeded = "pictures_needed"
)

// maxTries limits how often a row, and its commit within each of those tries, starts again because the state has changed.
const maxTries = 6

// attempt is one try at importing a row.
type attempt struct {
	*Service
	caller access.Caller
	of     *command.CustomerImport // nil in a dry run
	row    *row
	sent   map[string][]byte

	found     *batch.Row
	record    *command.Session // the monitoring record or the application that the row goes into; nil if there is none yet
	basis     *command.Basis   // of the customer's own rows
	bar       state.PictureBar
	pictures  *pictures
	applicant *standing.Applicant
	marks     *command.Marks // of an application with the status fraud
	// hasPictures means that the record is to have the row's pictures, and areExpired that their retention has ended.
	hasPictures, areExpired bool
	warning                 string // a problem that leaves nothing out, and is not stored
	out                     api.ImportedCustomer

	isUndecided bool // its command may still be applied
}

// Import puts one customer on file or, in a dry run, says what that would do. A row that is refused is no error.
func (s *Service) Import(ctx context.Context, c access.Caller, in Submission) (*api.ImportedCustomer, error) {
	r, customer, err := decodeRow(in.Row, s.store.Now())
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("row")
	}
	if err := in.checkPictures(r); err != nil {
		return nil, err
	}
	for range maxTries {
		a := &attempt{Service: s, caller: c, row: r, sent: in.Pictures, pictures: &pictures{},
			out: api.ImportedCustomer{Notes: []string{}, Similar: []api.SimilarCustomer{}}}
		if a.of, err = s.authorise(ctx, c, &in); err != nil {
			return nil, err
		}
		if err := a.run(ctx, customer); !records.IsListsChanged(err) && !records.IsModelsChanged(err) && !records.ShouldRetry(ctx, err) {
			a.out.Problem = cmp.Or(a.out.Problem, opt.Of(a.warning))
			return &a.out, err
		}
	}
	return nil, problem.New(problem.Unavailable, "verifications keep changing what the row must be compared with").WithAdvice("send it again")
}

// authorise returns the open import that a row belongs to, or nil for a dry run.
func (s *Service) authorise(ctx context.Context, c access.Caller, in *Submission) (*command.CustomerImport, error) {
	if err := s.checkSupported(ctx, c); err != nil || in.Import == "" {
		return nil, err
	}
	of, err := s.load(c.Tenant, in.Import)
	if err != nil {
		return nil, err
	}
	if !state.AcceptsRows(of, s.store.Now().UnixNano()) {
		return nil, proposal.Refusal(state.CustomerImportState)
	}
	return of, in.checkProof(of)
}

func (a *attempt) run(ctx context.Context, customer *customerfile.Customer) (err error) {
	isVouched := a.of.GetApprovedBy() != nil || (a.of == nil && len(a.row.Pictures) > 0) // only pictures make an import take two people
	if a.found, err = a.Batch.Find(a.caller, customer, isVouched); err != nil {
		return err
	}
	if err := a.store.State.View(a.readFile); err != nil {
		return err
	}
	switch {
	case a.out.Result == Erased || a.out.Result == Expired:
		return nil
	case a.out.Result == Repeated:
		err = a.recall()
	case a.row.isApplication():
		err = a.examineApplication(ctx)
	default:
		err = a.examine(ctx)
	}
	if err != nil || a.out.Result == PicturesNeeded {
		return err
	}
	if a.of == nil {
		return a.auditReading(ctx, "dry_run")
	}
	if !a.row.isApplication() {
		if err := a.found.Screen(ctx); err != nil {
			return err
		}
	}
	if a.out.Result == Repeated || a.out.Result == Refused {
		err = a.auditReading(ctx, a.out.Result)
	} else {
		err = a.enrol(ctx)
	}
	if err != nil {
		return err
	}
	return a.report(ctx)
}

// readFile sets the result as far as it follows from the state alone.
func (a *attempt) readFile(v *state.View) (err error) {
	tenant, subject := a.caller.Tenant, a.found.Subject()
	a.record = a.found.Record()
	if a.row.isApplication() {
		if a.record, err = findApplication(v, tenant, subject); err != nil {
			return err
		}
	}
	switch {
	case subject == "" && v.WasErased(tenant, a.found.Index()):
		a.out.Result = Erased
	case subject == "":
		a.out.Result = Created
		err = a.applyRetention(v)
	case state.ImportEntry(a.record, a.of.GetId()) != nil:
		a.out.Result = Repeated
	case a.hasReturned(v):
		a.out.Result = Erased
	default:
		a.out.Result, a.basis = Updated, v.Basis(tenant, []string{subject}, nil)
		a.bar, err = v.PictureBar(tenant, subject)
		err = cmp.Or(err, a.noteStatus(v))
		if was := a.found.Record(); was != nil {
			if is, _ := v.Session(tenant, was.Id); is.GetRevision() != was.Revision { // so the basis would not cover what was read
				return proposal.Refusal(state.SearchAgain)
			}
		}
	}
	a.out.Subject = opt.Of(subject)
	return err
}

// hasReturned reports whether the reference was erased, and has got a new subject since the import was proposed. The row then
// still has the data that was erased.
func (a *attempt) hasReturned(v *state.View) bool {
	u, _ := v.Subject(a.caller.Tenant, a.found.Subject()) // PictureBar meets the same error
	return a.of != nil && u.GetCreatedNs() >= a.of.Proposal.GetAtNs() && v.WasErased(a.caller.Tenant, a.found.Index())
}

// recall reports what became of a repeated row's pictures the first time.
func (a *attempt) recall() error {
	u, err := a.store.SubjectKey(a.caller.Tenant, a.found.Subject())
	if err != nil {
		return err
	}
	all, err := records.OpenImportedFacts(u, a.record)
	for _, f := range all {
		if f.Import == a.of.Id {
			a.out.Face, a.out.Problem = opt.Of(f.Face), opt.Of(f.Problem)
		}
	}
	return err
}

// examine decides whether the row may be stored, and with which pictures.
func (a *attempt) examine(ctx context.Context) (err error) {
	identity := measurement.IdentitiesOf(a.found.Query())
	hasThem, err := a.hasSamePictures()
	switch {
	case err != nil || len(a.row.Pictures) == 0 || a.areExpired:
	case a.bar == state.BarWithdrawn:
		a.pictures.leaveOut("the customer has withdrawn their consent")
	case hasThem:
		a.out.Face = new(faceSource(a.row.Pictures[state.SlotSelfie] != ""))
	case len(a.sent) == 0:
		a.out.Result = PicturesNeeded
		return nil
	default:
		err = a.inBackground(ctx, a.caller.Tenant, func(ctx context.Context) (err error) {
			a.pictures, err = a.examinePictures(ctx, a.caller.Tenant, a.sent, identity)
			return err
		})
	}
	if err != nil {
		return err
	}
	if err := a.setApplicant(identity); err != nil {
		return err
	}
	conflicts, err := a.Standing.CompareImport(ctx, a.applicant)
	a.resolve(conflicts)
	if a.out.Result == Updated && a.out.Face == nil && len(a.pictures.problems) > 0 && state.HasImportedFace(a.found.Record()) {
		a.out.Notes = append(a.out.Notes, "the face of the earlier import stays on file, but no longer re-authenticates")
	}
	if scan := a.pictures.document; standing.CertainIdentity(scan) != nil && person.Differ(identity, measurement.IdentityOf(scan)) != person.SameIdentity {
		a.found.AlsoScreen(measurement.HolderQuery(scan))
	}
	a.out.Problem, a.hasPictures = opt.Of(strings.Join(a.pictures.problems, "; ")), a.out.Face != nil
	return cmp.Or(err, a.setApplicant(identity))
}

func (a *attempt) setApplicant(identity []person.Identity) (err error) {
	record := cmp.Or(a.record, &command.Session{Tenant: a.caller.Tenant, Subject: a.found.Subject(), Kind: state.KindMonitoring})
	a.applicant = &standing.Applicant{Session: record, Face: a.pictures.face, Identities: [][]person.Identity{identity}}
	a.applicant.Documents, err = a.Standing.DocumentIndex(a.caller.Tenant, a.pictures.document)
	return err
}

// resolve lets what is on file prevail.
func (a *attempt) resolve(c standing.ImportConflicts) {
	switch {
	case c.Identity:
		a.refuse("this reference is on file with a wholly different name and date of birth")
	case a.found.IsOtherPerson():
		a.refuse("an earlier file had a wholly different identity for this reference; if that is wrong, undo its import, " +
			"end the customer's monitoring, and send this row with a picture")
	case len(a.found.Record().GetImported().GetEntries()) >= state.MaxImportEntries:
		a.refuse("the customer has been part of too many imports")
	case a.pictures.face == nil:
	case c.Face:
		a.pictures.leaveOut("this reference is on file with another face")
	case c.Holder != "":
		a.pictures.leaveOut("this document is on file with another face, so check session " + c.Holder)
	case a.bar == state.BarVerified:
		a.pictures, a.out.Notes = &pictures{}, append(a.out.Notes, "the customer keeps their verified face")
	case a.bar == state.BarEvidence:
		a.pictures.leaveOut("a hold, a case or a finding needs the pictures of an earlier import")
	case a.wouldLosePicture():
		a.pictures.leaveOut("an earlier import has stored a photograph or a side of the document that this row lacks")
	default:
		a.out.Face = new(faceSource(a.pictures.files[state.SlotSelfie] != nil))
		if state.HasImportedFace(a.found.Record()) {
			a.out.Notes = append(a.out.Notes, "the pictures replace those of an earlier import")
		}
		if c.Replaced {
			a.warning = "the row replaces an imported face by another person's; check that it is the right one"
		}
		if len(c.Passed) > 0 {
			a.warning += ". The earlier one has passed these re-authentications: " + strings.Join(c.Passed, ", ")
		}
	}
}

// wouldLosePicture reports whether the row's pictures would delete one without replacing it. They are checked, and so replaced, together.
func (a *attempt) wouldLosePicture() bool {
	record := a.found.Record()
	return state.HasImportedFace(record) && slices.ContainsFunc(state.ImportSlots(), func(slot string) bool {
		return state.EvidenceIn(record, slot) != nil && a.pictures.files[slot] == nil
	})
}

func (a *attempt) refuse(why string) {
	a.out.Result, a.out.Face = Refused, nil
	a.pictures.leaveOut(why)
}

// hasSamePictures reports whether an earlier import has stored exactly the row's pictures, as with most rows of a corrected file.
func (a *attempt) hasSamePictures() (bool, error) {
	record := a.record
	if !state.HasImportedPictures(record) {
		return false, nil
	}
	for _, slot := range state.ImportSlots() {
		index, err := a.pictureIndex(record.Id, slot)
		if err != nil || !bytes.Equal(index, state.EvidenceIn(record, slot).GetRequest()) {
			return false, err
		}
	}
	return true, nil
}

// pictureIndex returns the blind index of the row's picture in a slot, or nil if it has none.
func (a *attempt) pictureIndex(record, slot string) ([]byte, error) {
	t, err := a.store.TenantKey(a.caller.Tenant)
	if err != nil || a.row.Pictures[slot] == "" {
		return nil, err
	}
	return t.BlindIndex("evidence", []byte(record+slot+a.row.Pictures[slot]))
}

// auditReading records a row that changes nothing, because its answer says something about what is on file.
func (a *attempt) auditReading(ctx context.Context, reason string) error {
	e := proposal.Event(a.caller, audit.MonitoringImportRow, "request", a.caller.Request)
	e.Subject, e.Reason = a.found.Subject(), reason
	return a.store.Record(ctx, a.caller, e)
}

// report adds the screening's outcome, and the duplicates of a face that was on file already.
func (a *attempt) report(ctx context.Context) error {
	a.Standing.FollowUp(ctx, a.caller.Tenant, a.found.Subject())
	if a.row.isApplication() {
		a.out.Subject = opt.Of(a.found.Subject())
		return nil
	}
	result, note, caseID, err := a.found.Outcome()
	a.out.Subject, a.out.Screening, a.out.Case = opt.Of(a.found.Subject()), &result, opt.Of(caseID)
	a.out.Notes = slices.DeleteFunc(append(a.out.Notes, note), func(text string) bool { return text == "" })
	if err != nil || a.out.Face == nil || a.pictures.face != nil {
		return err
	}
	stored, err := a.Standing.Faces.SelfieOf(ctx, a.found.Record())
	if stored != nil && err == nil {
		_, err = a.search(ctx, stored)
	}
	return err
}

package imports

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has the rows of people whom the bank has not accepted. Their pictures need not agree with each other, or with what is on
// file, because that may be why.

// findApplication returns nil if a subject, which may be empty, has none.
func findApplication(v *state.View, tenant, subject string) (*command.Session, error) {
	if subject == "" {
		return nil, nil
	}
	x, err := v.Application(tenant, subject)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return x, err
}

// examineApplication decides with which pictures the row is stored, and what a finding is attached to.
func (a *attempt) examineApplication(ctx context.Context) error {
	isFraud := a.row.Status == state.ImportedFraud
	hasThem, err := a.hasSamePictures()
	if err == nil && a.record != nil {
		a.bar, err = a.findApplicationBar()
	}
	var isProven bool
	switch {
	case err != nil:
	case len(a.record.GetImported().GetEntries()) >= state.MaxImportEntries:
		a.refuse("the person has been part of too many imports")
	case len(a.row.Pictures) == 0 || a.areExpired:
	case a.bar == state.BarWithdrawn:
		a.pictures.leaveOut("the person has withdrawn their consent")
	case a.bar == state.BarEvidence && a.record != nil:
		a.pictures.leaveOut("a hold, a case or a finding needs the pictures of an earlier import")
	case hasThem && (!isFraud || state.ImportedStatus(a.record) == state.ImportedFraud):
		a.hasPictures = true
	case len(a.sent) == 0:
		a.out.Result = PicturesNeeded
		return nil
	default:
		err = a.inBackground(ctx, a.caller.Tenant, func(ctx context.Context) (err error) {
			isProven, err = a.examinePresenter(ctx)
			return err
		})
	}
	if err := cmp.Or(err, a.setApplicant(measurement.IdentitiesOf(a.found.Query()))); err != nil {
		return err
	}

	a.hasPictures = a.hasPictures || len(a.pictures.files) > 0
	a.out.Problem = opt.Of(strings.Join(a.pictures.problems, "; "))
	if !isFraud || a.out.Result == Refused {
		return nil
	}
	return a.markFraud(ctx, isProven)
}

func (a *attempt) findApplicationBar() (state.PictureBar, error) {
	var pictures [][]byte
	for slot := range a.row.Pictures {
		index, err := a.pictureIndex(a.record.Id, slot)
		if err != nil {
			return 0, err
		}
		pictures = append(pictures, index)
	}
	return state.Read(a.store.State, func(v *state.View) (state.PictureBar, error) {
		return v.ApplicationBar(a.record.Tenant, a.record.Subject, a.record, pictures)
	})
}

// examinePresenter keeps the pictures that were sent, unless one cannot be read. For a finding, it also takes the document and the
// selfie's face. The portrait may be the victim's.
func (a *attempt) examinePresenter(ctx context.Context) (isProven bool, err error) {
	set, err := a.Standing.Models.Current()
	if err != nil {
		return false, err
	}
	verifier, err := a.verifier(a.caller.Tenant, set.Active)
	if err != nil {
		return false, err
	}

	in, isFraud := evidenceOf(a.sent), a.row.Status == state.ImportedFraud
	var scan measurement.FiledFace
	var selfie measurement.Presenter
	a.pictures.files = maps.Clone(a.sent)
	if in.Document != nil || in.DocumentBack != nil {
		scan, err = verifier.FindFiledFace(ctx, measurement.Evidence{Document: in.Document, DocumentBack: in.DocumentBack})
		err = a.dropUnreadable(err, records.FromDocument, state.SlotFront, state.SlotBack)
	}
	if in.Selfie != nil && err == nil {
		selfie, err = verifier.FindPresenter(ctx, in.Selfie, scan)
		err = a.dropUnreadable(err, records.FromPhotograph, state.SlotSelfie)
	}
	if err != nil || !isFraud {
		return false, err
	}

	a.pictures.document = scan.Document
	if selfie.Template.Vector != nil {
		second := a.secondTemplate(ctx, a.caller.Tenant, set, a.pictures)
		a.pictures.face = &faces.Probe{Template: selfie.Template, Second: func() face.Template { return second }}
	} else if selfie.Fault != "" {
		a.out.Notes = append(a.out.Notes, "the photograph "+selfie.Fault)
	}
	return selfie.IsProven, ctx.Err()
}

// dropUnreadable leaves out the pictures in some slots if err says that they cannot be read, and returns any other error.
func (a *attempt) dropUnreadable(err error, name string, slots ...string) error {
	unusable, ok := errors.AsType[*measurement.InputError](err)
	if !ok {
		return err
	}
	for _, slot := range slots {
		delete(a.pictures.files, slot)
	}
	a.out.Notes = append(a.out.Notes, fmt.Sprintf("the %s cannot be read, and is left out: %v", name, unusable.Err))
	return nil
}

// markFraud sets what the row's finding is attached to, and says so if that is no face.
func (a *attempt) markFraud(ctx context.Context, isProven bool) error {
	a.applicant.SelfieDigest = func() []byte { return new(sha256.Sum256(a.sent[state.SlotSelfie]))[:] }
	marks, err := a.Standing.MarkApplication(ctx, a.applicant, isProven, a.row.Documents)
	if err != nil {
		return err
	}
	if a.pictures.face != nil && a.applicant.Face == nil {
		a.pictures.face, a.out.Notes = nil, append(a.out.Notes, "the photograph is the same file as another customer's")
	}

	a.marks = marks
	if len(a.pictures.files) == 0 && a.record.GetMarks() != nil { // its pictures stay, and so does what they show
		a.marks = proto.CloneOf(a.record.Marks)
		a.marks.Documents, a.marks.OtherIdentity = marks.Documents, marks.OtherIdentity
	}
	if a.marks.Live || a.marks.Unproven {
		a.out.Face = new(records.FromPhotograph)
	} else {
		a.out.Notes = append(a.out.Notes, "the finding has no face, and holds only the reference and the document")
	}
	return nil
}

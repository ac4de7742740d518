package session

import (
	"context"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/engine/chip"
	"gatehouse/engine/picture/format"
	"gatehouse/store/state"
)

// storeTimeout limits how long files are stored after their sender has left. The largest take a few seconds.
const storeTimeout = time.Minute

// File is evidence that is in memory, so that it can be checked before anything is stored.
type File struct {
	Slot string
	Data []byte
	Chip *chip.Files // in place of Data, for the chip's slot
}

// CheckFile returns an error if Put would refuse the picture, or if it cannot be decoded. It stores nothing.
func (s *Service) CheckFile(ctx context.Context, c access.Caller, f File) error {
	head := f.Data[:min(len(f.Data), format.SniffLen)]
	if len(head) == 0 {
		return problem.New(problem.NotAPicture, "the file is empty").WithField(f.Slot)
	}
	if _, ok := format.Detect(head); !ok {
		return problem.New(problem.NotAPicture, "the file is not a %s picture", format.Names()).WithField(f.Slot)
	}
	_, most, err := s.checkFormat(f.Slot, "", head)
	switch {
	case err != nil:
	case int64(len(f.Data)) > most:
		err = tooLargeError(f.Slot, most)
	case c.Test == state.SpecimenTenant:
		_, err = s.identifySpecimen(ctx, f.Slot, f.Data)
	default:
		_, err = s.engine.DecodePages(ctx, f.Data)
	}
	return analysis.PictureProblem(err, f.Slot)
}

// Start creates a session with files that CheckFile or CheckChip has accepted, submits it unless it awaits the chip, and returns
// its ID. A repeated request continues the session of the first.
func (s *Service) Start(ctx context.Context, c access.Caller, r Request, files []File, awaitsChip bool, idem *proposal.Idempotency) (string, error) {
	again, err := proposal.LookupReplay(s.store.State, c.Client, idem)
	if err == nil && again == nil {
		err = s.Admit(c, r.Batch)
	}
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout) // a closed browser must not leave half a session
	defer cancel()
	made, err := s.Create(ctx, c, r, idem)
	if err != nil {
		return "", err
	}
	row, err := s.store.Session(c.Tenant, made.Id)
	if err != nil {
		return "", err
	}
	missing := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return state.EvidenceIn(row, f.Slot) != nil })
	switch {
	case len(missing) > 0:
		err = s.Complete(ctx, c, made.Id, Handover{Files: missing, AwaitsChip: awaitsChip}, nil)
	case !awaitsChip:
		err = s.SubmitIfComplete(ctx, c, made.Id)
	}
	return made.Id, err
}

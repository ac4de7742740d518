package session

import (
	"context"
	"io"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// chipPortrait decodes the picture in the DG2 of a session's chip. Whether that is authentic is in the session's result.
func (s *Service) chipPortrait(ctx context.Context, c access.Caller, session string) (*picture.Picture, error) {
	e, r, err := s.Chip(ctx, c, session, state.SlotChip)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := s.store.Memory.Acquire(ctx, e.Size); err != nil {
		return nil, err
	}
	defer s.store.Memory.Release(e.Size)
	archive, err := io.ReadAll(r)
	if err != nil {
		return nil, records.BlobProblem(err, state.SlotChip)
	}
	files, err := records.UnpackChip(archive)
	if err != nil {
		return nil, err
	}
	portrait, err := files.Portrait()
	if err != nil {
		return nil, problem.New(problem.NotFound, "the chip has no portrait that can be read").WithCause(err)
	}
	pages, err := s.engine.DecodePagesForDisplay(ctx, portrait)
	if err != nil {
		return nil, analysis.PictureProblem(err, state.SlotChip)
	}
	return pages[0], nil
}

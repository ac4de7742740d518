package session

import (
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// rectifiedWidth is the width of a rectified document in pixels. With its margins, it fits the console's 1600.
const rectifiedWidth = 1480

// Rectified returns the document in a slot as if it had been scanned, or the problem NotFound if the verification found
// no outline in that picture. It is computed from the evidence on each request, and so is audited and erased with it.
func (s *Service) Rectified(ctx context.Context, c access.Caller, session, slot string) (*picture.Picture, error) {
	row, found, err := s.loadPlaces(ctx, c, session)
	if err != nil {
		return nil, err
	}
	evidence := state.EvidenceIn(row, slot).GetId()
	outlines := found.Outlines[evidence]
	if outlines == nil {
		return nil, problem.New(problem.NotFound, "no outline of a document was found in the picture").WithAdvice("look at the original")
	}
	pages, err := s.decodePages(ctx, c, session, evidence)
	if err != nil {
		return nil, err
	}
	for i, o := range outlines[:min(len(outlines), len(pages))] {
		if o != nil {
			pages[i] = o.Rectify(pages[i], rectifiedWidth).Picture
		}
	}
	return picture.StackVertically(pages), nil
}

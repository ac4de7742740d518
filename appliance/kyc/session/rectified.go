package session

import (
	"context"
	"math"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

const (
	// cardRatio is the aspect ratio of ID-1 (ISO/IEC 7810).
	cardRatio = 85.6 / 53.98
	// pageRatio is that of ID-3, a passport's page. ID-2, at 105 × 74 mm, differs from it by a thousandth.
	pageRatio = 125.0 / 88
	// rectifiedSide is the long side of a rectified document in pixels. With its margins, it fits the console's 1600.
	rectifiedSide = 1480
	// rectifiedMargin shows about 3 mm around a card, so that a reviewer sees its edge even if the outline is a little off.
	rectifiedMargin = 50
)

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
			pages[i] = rectify(pages[i], o, found.aspectRatio())
		}
	}
	return picture.StackVertically(pages), nil
}

// aspectRatio returns the ratio of the document's long side to its short one. The outline cannot tell it, because
// perspective shortens either side.
func (p *storedPlaces) aspectRatio() float64 {
	d := p.Document
	switch {
	case d.MRZ.Format == mrz.TD1, d.MRZ.Format == mrz.IDL:
		return cardRatio
	case d.MRZ.Format != "", d.Type == document.Passport, d.Type == document.Visa:
		return pageRatio
	}
	return cardRatio
}

// rectify returns what lies in and closely around an outline. What the picture cuts off is black.
func rectify(p *picture.Picture, o *document.Outline, ratio float64) *picture.Picture {
	width, height := float64(rectifiedSide), math.Round(rectifiedSide/ratio)
	if turned := (document.Outline{o[1], o[2], o[3], o[0]}); turned.Width() > o.Width() { // Some licences are read upright.
		width, height = height, width
	}
	const first = 0.5 - rectifiedMargin // the centre of the first pixel, from the outline's corner
	toSquare := picture.Affine(1/width, 0, first/width, 0, 1/height, first/height)
	return p.Extract(int(width)+2*rectifiedMargin, int(height)+2*rectifiedMargin, toSquare.Then(o.Transform(p)), picture.Black)
}

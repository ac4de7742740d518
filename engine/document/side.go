package document

import (
	"context"
	"maps"
	"math"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// side is one picture of a document while it is read.
type side struct {
	*Document
	*memo
	options Options
	layouts *layout.Catalogue
	whole   *scene
	// candidates are the document's possible outlines in whole, best first, and sheets hold the print that counts.
	candidates []scoredQuad
	sheets     []*sheet
}

// location is what locate has found.
type location struct {
	found   *candidate // nil if there is no MRZ
	others  int
	quality Quality
	bill    bill // for the search
}

func (r *Reader) newSide(scan *Scan, o Options) *side {
	d := &Document{Type: Unknown, Text: []Text{}, Fields: map[string]Field{}, Conflicts: []Conflict{}, today: o.Today}
	return &side{Document: d, memo: scan.take(r.models), options: o, layouts: r.layouts, whole: scan.scene}
}

// locate finds the MRZ, if there is one, and the outline around it.
func (s *side) locate(ctx context.Context) (err error) {
	if s.location == nil {
		s.work.begin(pictureBudget, bill{})
		found := s.search(ctx)
		if err := s.work.failure(ctx); err != nil {
			return err
		}
		s.location, found.bill = found, s.work.bill
	}
	budget := float64(pictureBudget)
	if s.options.Text == TextAlways && s.location.bill.total <= budget {
		budget += allTextBudget
	}
	s.work.begin(budget, s.location.bill)
	s.Quality, s.OtherZones = maps.Clone(s.location.quality), s.location.others
	found := s.location.found
	if found == nil {
		return nil
	}
	if s.Mirrored = found.mirrored; s.Mirrored {
		s.readMirrorImage()
	}
	s.MRZ, s.Place = new(found.Reading), &MRZLocation{}
	if s.MRZ.Fields, err = mrz.Parse(found.Format, found.Lines, s.today); err != nil {
		return err
	}
	s.Country, s.Type = s.MRZ.Fields.Issuer, typeOf(found.Format, s.MRZ.Fields.DocumentCode)
	s.fillFields()
	s.Trusted = s.isTrusted()
	k := s.whole.original.Reduction()
	for i, corner := range found.place {
		s.Place[i] = [2]float64{k * corner.x, k * corner.y}
	}
	pitch := k * found.place.right().length() / float64(found.Format.Length())
	s.Quality[Resolution] = Measurement{pitch, "px/char", pitch >= minResolution}
	s.candidates = s.whole.aroundMRZ(found.place, found.Format)
	s.measureOutlined()
	return nil
}

// search looks for the MRZ. Most are found as dark bands, and most other pictures are plainly the front of a card. Only the rest is
// searched everywhere.
func (s *side) search(ctx context.Context) *location {
	l := &location{quality: measureQuality(s.whole.p)}
	if s.whole.isTooSmall() {
		return l
	}
	search := findMRZ(ctx, s.work, s.whole)
	if !search.isLocated() && (search.hasTrace() || !s.clearestPage(ctx).isFront()) {
		search.tryVariants(ctx)
		if !search.isLocated() {
			search.tryLines(ctx, s.whole.view, s.wholeLines(ctx))
		}
	}
	if l.found = search.result(); l.found != nil {
		if l.found.mirrored {
			s.readMirrorImage()
		}
		l.others = search.countOthers(ctx, s.whole)
	}
	return l
}

func (s *side) readMirrorImage() {
	if s.mirror == nil {
		s.mirror = newScene(s.whole.original, true)
	}
	s.whole, s.candidates = s.mirror, nil
}

// textsOf returns the legible lines of a sheet, for the caller.
func (s *side) textsOf(sh *sheet) []Text {
	out := []Text{}
	for _, l := range sh.legibleLines() {
		best := l.readings[0]
		out = append(out, Text{best.text, math.Round(1000*best.score) / 1000, l.through(sh.toWhole).boundingBox(s.whole.original.Reduction())})
	}
	return out
}

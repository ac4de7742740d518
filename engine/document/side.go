package document

import (
	"context"
	"maps"
	"math"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/mrzscan"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
)

// side is one picture of a document while it is read.
type side struct {
	*Document
	*memo
	options Options
	layouts *layout.Catalogue
	whole   *outline.Scene
	// candidates are the document's possible outlines in whole, best first, and sheets hold the print that counts.
	candidates []outline.Candidate
	sheets     []*printed.Sheet
}

// location is what locate has found.
type location struct {
	found      *mrzscan.Candidate // nil if there is no MRZ
	transcript []string           // what looked like one
	others     int
	quality    Quality
	bill       ocr.Bill // for the search
}

func (r *Reader) newSide(scan *Scan, o Options) *side {
	d := &Document{Type: Unknown, Text: []Text{}, Fields: map[string]Field{}, Conflicts: []Conflict{}, today: o.Today}
	return &side{Document: d, memo: scan.take(r.models), options: o, layouts: r.layouts, whole: scan.scene}
}

// locate finds the MRZ, if there is one, and the outline around it.
func (s *side) locate(ctx context.Context, budget float64) error {
	if s.location == nil {
		s.work.Begin(budget, ocr.Bill{})
		found := s.search(ctx)
		if err := s.work.Failure(ctx); err != nil {
			return err
		}
		s.location, found.bill = found, s.work.Bill
	}
	s.work.Begin(budget, s.location.bill)
	s.Quality, s.OtherZones = maps.Clone(s.location.quality), s.location.others
	found := s.location.found
	if found == nil || found.IsForced() {
		s.InvalidMRZ = mrz.Diagnose(s.location.transcript, s.today)
	}
	if found == nil {
		return nil
	}
	if s.Mirrored = found.Mirrored; s.Mirrored {
		s.readMirrorImage()
	}
	if err := s.setMRZ(found.Reading); err != nil {
		return err
	}
	s.Place = &MRZLocation{}
	k := s.whole.Original.Reduction()
	for i, corner := range found.Place {
		s.Place[i] = [2]float64{k * corner.X, k * corner.Y}
	}
	pitch := k * found.Place.Right().Length() / float64(found.Format.Length())
	s.Quality[Resolution] = Measurement{pitch, "px/char", pitch >= minResolution}
	s.candidates = s.whole.AroundMRZ(found.Place, found.Format)
	s.measureOutlined()
	return nil
}

// setMRZ makes a reading the document's only source.
func (d *Document) setMRZ(r mrz.Reading) (err error) {
	r.Fields, err = mrz.Parse(r.Format, r.Lines, d.today)
	if err != nil {
		return err
	}
	d.MRZ, d.Fields = &r, map[string]Field{}
	d.Country, d.Type = r.Fields.Issuer, typeOf(r.Format, r.Fields.DocumentCode)
	d.fillFields()
	d.Trusted = d.isTrusted()
	return nil
}

// search looks for the MRZ. Most are found as dark bands, and most other pictures are plainly the front of a card. Only the rest is
// searched everywhere.
func (s *side) search(ctx context.Context) *location {
	l := &location{quality: measureQuality(s.whole.Picture)}
	if s.whole.IsTooSmall() {
		return l
	}
	search := mrzscan.Find(ctx, s.work, s.whole)
	isLoneFront := func() bool {
		p := s.clearestPage(ctx)
		return p.IsFront() && p.outlines[0].Score >= outline.MinAlone && !search.HasTextBeside(p.outlines[0].Quad)
	}
	if !search.IsLocated() && (search.HasTrace() || !isLoneFront()) {
		search.Widen(ctx, s.wholeLines)
	}
	l.transcript = search.Transcript()
	if l.found = search.Result(); l.found != nil {
		if l.found.Mirrored {
			s.readMirrorImage()
		}
		l.others = search.CountOthers(ctx, s.whole)
	}
	return l
}

func (s *side) readMirrorImage() {
	if s.mirror == nil {
		s.mirror = outline.NewScene(s.whole.Original, true)
	}
	s.whole, s.candidates = s.mirror, nil
}

// textsOf returns the legible lines of a sheet, for the caller.
func (s *side) textsOf(sh *printed.Sheet) []Text {
	out := []Text{}
	for _, l := range sh.LegibleLines() {
		best := l.Readings[0]
		out = append(out, Text{best.Text, math.Round(1000*best.Score) / 1000, l.Through(sh.ToWhole).BoundingBox(s.whole.Original.Reduction())})
	}
	return out
}

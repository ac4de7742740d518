package mrzscan

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// Limits of the search for the one-line MRZ of a driving licence.
const (
	maxLicenceLines = 8  // the longest lines are tried
	minLicenceRatio = 10 // length over height
)

// FindLicenceLine returns a line that is fully visible, names a country and has a correct check digit without
// a repair, or nil.
func FindLicenceLine(ctx context.Context, w *ocr.Work, p *picture.Picture, boxes []geom.Box) *Candidate {
	lines := slices.DeleteFunc(joinIntoLines(boxes), func(b geom.Box) bool { return b.Ratio() < minLicenceRatio })
	slices.SortStableFunc(lines, func(a, b geom.Box) int { return cmp.Compare(b.Long, a.Long) })
	s := newStackReader(w, p)
	for _, l := range lines[:min(len(lines), maxLicenceLines)] {
		for _, flipped := range []bool{false, true} {
			c := s.readAsLicenceLine(ctx, l, flipped)
			if c != nil && c.Valid && c.Listed && c.misfits() == 0 && c.CheckDigitRepairs() == 0 && c.Score > minLicenceScore {
				return c
			}
		}
	}
	return nil
}

// readAsLicenceLine reads a line in one direction. The fast model rules out ordinary text first.
func (s *stackReader) readAsLicenceLine(ctx context.Context, l geom.Box, flipped bool) (best *Candidate) {
	const likeOCRB = 0.75 // The headings of the tuning cards reach 0.72.
	for _, model := range []*ocr.Recogniser{s.work.MRZ, s.work.General} {
		e := s.emissions(ctx, model, ocr.Crop{Flipped: flipped, Stretch: 1}, l)
		if _, confidence := e[0].decodeGreedy(); confidence < likeOCRB {
			break
		}
		found := decodeAs(mrz.IDL, e)
		if found == nil || !found.Listed {
			break
		}
		found.lines, found.flipped = []geom.Box{l}, flipped
		if found = found.verifyGlyphs(s.p); model == s.work.First {
			continue
		}
		if found.Trusted {
			return found
		}
		if best == nil || found.rank > best.rank {
			best = found
		}
	}
	return best
}

// minLicenceScore, in nats per character, refuses a line that the grammar has changed by more than a look-alike.
const minLicenceScore = -0.2

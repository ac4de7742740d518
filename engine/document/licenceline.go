package document

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Limits of the search for the one-line MRZ of a driving licence.
const (
	maxLicenceLines = 8  // the longest lines are tried
	minLicenceRatio = 10 // length over height
)

// findLicenceLine returns a line that is fully visible, names a country and has a correct check digit without
// a repair, or nil.
func findLicenceLine(ctx context.Context, w *work, p *picture.Picture, boxes []box) *candidate {
	lines := slices.DeleteFunc(joinIntoLines(boxes), func(b box) bool { return b.ratio() < minLicenceRatio })
	slices.SortStableFunc(lines, func(a, b box) int { return cmp.Compare(b.long, a.long) })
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
func (s *stackReader) readAsLicenceLine(ctx context.Context, l box, flipped bool) (best *candidate) {
	for _, model := range []*recogniser{s.work.mrzOnly, s.work.general} {
		found := decodeAs(mrz.IDL, s.emissions(ctx, model, crop{flipped: flipped, stretch: 1}, l))
		if found == nil || !found.Listed || found.Score < 3*minLicenceScore {
			break
		}
		found.lines, found.flipped = []box{l}, flipped
		if found = found.verifyGlyphs(s.p); found.Trusted {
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

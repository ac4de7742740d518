package document

import (
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// findMRZFallback searches for an MRZ with coloured ink removed and then, if lines is set, in the mirror
// image, which webcam programs often save. It returns nil if it finds no clear MRZ.
func (r *Reader) findMRZFallback(ctx context.Context, p *picture.Picture, lines bool) (*candidate, error) {
	found, err := r.quickSearch(ctx, removeColouredInk(p))
	if err != nil || found != nil || !lines {
		return found, err
	}
	if found, err = r.quickSearch(ctx, p.Mirror()); found != nil {
		found.mirrored = true
	}
	return found, err
}

// quickSearch searches for an MRZ using only the band finder and one crop.
func (r *Reader) quickSearch(ctx context.Context, p *picture.Picture) (*candidate, error) {
	s, o := r.newSearch(p, cropVariants[:1]), &detections{p: p}
	for quarters := range 2 {
		if done, err := s.tryStacks(ctx, o.bands(quarters)); err != nil || done {
			return s.plausibleBest(), err
		}
	}
	return s.plausibleBest(), nil
}

// plausibleBest returns the best candidate, or nil if that may not be an MRZ. In that case the text detector
// may find a better candidate.
func (s *mrzSearch) plausibleBest() *candidate {
	if s.best == nil || !s.best.gridFound || !s.best.isPlausible() {
		return nil
	}
	return s.best
}

// rereadHidden reads a partly hidden MRZ again, and returns the best reading. It removes coloured ink, such as a stamp. If an end of a
// line is hidden, it also looks beyond the ends: faint fillers break a band, and its last few characters are then too short to be found.
func (r *Reader) rereadHidden(ctx context.Context, p *picture.Picture, best *candidate) (*candidate, error) {
	const longer = 1.25 // five characters at each end
	s := r.newSearch(removeColouredInk(p), cropVariants[:1])
	lines := slices.Clone(best.lines)
	if best.flipped { // search.readStack reverses the lines again
		slices.Reverse(lines)
	}
	for range 2 {
		found, err := s.readStack(ctx, lines, crop{flipped: best.flipped, stretch: 1})
		if err != nil {
			return best, err
		}
		if found != nil {
			if found = found.verifyGlyphs(s.p); found.gridFound && len(found.Hidden) < len(best.Hidden) {
				best = found
			}
		}
		if !slices.ContainsFunc(best.Hidden, func(h mrz.HiddenChar) bool { return h.Pos == 0 || h.Pos == best.Format.Length()-1 }) {
			break
		}
		lines = slices.Clone(lines)
		for i := range lines {
			lines[i].long *= longer
		}
	}
	return best, nil
}

// removeColouredInk returns a copy of p with only the brightest channel of each pixel. Coloured ink is as
// bright as paper in its own channel, while black print is dark in all channels.
func removeColouredInk(p *picture.Picture) *picture.Picture {
	out := *p
	out.Pix = make([]byte, len(p.Pix))
	for i := 0; i+2 < len(p.Pix); i += 3 {
		v := max(p.Pix[i], p.Pix[i+1], p.Pix[i+2])
		out.Pix[i], out.Pix[i+1], out.Pix[i+2] = v, v, v
	}
	return &out
}

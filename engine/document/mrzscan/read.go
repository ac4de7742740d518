package mrzscan

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// Parameters of the MRZ search, tuned on 16 photographs of specimens.
const (
	minGreedy      = 24   // minimum characters in the longest line of an MRZ
	minConfidence  = 0.35 // minimum confidence of that line
	agreeScore     = -0.02
	lengthSlack    = 0.2 // tolerance for the greedy reading, as a fraction of the format's length
	lengthSlackMin = 4
)

// cropVariants are the crops to try, in order, until a reading is trusted.
var cropVariants = []ocr.Crop{{Stretch: 1}, {Stretch: 1, Grow: 0.12}, {Stretch: 1.25}}

// stackReader reads stacks of lines in one picture as MRZs.
type stackReader struct {
	work       *ocr.Work
	p          *picture.Picture
	best       *Candidate
	seen       map[string]int
	transcript transcript
}

func newStackReader(w *ocr.Work, p *picture.Picture) *stackReader {
	return &stackReader{work: w, p: p, seen: map[string]int{}}
}

// mayBeMRZ reports whether the fast model sees fillers in the first or last two lines of a stack, or a long line with many
// digits. It spares the general model the lines of a newspaper.
func (s *stackReader) mayBeMRZ(ctx context.Context, lines []geom.Box) bool {
	const sure = 0.9    // The fast model reads other typefaces with less confidence.
	const twoDates = 12 // digits
	for _, flipped := range []bool{false, true} {
		for _, e := range s.emissions(ctx, s.work.MRZ, ocr.Crop{Flipped: flipped, Stretch: 1}, outerLines(lines)...) {
			text, confidence := e.decodeGreedy()
			long := len(text) >= minGreedy && confidence >= sure
			if strings.Contains(text, "<<<") && len(text) >= minGreedy/2 || long && (strings.Contains(text, "<<") || len(ocr.DigitsOf(text)) >= twoDates) {
				return true
			}
		}
	}
	return false
}

// readQuickly reads a stack with the fast model. It returns nil if the stack is no MRZ.
func (s *stackReader) readQuickly(ctx context.Context, lines []geom.Box) *Candidate {
	found := s.readStack(ctx, s.work.MRZ, lines, ocr.Crop{Flipped: s.directions(ctx, lines)[0], Stretch: 1})
	if found != nil {
		found = found.verifyGlyphs(s.p)
		if s.work.MRZ == s.work.First { // That was not trained on hidden characters.
			found.Trusted, found.Presumed = false, nil
		}
		found.hasty = !found.Trusted && found.Presumed == nil
	}
	return found
}

// readThoroughly reads a stack with the general model, and keeps the best reading. done says that other stacks need not be read.
func (s *stackReader) readThoroughly(ctx context.Context, lines []geom.Box, crops []ocr.Crop) (done bool) {
	for _, flipped := range s.directions(ctx, lines) {
		if done := s.tryCrops(ctx, lines, crops, flipped); done || s.best != nil && s.best.isPlausible() {
			return done
		}
	}
	return false
}

func (s *stackReader) tryCrops(ctx context.Context, lines []geom.Box, crops []ocr.Crop, flipped bool) (done bool) {
	var joint *Candidate
	for i, c := range crops {
		if i > 0 && (joint == nil || s.work.IsHalfSpent()) {
			break
		}
		c.Flipped = flipped
		found := s.readStack(ctx, s.work.General, lines, c)
		if found == nil {
			continue
		}
		joint = cmp.Or(combineCandidates(joint, found), found)
		for _, c := range []*Candidate{joint, found} {
			if s.best == nil || c.rank > s.best.rank {
				s.best = c
			}
		}
		if !s.best.glyphsChecked {
			s.best = s.best.verifyGlyphs(s.p)
		}
		// A character that is hidden in one crop is hidden in all crops.
		if s.best.Trusted || s.best.Presumed != nil || len(s.best.Hidden) > 0 && s.best.ValidFraction() >= 0.5 {
			return true
		}
		// If the same confident text is read twice, accept it even if its check digits fail.
		if found.Score > agreeScore && found.ValidFraction() > 0 {
			key := strings.Join(found.Lines, "\n")
			if s.seen[key]++; s.seen[key] >= 2 && slices.Equal(found.Lines, s.best.Lines) {
				return true
			}
		}
	}
	return false
}

func longestLine(lines []geom.Box) geom.Box {
	best := lines[0]
	for _, l := range lines[1:] {
		if best.Snapped && !l.Snapped || best.Snapped == l.Snapped && l.Long > best.Long {
			best = l
		}
	}
	return best
}

// directions returns whether a stack is upside down, the likelier answer first, and the other only if it is possible too. Upside
// down, many digits look like other digits, but no filler looks like a filler.
func (s *stackReader) directions(ctx context.Context, lines []geom.Box) []bool {
	const clear = 1.5
	weight := func(flipped bool) (sum float64) {
		for _, e := range s.emissions(ctx, s.work.MRZ, ocr.Crop{Flipped: flipped, Stretch: 1}, outerLines(lines)...) {
			text, confidence := e.decodeGreedy()
			sum += math.Pow(confidence, 4) * float64(len(text)+2*strings.Count(text, "<<"))
		}
		return sum
	}
	upright, flipped := weight(false), weight(true)
	if max(upright, flipped) > clear*min(upright, flipped) {
		return []bool{flipped > upright}
	}
	return []bool{flipped > upright, flipped <= upright}
}

// outerLines returns the first and the last two lines of a stack, one pair of which belongs to its MRZ.
func outerLines(lines []geom.Box) []geom.Box {
	if len(lines) <= 4 {
		return lines
	}
	return slices.Concat(lines[:2], lines[len(lines)-2:])
}

// readStack reads a stack with one crop, and returns the best run of three or two lines in any format. It
// returns nil if the stack does not look like an MRZ.
func (s *stackReader) readStack(ctx context.Context, model *ocr.Recogniser, lines []geom.Box, c ocr.Crop) (best *Candidate) {
	if c.Flipped {
		lines = slices.Clone(lines)
		slices.Reverse(lines)
	}
	lines = lines[max(0, len(lines)-5):]
	if text, confidence := s.emissions(ctx, model, c, longestLine(lines))[0].decodeGreedy(); len(text) < minGreedy || confidence < minConfidence {
		return nil
	}
	es := s.emissions(ctx, model, c, lines...)
	s.transcript.keepBetter(transcribe(es))
	for _, n := range []int{3, 2} {
		for i := 0; i+n <= len(es); i++ {
			for _, f := range mrz.Formats() {
				if f.Lines() != n {
					continue
				}
				if found := decodeAs(f, es[i:i+n]); found != nil && (best == nil || found.rank > best.rank) {
					found.lines, found.flipped = lines[i:i+n], c.Flipped
					best = found
				}
			}
		}
	}
	return best
}

// emissions recognises lines in one batch.
func (s *stackReader) emissions(ctx context.Context, model *ocr.Recogniser, c ocr.Crop, lines ...geom.Box) (all []emission) {
	var cuts []ocr.Cut
	for _, l := range lines {
		cuts = append(cuts, ocr.Cut{Box: l, Crop: c})
	}
	for _, e := range s.work.ReadSymbols(ctx, model, s.p, cuts) {
		all = append(all, emission(e))
	}
	return all
}

// rereadHidden reads a partly hidden MRZ again, and returns the best reading. If an end of a line is hidden, it also looks beyond
// the ends: faint fillers break a band, and its last few characters are then too short to be found.
func (s *stackReader) rereadHidden(ctx context.Context, first *Candidate) *Candidate {
	const longer = 1.25 // five characters at each end
	best, lines := first, slices.Clone(first.lines)
	if best.flipped { // readStack reverses the lines again.
		slices.Reverse(lines)
	}
	for range 2 {
		if found := s.readStack(ctx, s.work.General, lines, ocr.Crop{Flipped: best.flipped, Stretch: 1}); found != nil {
			found = found.verifyGlyphs(s.p)
			isClearer := found.gridFound && len(found.Hidden) < len(best.Hidden)
			if isClearer && (best.Presumed == nil || found.isWhole()) || len(best.Hidden) > 0 && found.Presumed != nil {
				best = found
			}
		}
		if best.Presumed != nil || !slices.ContainsFunc(best.Hidden, func(h mrz.HiddenChar) bool { return h.Pos == 0 || h.Pos == best.Format.Length()-1 }) {
			break
		}
		lines = slices.Clone(lines)
		for i := range lines {
			lines[i].Long *= longer
		}
	}
	if len(best.Hidden) > 0 && best.Presumed == nil {
		return cmp.Or(first.unverified, best)
	}
	return best
}

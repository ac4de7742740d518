package document

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Parameters of the MRZ search, tuned on 16 photographs of specimens.
const (
	// maxRecognitions limits the inferences per picture, to about 2 CPU seconds. Finding an MRZ takes 3 to 6;
	// a page of dense text would take hundreds. The limit is halved once there is a valid reading.
	maxRecognitions = 24

	minGreedy      = 24   // minimum characters in the longest line of an MRZ
	minConfidence  = 0.35 // minimum confidence of that line
	enoughToOrient = 0.75 // confidence × min(length, minGreedy)/minGreedy that decides the orientation
	surelyUpright  = 0.95 // the same measure, above which lines that gave no MRZ are not tried upside down
	agreeScore     = -0.02
	lengthSlack    = 0.2 // tolerance for the greedy reading, as a fraction of the format's length
	lengthSlackMin = 4
)

// cropVariants are the crops to try, in order, until a reading is trusted.
var cropVariants = []crop{{stretch: 1}, {stretch: 1, grow: 0.12}, {stretch: 1.25}}

// candidate is a ranked MRZ reading.
type candidate struct {
	mrz.Reading
	rank          float64
	lines         []box
	flipped       bool // the lines run against their boxes' u
	read          []decodedLine
	glyphsChecked bool // verifyGlyphs has run
	gridFound     bool // the characters fit a fixed-pitch grid
	// unverified is the recogniser's own reading, if it was sure of an MRZ that is not printed in OCR-B.
	unverified *candidate
	// mirrored is true if the MRZ was found in the picture's mirror image.
	mirrored bool
	// hasty is true for an untrusted reading of the fast model. It only shows where the MRZ is.
	hasty bool
}

// combineCandidates merges two readings of the same lines from different crops, taking the character with the
// highest mean probability at each position. It returns nil if their formats or lines differ.
func combineCandidates(a, b *candidate) *candidate {
	if a == nil || a.Format != b.Format || a.lines[0] != b.lines[0] {
		return nil
	}
	read := make([]decodedLine, len(a.read))
	for i := range read {
		grammar := a.Format.Grammar(i)
		text := make([]byte, len(grammar))
		joint := make([]mrz.Probabilities, len(grammar))
		for k := range grammar {
			best := -1
			for c := range mrz.Symbols {
				joint[k][c] = (a.read[i].alternatives[k][c] + b.read[i].alternatives[k][c]) / 2
				if grammar[k].Has(c) && (best < 0 || joint[k][c] > joint[k][best]) {
					best = c
				}
			}
			text[k] = mrz.Alphabet[best]
		}
		read[i] = decodedLine{text: string(text), alternatives: joint, at: a.read[i].at}
	}
	c := newCandidate(a.Format, read, (a.Score+b.Score)/2, nil)
	c.lines, c.flipped = a.lines, a.flipped
	return c
}

// hasMarksOfMRZ reports whether c has two of the three things that ordinary text has only by chance: adjacent
// fillers that were seen and not merely supplied by the grammar, a country code, and two check digits that
// pass without a repair. Check digits pass by chance one time in ten, so they count only beside a possible date.
func (c *candidate) hasMarksOfMRZ() bool {
	const seen = 0.3
	filler, fillers := mrz.Index('<'), false
	for _, l := range c.read {
		for k := 1; k < len(l.text); k++ {
			fillers = fillers || l.text[k-1:k+1] == "<<" && min(l.alternatives[k-1][filler], l.alternatives[k][filler]) >= seen
		}
	}
	dates := c.PossibleDates()
	country, checks := c.Plausible > 0, c.IntactChecks() >= 2 && dates > 0
	return fillers && (country || checks) || country && checks && dates == 2
}

// readingDirection returns the unit vector along which the MRZ is read.
func (c *candidate) readingDirection() vec {
	if c.flipped {
		return c.lines[0].u.times(-1)
	}
	return c.lines[0].u
}

// mrzSearch holds the state of the MRZ search in one picture.
type mrzSearch struct {
	r      *Reader
	p      *picture.Picture
	model  *recogniser // the recogniser in use
	best   *candidate
	hasty  *candidate // the best reading that the fast model has discarded
	seen   map[string]int
	runs   int
	cached map[lineKey]emission
	crops  []crop // the crops to try
}

// lineKey identifies a recogniser and a crop of a box, to a tenth of a pixel.
type lineKey struct {
	model             *recogniser
	x, y, long, short float64
	crop              crop
}

func (b box) key(e *recogniser, c crop) lineKey {
	tenth := func(v float64) float64 { return math.Round(10 * v) }
	return lineKey{e, tenth(b.c.x), tenth(b.c.y), tenth(b.long), tenth(b.short), c}
}

func (r *Reader) newSearch(p *picture.Picture, crops []crop) *mrzSearch {
	return &mrzSearch{r: r, p: p, model: r.text, seen: map[string]int{}, cached: map[lineKey]emission{}, crops: crops}
}

// findMRZ searches for an MRZ, cheapest method first, and stops at the first trusted reading. It returns nil
// if there is none.
func (r *Reader) findMRZ(ctx context.Context, o *detections) (*candidate, error) {
	p := o.p
	s := r.newSearch(p, cropVariants)
	for i, find := range []func() ([]box, error){
		func() ([]box, error) { return o.bands(0), nil },
		func() ([]box, error) { return o.bands(1), nil },
		func() ([]box, error) { return o.textLines(ctx, r) },
	} {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if i == 2 {
			// If the band finder found a clear MRZ, the detector would only find the same lines again.
			if s.best != nil && s.best.gridFound && s.best.ValidFraction() >= 0.5 {
				break
			}
			if other, err := r.findMRZFallback(ctx, p, s.runs > 0); err != nil || other != nil {
				return other, err
			}
		}
		boxes, err := find()
		if err != nil {
			return nil, err
		}
		s.cached = map[lineKey]emission{}
		done, err := s.tryStacks(ctx, boxes)
		if err != nil {
			return nil, err
		}
		if done {
			break
		}
	}
	if s.best != nil && len(s.best.Hidden) > 0 {
		best, err := r.rereadHidden(ctx, p, s.best)
		if len(best.Hidden) > 0 {
			best = cmp.Or(s.best.unverified, best)
		}
		return best, err
	}
	return s.best, nil
}

// tryStacks reads the MRZ candidates among boxes. done ends the whole search.
func (s *mrzSearch) tryStacks(ctx context.Context, boxes []box) (done bool, err error) {
	for _, stack := range findStacks(joinIntoLines(boxes)) {
		if done, err := s.tryStack(ctx, stack); err != nil || done {
			return true, err
		}
		if s.runs >= maxRecognitions || s.best != nil && s.best.Valid && 2*s.runs >= maxRecognitions {
			return true, nil
		}
	}
	return false, nil
}

// tryStack reads one stack in its likely orientation. done ends the whole search.
func (s *mrzSearch) tryStack(ctx context.Context, lines []box) (done bool, err error) {
	if done, err := s.tryMRZModel(ctx, lines); err != nil || done {
		return true, err
	}
	flipped, err := s.isUpsideDown(ctx, lines, enoughToOrient)
	if err != nil {
		return false, err
	}
	if done, err := s.tryCrops(ctx, lines, flipped); err != nil || done || flipped || s.best != nil && s.best.isPlausible() {
		return done, err
	}
	// Upside down, many digits look like other digits, so a fair reading does not prove the orientation.
	if flipped, err = s.isUpsideDown(ctx, lines, surelyUpright); err != nil || !flipped {
		return false, err
	}
	return s.tryCrops(ctx, lines, true)
}

// tryCrops reads one stack with each crop. done ends the whole search.
func (s *mrzSearch) tryCrops(ctx context.Context, lines []box, flipped bool) (done bool, err error) {
	var joint *candidate
	for i, c := range s.crops {
		c.flipped = flipped
		found, err := s.readStack(ctx, lines, c)
		if err != nil {
			return false, err
		}
		if found == nil {
			if i == 0 {
				return false, nil // not an MRZ
			}
			continue
		}
		if both := combineCandidates(joint, found); both != nil {
			joint = both
			s.keepBest(joint)
		} else {
			joint = found
		}
		s.keepBest(found)
		if !s.best.glyphsChecked {
			s.best = s.best.verifyGlyphs(s.p)
		}
		// A character that is hidden in one crop is hidden in all crops.
		if s.best.Trusted || len(s.best.Hidden) > 0 && s.best.ValidFraction() >= 0.5 {
			return true, nil
		}
		// If the same confident text is read twice, accept it even if its check digits fail.
		if found.Score > agreeScore && found.ValidFraction() > 0 {
			key := strings.Join(found.Lines, "\n")
			if s.seen[key]++; s.seen[key] >= 2 && slices.Equal(found.Lines, s.best.Lines) {
				return true, nil
			}
		}
	}
	return false, nil
}

// tryMRZModel reads a stack with the fast MRZ-only model. An untrusted reading is discarded, which leaves the
// stack to the general model.
func (s *mrzSearch) tryMRZModel(ctx context.Context, lines []box) (done bool, err error) {
	if s.r.mrzModel == nil {
		return false, nil
	}
	s.model = s.r.mrzModel
	defer func() { s.model = s.r.text }()
	flipped, err := s.isUpsideDown(ctx, lines, enoughToOrient)
	if err != nil {
		return false, err
	}
	found, err := s.readStack(ctx, lines, crop{flipped: flipped, stretch: 1})
	if err != nil || found == nil {
		return false, err
	}
	if found = found.verifyGlyphs(s.p); !found.Trusted {
		if found.hasty = true; found.isPlausible() && found.isBetterThan(s.hasty) {
			s.hasty = found
		}
		return false, nil
	}
	s.best = found
	return true, nil
}

func (s *mrzSearch) keepBest(c *candidate) {
	if s.best == nil || c.rank > s.best.rank {
		s.best = c
	}
}

func longestLine(lines []box) box {
	best := lines[0]
	for _, l := range lines[1:] {
		if best.snapped && !l.snapped || best.snapped == l.snapped && l.long > best.long {
			best = l
		}
	}
	return best
}

// isUpsideDown reports whether lines are upside down. It reads the longest line, which is needed anyway, and
// also reads it rotated unless the quality of the result exceeds enough.
func (s *mrzSearch) isUpsideDown(ctx context.Context, lines []box, enough float64) (bool, error) {
	var quality [2]float64
	for i, flipped := range []bool{false, true} {
		e, err := s.emissions(ctx, longestLine(lines), crop{flipped: flipped, stretch: 1})
		if err != nil {
			return false, err
		}
		text, confidence := e.decodeGreedy()
		quality[i] = confidence * min(float64(len(text)), minGreedy) / minGreedy
		if i == 0 && quality[0] > enough {
			return false, nil
		}
	}
	return quality[1] > quality[0], nil
}

// readStack reads a stack with one crop, and returns the best run of three or two lines in any format. It
// returns nil if the stack does not look like an MRZ.
func (s *mrzSearch) readStack(ctx context.Context, lines []box, c crop) (*candidate, error) {
	if c.flipped {
		lines = slices.Clone(lines)
		slices.Reverse(lines)
	}
	lines = lines[max(0, len(lines)-5):]
	e, err := s.emissions(ctx, longestLine(lines), c)
	if err != nil {
		return nil, err
	}
	if text, confidence := e.decodeGreedy(); len(text) < minGreedy || confidence < minConfidence {
		return nil, nil
	}
	es := make([]emission, len(lines))
	for i, l := range lines {
		if es[i], err = s.emissions(ctx, l, c); err != nil {
			return nil, err
		}
	}
	var best *candidate
	for _, n := range []int{3, 2} {
		for i := 0; i+n <= len(es); i++ {
			for _, f := range mrz.Formats() {
				if f.Lines() != n {
					continue
				}
				if found := decodeAs(f, es[i:i+n]); found != nil && (best == nil || found.rank > best.rank) {
					found.lines, found.flipped = lines[i:i+n], c.flipped
					best = found
				}
			}
		}
	}
	return best, nil
}

// decodeAs decodes consecutive lines as format f, or returns nil if they do not fit it.
func decodeAs(f mrz.Format, es []emission) *candidate {
	n := f.Length()
	named := f != mrz.RUIP // Decoding is too slow to try this format on every passport.
	for _, e := range es {
		text, _ := e.decodeGreedy()
		if !isNearLength(text, n) {
			return nil
		}
		named = named || strings.Contains(text, f.Country())
	}
	if !named {
		return nil
	}
	read := make([]decodedLine, len(es))
	score := 0.0
	for i, e := range es {
		d, ok := e.withSpareFillers(n).decode(f.Grammar(i))
		if !ok {
			return nil
		}
		read[i] = d
		score += d.score - e.unconstrainedScore()
	}
	return newCandidate(f, read, score/float64(n*len(es)), nil)
}

// isNearLength reports whether a greedy reading may be a line of n characters.
func isNearLength(greedy string, n int) bool {
	return math.Abs(float64(len(greedy)-n)) <= max(lengthSlackMin, lengthSlack*float64(n))
}

func newCandidate(f mrz.Format, read []decodedLine, score float64, hidden []mrz.HiddenChar) *candidate {
	raw, alternatives := make([]string, len(read)), make([][]mrz.Probabilities, len(read))
	for i, d := range read {
		raw[i], alternatives[i] = d.text, d.alternatives
	}
	c := &candidate{Reading: mrz.Evaluate(f, raw, alternatives, score, hidden), read: read}
	total := score * float64(f.Length()*f.Lines())
	c.rank = 3*c.ValidFraction() + 0.3*float64(c.Plausible) + max(-3, 0.12*total) -
		0.25*float64(c.CheckDigitRepairs()) + 0.5*c.Confidence
	if c.Checks[mrz.CheckComposite] {
		c.rank += 0.2
	}
	return c
}

// emissions recognises a box and caches the result, because stacks share lines.
func (s *mrzSearch) emissions(ctx context.Context, b box, c crop) (emission, error) {
	key := b.key(s.model, c)
	if e, ok := s.cached[key]; ok {
		return e, nil
	}
	if s.model == s.r.text {
		s.runs++
	}
	e, err := s.model.emissions(ctx, s.p, b, c)
	if err == nil {
		s.cached[key] = e
	}
	return e, err
}

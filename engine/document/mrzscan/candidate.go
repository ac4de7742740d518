package mrzscan

import (
	"math"
	"strings"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/outline"
)

// Candidate is a ranked MRZ reading.
type Candidate struct {
	mrz.Reading
	rank          float64
	lines         []geom.Box
	flipped       bool // the lines run against their boxes' direction
	read          []decodedLine
	glyphsChecked bool // verifyGlyphs has run
	gridFound     bool // the characters fit a fixed-pitch grid
	// unverified is the recogniser's own reading, if it was sure of an MRZ that is not printed in OCR-B.
	unverified *Candidate
	// Presumed is the whole reading of an MRZ whose hidden characters can be made out, or nil. It counts only if the print confirms it.
	Presumed *mrz.Reading
	// Place is the MRZ's rectangle in the whole picture, or in its mirror image.
	Place geom.Quad
	// Mirrored is true if the MRZ was found in the picture's mirror image.
	Mirrored bool
	// hasty is true for an untrusted reading of the fast model. It only shows where the MRZ is.
	hasty bool
}

// combineCandidates merges two readings of the same lines from different crops, taking the character with the
// highest mean probability at each position. It returns nil if their formats or lines differ.
func combineCandidates(a, b *Candidate) *Candidate {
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
func (c *Candidate) hasMarksOfMRZ() bool {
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
func (c *Candidate) readingDirection() geom.Vec {
	if c.flipped {
		return c.lines[0].Along.Times(-1)
	}
	return c.lines[0].Along
}

// decodeAs decodes consecutive lines as format f, or returns nil if they do not fit it.
func decodeAs(f mrz.Format, es []emission) *Candidate {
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

func newCandidate(f mrz.Format, read []decodedLine, score float64, hidden []mrz.HiddenChar) *Candidate {
	raw, alternatives := make([]string, len(read)), make([][]mrz.Probabilities, len(read))
	for i, d := range read {
		raw[i], alternatives[i] = d.text, d.alternatives
	}
	c := &Candidate{Reading: mrz.Evaluate(f, raw, alternatives, score, hidden), read: read}
	total := score * float64(f.Length()*f.Lines())
	c.rank = 3*c.ValidFraction() + 0.3*float64(c.Plausible) + max(-3, 0.12*total) -
		0.25*float64(c.CheckDigitRepairs()) + 0.5*c.Confidence
	if c.Checks[mrz.CheckComposite] {
		c.rank += 0.2
	}
	return c
}

// isPlausible reports whether c is a real MRZ, rather than ordinary text forced into a grammar or an MRZ with
// a whole line hidden.
func (c *Candidate) isPlausible() bool {
	if c.Presumed != nil {
		return true
	}
	if !c.hasMarksOfMRZ() {
		return false
	}
	if len(c.Hidden) > 0 {
		return 2*c.misfits() < c.Format.Lines()*c.Format.Length() && (c.Plausible > 0 || c.ValidFraction() >= 0.5)
	}
	return c.Valid || c.ValidFraction() >= 0.5 && c.Score > -0.5 || c.Score > agreeScore && c.ValidFraction() > 0
}

// isBetterThan reports whether c is the more reliable of two readings of a picture. o may be nil.
func (c *Candidate) isBetterThan(o *Candidate) bool {
	switch {
	case o == nil:
		return true
	case c.hasty != o.hasty:
		return o.hasty
	case c.Trusted != o.Trusted:
		return c.Trusted
	case c.Format.Length() != o.Format.Length() && c.gridFound && o.gridFound && c.ValidFraction() > 0 && o.ValidFraction() > 0:
		return c.Format.Length() > o.Format.Length() // The shorter one has lost its ends.
	case (c.Presumed != nil) != (o.Presumed != nil) && !c.isWhole() && !o.isWhole():
		return c.Presumed != nil
	case len(c.Hidden) != len(o.Hidden) && c.gridFound && o.gridFound:
		return len(c.Hidden) < len(o.Hidden)
	}
	return c.rank > o.rank
}

// isWhole reports whether every character was seen, and the check digits pass as read.
func (c *Candidate) isWhole() bool { return c.gridFound && c.IsUsable() && !c.ValidByRepair }

// location returns the rectangle around the MRZ.
func (c *Candidate) location() (out geom.Quad) {
	u := c.readingDirection()
	v := u.Normal()
	first := c.lines[0].Centre
	var left, right, top, bottom float64
	for _, l := range c.lines {
		for _, corner := range l.Corners() {
			d := corner.Sub(first)
			left, right = min(left, d.Dot(u)), max(right, d.Dot(u))
			top, bottom = min(top, d.Dot(v)), max(bottom, d.Dot(v))
		}
	}
	for i, corner := range [4][2]float64{{left, top}, {right, top}, {right, bottom}, {left, bottom}} {
		out[i] = first.Add(u.Times(corner[0])).Add(v.Times(corner[1])).Add(geom.XY(0.5, 0.5))
	}
	return out
}

// LeastPage returns what an MRZ's page covers at the least, even if it has no outline. The frames of its portraits lie there, and are
// no other documents.
func (c *Candidate) LeastPage() geom.Quad {
	m := c.Place
	up := m.Right().Normal().Times(-1 / outline.CardAspect)
	return geom.Quad{m[3].Add(up), m[2].Add(up), m[2], m[3]}
}

package mrzscan

import (
	"slices"

	"gatehouse/engine/document/mrz"
)

// Limits for a character that shows through an ornament, tuned on 40 pictures of passports with drawn ornaments.
const (
	minShowing = 0.35 // its correlation with its glyph
	maxBehind  = 0.1  // how much better another glyph may match
	minSeen    = 0.5  // the recogniser's probability
)

// readThroughOrnament looks again at the hidden characters of c. An ornament lowers a character's match with its glyph, but leaves its
// shape; a cover leaves none. If all of them show, the whole reading becomes c.Presumed. If they only pad the name, which is seen to
// have ended, they need no confirmation, and the whole reading is returned. recognised is what the recogniser read.
func (c *Candidate) readThroughOrnament(lines []matchedLine, recognised []decodedLine) *Candidate {
	if len(c.Hidden) == 0 || c.Format == mrz.MRVA || c.Format == mrz.MRVB { // Nothing checks a visa's optional data.
		return c
	}
	read, onlyPadding := c.cloneRead(), true
	for _, h := range c.Hidden {
		char, probabilities := recognised[h.Line].text[h.Pos], recognised[h.Line].alternatives[h.Pos]
		isPadding := c.IsPadding(h)
		if isPadding {
			char = '<'
			probabilities[mrz.Index(char)] = 1
		}
		grammar, i := c.Format.Grammar(h.Line), mrz.Index(char)
		l := lines[h.Line].withZerosShared(grammar)
		// A letter that has lost some ink may look like a filler, which would shorten the name.
		if !l.isUsable() || l.correlations[h.Pos][i] < minShowing || char == '<' && h.By == mrz.Reflection {
			return c
		}
		top, _ := l.bestChar(h.Pos, grammar[h.Pos])
		if !isPadding && (l.shifted || probabilities[i] < minSeen || float64(l.correlations[h.Pos][i]) < top-maxBehind) {
			return c
		}
		read[h.Line].set(h.Pos, char, probabilities)
		onlyPadding = onlyPadding && isPadding
	}
	whole := c.withRead(read, nil)
	if onlyPadding && whole.Valid && whole.Listed {
		return whole
	}
	if whole.Trusted {
		whole.Trusted = false
		c.Presumed = &whole.Reading
	}
	return c
}

// WithEachLetter returns the whole readings that an MRZ with a doubtful letter may have. One counts only if the print confirms it.
func (c *Candidate) WithEachLetter() (all []mrz.Reading) {
	if !c.HasDoubtfulLetter() {
		return nil
	}
	for letter := byte('A'); letter <= 'Z'; letter++ {
		var sure mrz.Probabilities
		sure[mrz.Index(letter)] = 1
		read := c.cloneRead()
		read[c.Hidden[0].Line].set(c.Hidden[0].Pos, letter, sure)
		if whole := c.withRead(read, nil).Reading; whole.Trusted {
			whole.Trusted = false
			all = append(all, whole)
		}
	}
	return all
}

// withoutInvented marks as hidden the characters that nobody saw. If a cover shortens a line, the grammar stretches the rest to its full
// length, so that no grid fits, or takes it for a shorter format. Check digits may pass by chance or by a repair.
func (c *Candidate) withoutInvented() *Candidate {
	const forced = -0.1 // nats per character, which one or two invented characters cost
	isStretched, isMisplaced := !c.gridFound && c.Score < forced, !c.Valid && !c.Listed && c.Irregular
	if len(c.Hidden) > 0 || !isStretched && !isMisplaced {
		return c
	}
	read := c.cloneRead()
	var hidden []mrz.HiddenChar
	for i, l := range c.read {
		for k, expected := range c.Format.Grammar(i) {
			if char := mrz.Index(l.text[k]); l.alternatives[k][char] < minSeen || !expected.Has(char) {
				read[i].set(k, mrz.Unread, mrz.Probabilities{})
				hidden = append(hidden, mrz.HiddenChar{Line: i, Pos: k, By: mrz.Unclear})
			}
		}
	}
	if hidden == nil {
		return c
	}
	seen := c.withRead(read, hidden)
	if c.Valid && c.Listed {
		seen.Presumed = &c.Reading
	}
	return seen
}

// withRead returns a candidate in the same place with other characters.
func (c *Candidate) withRead(read []decodedLine, hidden []mrz.HiddenChar) *Candidate {
	out, next := *c, newCandidate(c.Format, read, c.Score, hidden)
	out.Reading, out.rank, out.read = next.Reading, next.rank, read
	return &out
}

func (c *Candidate) cloneRead() []decodedLine {
	read := slices.Clone(c.read)
	for i := range read {
		read[i].alternatives = slices.Clone(read[i].alternatives)
	}
	return read
}

func (d *decodedLine) set(k int, char byte, p mrz.Probabilities) {
	d.text = d.text[:k] + string(char) + d.text[k+1:]
	d.alternatives[k] = p
}

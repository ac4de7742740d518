package printed

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/ocr"
)

// votingCrops returns the crops with which a value is read again. They are wide, because both recognisers lose a narrow letter,
// such as the i of "fi", without any doubt.
func votingCrops() []ocr.Crop {
	return []ocr.Crop{{Stretch: 1.6}, {Stretch: 1.2, Grow: -0.15}, {Stretch: 2.2, Widen: 0.2}}
}

// voteOnValues reads names and uncertain numbers again, and lets the readings vote, because no check digit will catch an error in them.
// It reports whether there were any.
func (s *Sheet) voteOnValues(ctx context.Context, read layout.Reading) bool {
	contested := slices.DeleteFunc(s.LegibleLines(), func(l *Line) bool {
		return l.rough || l.reread || len(read.Fields) == 0 || !l.needsVote(read)
	})
	open := slices.Clone(contested)
	vote := func(c ocr.Crop) {
		s.readCrops(ctx, open, func(l *Line) ocr.Crop { return l.votingCrop(c) })
		open = slices.DeleteFunc(open, (*Line).isSettled)
	}
	for _, l := range open {
		l.reread = !l.suitsShrunk()
	}
	vote(votingCrops()[0])

	for _, l := range open { // The shrunk recogniser may confirm a line, but has no vote in a dispute.
		l.rough = l.own == nil && (!l.reread || !l.isUnanimous())
		l.reread = true
	}
	restarted := slices.DeleteFunc(slices.Clone(open), func(l *Line) bool { return !l.rough })
	s.readCrops(ctx, restarted, (*Line).usualCrop)
	s.readCrops(ctx, restarted, func(l *Line) ocr.Crop { return l.votingCrop(votingCrops()[0]) })
	open = slices.DeleteFunc(open, (*Line).isSettled)
	for _, c := range votingCrops()[1:] {
		vote(c)
	}
	for _, l := range contested {
		l.reread = true
		votes := &Line{first: l.first, Readings: slices.Clone(l.Readings)}
		slices.SortStableFunc(l.Readings, func(a, b ocr.Reading) int { // The recogniser drops spaces, and rarely invents them.
			return cmp.Or(cmp.Compare(votes.votesFor(b), votes.votesFor(a)), strings.Count(b.Text, " ")-strings.Count(a.Text, " "))
		})
	}
	return len(contested) > 0
}

func (l *Line) votingCrop(c ocr.Crop) ocr.Crop {
	c.Stretch *= l.usualCrop().Stretch
	return c
}

// suitsShrunk reports whether the shrunk recogniser can confirm a line. It mistakes letters that reach below it, such as q for g, so the
// line must be in capitals that the first reader has seen alike.
func (l *Line) suitsShrunk() bool {
	text := l.Readings[0].Text
	return text == strings.ToUpper(text) && plain(text) == plain(l.first.Text) && !l.isDoubtful()
}

// plain returns the letters and digits of a text. Accents are judged apart from them.
func plain(text string) string {
	return ocr.Alphanumeric(strings.Map(BaseOf, strings.ToUpper(spellIl(text))))
}

// twoStrokes matches the start of a name such as Ilse, whose first two letters look the same in type without serifs.
var twoStrokes = regexp.MustCompile(`(^| )[Il]{2}(\p{Ll}{2})`)

func spellIl(text string) string { return twoStrokes.ReplaceAllString(text, "${1}Il$2") }

// isBeyondDoubt reports whether the recogniser had no second choice for any letter or digit.
func isBeyondDoubt(r ocr.Reading) bool {
	return !slices.ContainsFunc(r.Alternatives, func(other string) bool { return plain(other) != plain(r.Text) })
}

func (l *Line) needsVote(read layout.Reading) bool {
	const fewDigits = 5 // of a date that has lost one
	best := l.Readings[0]
	differs := plain(best.Text) != plain(l.first.Text)
	switch {
	case l.holds(read.Fields[layout.Surname], read.Fields[layout.GivenNames]):
		return true
	case l.holds(read.Fields[layout.Number], read.Fields[layout.Birth], read.Fields[layout.Expiry]):
		return differs || !isBeyondDoubt(best)
	case len(ocr.DigitsOf(best.Text)) < fewDigits, l.holds(read.Fields[layout.Issued]) && len(ocr.DigitsOf(best.Text)) < 3*fewDigits:
		return false
	}
	// Squeezing a line can cost it a separator or a repeated digit.
	return differs && !isBeyondDoubt(best) || len(plain(best.Text)) < len(plain(l.first.Text)) ||
		len(datesIn(best.Text, true)) < len(datesIn(l.first.Text, true))
}

// isSettled reports whether all readings agree, and the best is beyond doubt and has no f, which may have swallowed an i.
func (l *Line) isSettled() bool {
	best := l.Readings[0]
	return isBeyondDoubt(best) && !strings.Contains(best.Text, "f") && l.isUnanimous()
}

func (l *Line) isUnanimous() bool {
	return !slices.ContainsFunc(l.Readings, func(r ocr.Reading) bool { return plain(r.Text) != plain(l.Readings[0].Text) })
}

// votesFor weighs the readings of a line that have the letters and digits of r. A reading with a doubt has half a vote, and so has the
// first reader.
func (l *Line) votesFor(r ocr.Reading) (votes float64) {
	if plain(l.first.Text) == plain(r.Text) {
		votes = 0.5
	}
	for _, other := range l.Readings {
		switch {
		case plain(other.Text) != plain(r.Text):
		case isBeyondDoubt(other):
			votes++
		default:
			votes += 0.5
		}
	}
	return votes
}

// rivals returns what a line may say instead: look-alikes in its numbers and, once it has been voted on, other readings.
func (l *Line) rivals() (texts []string) {
	if !l.reread {
		return l.lookAlikeRivals()
	}
	for _, r := range l.Readings {
		texts = append(append(texts, r.Text), r.Alternatives...)
	}
	texts = slices.DeleteFunc(append(texts, l.first.Text), func(text string) bool { return !l.isRival(text) })
	return append(texts, l.lookAlikeRivals()...)
}

// isRival reports whether a text that lost the vote may be right. A recogniser loses a character far more often than it invents one.
func (l *Line) isRival(text string) bool {
	const clearLead = 1.5 // votes
	best, first, rival := plain(l.Readings[0].Text), plain(l.first.Text), plain(text)
	isSame := func(other string) bool { return plain(other) == rival }
	chosen, considered := 0, 0 // by the general recogniser's readings
	for _, r := range l.Readings {
		if isSame(r.Text) {
			chosen++
		}
		if isSame(r.Text) || slices.ContainsFunc(r.Alternatives, isSame) {
			considered++
		}
	}
	switch {
	case rival == best, len(rival) < len(best) && first == best:
		return false
	case considered == 0: // A letter that only one recogniser sees in a number may be what is left of a caption.
		return l.isNumeric() && first == ocr.DigitsOf(best)
	case len(rival) > len(best) && 2*considered >= len(l.Readings), chosen > 0 && len(rival) >= len(best) && rival == first && !l.isDoubtful():
		return true
	case considered == 1 && rival != first && l.isSeconded(): // One crop's error that no other has even considered.
		return false
	case chosen > 0:
		return l.votesFor(l.Readings[0]) < l.votesFor(ocr.Reading{Text: text})+clearLead
	}
	return considered == len(l.Readings) && first != best
}

// isSeconded reports whether at least two crops have given the best reading.
func (l *Line) isSeconded() bool {
	return slices.ContainsFunc(l.Readings[1:], func(r ocr.Reading) bool { return plain(r.Text) == plain(l.Readings[0].Text) })
}

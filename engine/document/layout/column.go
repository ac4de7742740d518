package layout

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// maxNameGap is the distance between the middles of two names, in heights. The German card has room for a caption and the
// name at birth between them, which makes 3.6.
const maxNameGap = 4

// hasTwoSurnames reports whether the card has a field for each of two surnames, as in Spain and Peru.
func (p *page) hasTwoSurnames() bool {
	return p.facts.TwoSurnames || slices.ContainsFunc(p.segments, func(s *segment) bool {
		return s.field == Surname && fold(s.text()).has([]string{"PRIMER", "SEGUNDO", "PATERNO", "MATERNO"})
	})
}

// isSingleSurname reports whether the print shows that no second surname was missed above the given names.
func (p *page) isSingleSurname(surname, given *segment) bool {
	const oneField = 2.5 // heights, less than two fields with their captions need
	return (given.middle()-surname.middle() < oneField*surname.height() ||
		slices.ContainsFunc(p.segments, func(s *segment) bool { return s.field == Surname && s.middle() > surname.middle() }))
}

// hasCaption reports whether a small line, legible or not, stands directly above s or to its left.
func (p *page) hasCaption(s *segment) bool {
	return slices.ContainsFunc(slices.Concat(p.segments, p.unread), func(o *segment) bool {
		dy := s.middle() - o.middle()
		above, beside := isAligned(s, o) && dy > 0 && dy < maxLeading*s.height(), sameRow(s, o) && o.right() < s.left()+s.height()
		return (above || beside) && (o.isMark() || p.isSmall(o.line)) && !p.isHeading(fold(o.text()))
	})
}

// hasIllegibleCaption reports whether print that cannot be a value ends just in front of s.
func (p *page) hasIllegibleCaption(s *segment) bool {
	return slices.ContainsFunc(slices.Concat(p.segments, p.unread), func(o *segment) bool {
		gap := (s.left() - o.right()) / s.height()
		return o.line != s.line && sameRow(s, o) && gap > -1 && gap < 3 && o.line.W > o.height() && (o.isMark() || o.line.Score < minScore)
	})
}

// isTitle reports whether a line without a caption is too long to be taken for a name.
func (p *page) isTitle(s *segment) bool {
	const longest = 10 // heights, or about 16 capitals
	return s.line.W > longest*s.height() && !p.hasCaption(s)
}

// isAboveNumber reports whether s is in one column with a date or a number, which a title in a corner is not.
func (p *page) isAboveNumber(s *segment) bool {
	return slices.ContainsFunc(p.segments, func(o *segment) bool {
		return o.middle() > s.middle() && isAligned(s, o) && countFunc(o.text(), unicode.IsDigit) >= fewDigits
	})
}

// adjoins reports whether two lines are too close to have a caption between them.
func adjoins(a, b *segment) bool {
	height := func(s *segment) float64 {
		if strings.ContainsAny(s.text(), "gjpqy") {
			return 0.85 * s.height() // without the descender
		}
		return s.height()
	}
	return math.Abs(a.middle()-b.middle()) < maxLeading*max(height(a), height(b))
}

// skipsField reports whether two captions between two values leave room for a value that was not detected.
func (p *page) skipsField(upper, lower *segment) bool {
	first, last := lower.middle(), upper.middle()
	for _, s := range slices.Concat(p.segments, p.unread) {
		if y := s.middle(); y > upper.middle() && y < lower.middle() && isAligned(upper, s) && p.isSmall(s.line) && s.field != Surname {
			first, last = min(first, y), max(last, y)
		}
	}
	return last-first > maxLeading*upper.height()
}

// hasEmptyFieldAbove reports whether the column has a caption of a name too far above s to be its own.
func (p *page) hasEmptyFieldAbove(s *segment) bool {
	return slices.ContainsFunc(p.segments, func(o *segment) bool {
		return isName(o.field) && isAligned(s, o) && s.middle()-o.middle() > maxBelow*s.height()
	})
}

// mayBeName reports whether a text, legible or not, could be a name for all that its place, size and words say.
func (p *page) mayBeName(s *segment) bool {
	text := fold(s.text())
	if first, second, ok := strings.Cut(s.text(), "/"); ok && s.owner == nil && !soundsLike(fold(first).key, fold(second).key) &&
		!soundsLike(fold(second).key, fold(first).key) {
		return false // a caption or a nationality in two languages
	}
	isTopRow := !slices.ContainsFunc(slices.Concat(p.segments, p.unread), func(o *segment) bool {
		return o.line.W > 3*o.height() && o.middle() < s.line.Y
	})
	return !s.isMark() && !isTopRow && p.sizeOf(s.line) < largeType && (s.owner == nil || isName(s.owner.field)) &&
		countFunc(s.text(), unicode.IsDigit) < 3 && s.right()-s.left() > 1.3*s.height() && !p.isHeading(text) && !p.isNationality(s.text()) &&
		(p.sexOf(s.text()) == "" || s.line.Score < minScore || s.owner != nil)
}

// documentsTitle matches the folded title of a card that no layout knows.
var documentsTitle = regexp.MustCompile(`.{10}(CARD|PERMIT|LICEN[CS]E)$`)

// isHeading reports whether a text names a kind of document, its validity or a country.
func (p *page) isHeading(text folded) bool {
	if at := documentsTitle.FindStringSubmatchIndex(text.key); at != nil && text.starts[at[2]] {
		return true
	}
	for key, words := range p.words {
		if (key == "headings" || key == lifelong || key == identityCard || key == residencePermit || unicode.IsUpper(rune(key[0]))) && text.has(words) {
			return true
		}
	}
	return false
}

// isNationality reports whether a text is the code of the issuer, or a word for a nationality.
func (p *page) isNationality(text string) bool {
	key := fold(text).key
	return key != "" && (key == p.country || len(key) == 3 && p.words[key] != nil) || fold(text).has(p.words["nationalities"])
}

// isAligned reports whether two texts are in one column. A line whose field number was not recognised may still begin with its ink.
func isAligned(a, b *segment) bool {
	start := func(s *segment) float64 {
		if s.prev != nil && s.prev.isLabel {
			return s.prev.left()
		}
		return s.left()
	}
	return min(math.Abs(a.left()-b.left()), math.Abs(start(a)-start(b))) < maxIndent*a.height()
}

// nextValue returns the nearest text in the type of values that is aligned with s, even if it is illegible: below for a
// direction of 1, above for -1.
func (p *page) nextValue(s *segment, direction float64) (next *segment) {
	least := maxNameGap * s.height()
	for _, o := range slices.Concat(p.segments, p.unread) {
		dy := direction * (o.middle() - s.middle())
		isNote := o.prev != nil && !o.prev.isLabel && s.prev == nil && dy <= maxLeading*s.height() // such as the name at birth
		if !o.isMark() && !p.isSmall(o.line) && !isNote && isAligned(s, o) && dy > s.height()/2 && dy < least {
			next, least = o, dy
		}
	}
	return next
}

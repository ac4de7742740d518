package layout

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"
)

// maxNameGap is the distance between the middles of two names, in heights. The German card has room for a caption and the
// name at birth between them, which makes 3.6.
const maxNameGap = 4

// findNamesInColumn finds the names whose captions were not read. A card prints the surname first and the given names
// below it, in one column and in the type of its other values.
func (p *page) findNamesInColumn() {
	surname, given := p.found[Surname].in, p.found[GivenNames].in
	top := surname
	if surname == nil {
		top = p.topName(given)
	} else if i := slices.IndexFunc(p.segments, func(s *segment) bool { return s.owner != nil && s.owner.field == Surname }); i >= 0 {
		top = p.segments[i] // the first of two with a caption each
	}
	if top == nil {
		return
	}
	if before, after, _ := strings.Cut(top.text(), ","); surname == nil && given == nil && before != "" && after != "" {
		p.takeName(fullName, top)
		return
	}
	twoSurnames := p.hasTwoSurnames() || surname != nil && top != surname
	if above := p.nextValue(top, -1); twoSurnames && above != nil && p.mayBeName(above) && !p.isTitle(above) {
		top = above
	}
	blocks := p.nameBlocks(top)
	last := slices.IndexFunc(blocks, func(b []*segment) bool { return slices.Contains(b, given) })
	if last >= 0 {
		blocks = blocks[:last+1]
	}
	switch first := blocks[0]; {
	case twoSurnames && len(first) == 1 && len(blocks) >= 3:
		blocks = [][]*segment{slices.Concat(first, blocks[1]), blocks[2]}
	case twoSurnames && len(first) == 1 && !p.isSingleSurname(top, given):
		if !strings.Contains(p.found[Surname].Value.Value, " ") {
			delete(p.found, Surname) // It may be only one of two.
		}
		return
	case given == nil && len(first) == 2 && (strings.HasSuffix(top.text(), ",") || cmp.Or(p.kind, p.typeByTitle()) == "residence_permit"):
		blocks = [][]*segment{first[:1], first[1:]} // One caption announces both names.
	case surname == nil && given == nil && !twoSurnames && len(p.latinLines(first)) > 1:
		return // The second line may continue the surname, or be the given names.
	case len(blocks) < 2, given != nil && (surname != nil || last != 1):
		return
	}
	if !p.takeBlock(Surname, blocks[0]) {
		delete(p.found, Surname) // One of its lines is illegible.
	}
	if given == nil {
		p.takeBlock(GivenNames, blocks[1])
	}
}

// divideName decides by the column what a caption such as "Nome" announces, if the other name's caption was not read.
func (p *page) divideName() {
	c := p.found[fullName]
	mark, words := c.in.owner, len(strings.Fields(c.Value.Value))
	if mark == nil || strings.Contains(c.Value.Value, ",") {
		return
	}
	isFree := func(s *segment) bool {
		return s != nil && s.owner == nil && p.mayBeName(s) && !adjoins(s, c.in) && p.sizeOf(s.line) >= smallType
	}
	switch above, below := p.nextValue(c.in, -1), p.nextValue(c.in, 1); {
	case words <= 2 && isFree(above):
		mark.field = GivenNames
	case words == 1 && isFree(below) && isSameStyle(below, c.in):
		mark.field = Surname
	default:
		return
	}
	delete(p.found, fullName)
	p.found[mark.field] = c
	p.findNamesInColumn()
}

// hasTwoSurnames reports whether the card has a field for each of two surnames, as in Spain and Peru.
func (p *page) hasTwoSurnames() bool {
	return p.country == "ESP" || slices.ContainsFunc(p.segments, func(s *segment) bool {
		return s.field == Surname && fold(s.text()).has([]string{"PRIMER", "SEGUNDO", "PATERNO", "MATERNO"})
	})
}

// isSingleSurname reports whether the print shows that no second surname was missed above the given names.
func (p *page) isSingleSurname(surname, given *segment) bool {
	const oneField = 2.5 // heights, less than two fields with their captions need
	return given != nil && (given.middle()-surname.middle() < oneField*surname.height() ||
		slices.ContainsFunc(p.segments, func(s *segment) bool { return s.field == Surname && s.middle() > surname.middle() }))
}

// topName returns the first line that can be a name, if nothing above it in its column may be one that was not read. It
// must be in the column of the given names, if these are known.
func (p *page) topName(given *segment) *segment {
	birth := p.found[Birth].in
	for _, s := range p.segments {
		if birth == nil && given == nil || birth != nil && s.middle() > birth.middle() || s == given {
			break
		}
		if !p.mayBeName(s) || p.isTitle(s) || len(p.candidates(s, Surname)) == 0 || given != nil && !isAligned(s, given) {
			continue
		}
		next := p.nextValue(s, 1)
		if (next == nil || !p.mayBeName(next)) && !strings.Contains(s.text(), ",") || given == nil && !p.hasCaption(s) && !p.isAboveNumber(s) {
			continue
		}
		if above := p.nextValue(s, -1); above != nil && p.isForeignTwin(above, s) {
			s = above
		}
		above := p.nextValue(s, -1)
		if above != nil && p.mayBeName(above) && !p.isTitle(above) || s.owner != nil || p.hasEmptyFieldAbove(s) {
			return nil
		}
		return s
	}
	return nil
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

// isHeading reports whether a text names a kind of document, its validity or a country.
func (p *page) isHeading(text folded) bool {
	for key, words := range p.words {
		if (key == "headings" || key == lifelong || key == "identity_card" || key == "residence_permit" || unicode.IsUpper(rune(key[0]))) && text.has(words) {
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

func isAligned(a, b *segment) bool { return math.Abs(a.left()-b.left()) < maxIndent*a.height() }

// nextValue returns the nearest text in the type of values that is aligned with s, even if it is illegible: below for a
// direction of 1, above for -1.
func (p *page) nextValue(s *segment, direction float64) (next *segment) {
	least := maxNameGap * s.height()
	for _, o := range slices.Concat(p.segments, p.unread) {
		dy := direction * (o.middle() - s.middle())
		isNote := o.prev != nil && s.prev == nil && dy <= maxLeading*s.height() // such as the name at birth
		if !o.isMark() && !p.isSmall(o.line) && !isNote && isAligned(s, o) && dy > s.height()/2 && dy < least {
			next, least = o, dy
		}
	}
	return next
}

// nameBlocks returns the lines of each field from top downwards, for as long as they may be names.
func (p *page) nameBlocks(top *segment) [][]*segment {
	blocks := [][]*segment{{top}}
	for s, next := top, p.nextValue(top, 1); next != nil && p.mayBeName(next) && !p.skipsField(s, next); s, next = next, p.nextValue(next, 1) {
		above, beside := p.stacked(next, -1, maxLeading), p.neighbour(next, -1)
		captioned := above != nil && above.isMark() || beside != nil && beside.isMark() && next.left()-beside.right() < 6*next.height()
		captioned = captioned || p.hasIllegibleCaption(s) && p.hasIllegibleCaption(next)
		last := &blocks[len(blocks)-1]
		if adjoins(s, next) && (!captioned || p.isForeignTwin(s, next)) {
			*last = append(*last, next)
		} else {
			blocks = append(blocks, []*segment{next})
		}
	}
	return blocks
}

// latinLines returns a block without the lines that repeat another in Cyrillic or Greek.
func (p *page) latinLines(block []*segment) (latin []*segment) {
	for i, s := range block {
		if (i+1 == len(block) || !p.isForeignTwin(s, block[i+1])) && (len(latin) == 0 || !p.isForeignTwin(s, latin[len(latin)-1])) {
			latin = append(latin, s)
		}
	}
	return latin
}

// takeBlock sets a name from all its lines in Latin script, if each is legible.
func (p *page) takeBlock(field string, block []*segment) bool {
	var name candidate
	for _, s := range p.latinLines(block) {
		found := p.candidates(s, field)
		if len(found) == 0 || s.owner == nil && s.line.isUnread() || s.owner != nil && s.owner.field != field {
			return false
		}
		c := found[0]
		if name.in != nil {
			c.Value = Value{name.Value.Value + " " + c.Value.Value, name.Printed + " " + c.Printed, true}
		}
		name = c
		name.Unsure = name.Unsure || s.owner == nil
	}
	name.in.owner, p.found[field] = name.in, name
	return true
}

package layout

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// longestNumber is the number of characters that Doc 9303 gives a document's number. Most personal numbers have more.
const longestNumber = 9

// chooseNumber chooses the document's number. One that nothing announces may be a personal number or a postcode, and stays uncertain.
func (p *page) chooseNumber() {
	var all []candidate
	for _, s := range p.segments {
		all = append(all, p.candidates(s, Number)...)
		if pattern := p.anywhere[Number]; pattern != nil && p.patterns[Number] == nil && !s.isMark() && s.line.Score >= minScore {
			if at := p.findNumbers(s.text(), pattern); len(at) == 1 && len(p.candidates(s, Number)) == 0 && at[0].value == fold(s.text()).key {
				all = append(all, candidate{Value: Value{at[0].value, s.text(), true}, in: s, from: s.from, to: s.to})
			}
		}
	}

	var options []option
	for _, c := range all {
		score := p.captionScore(Number, c)
		if score <= 0 {
			c.Unsure = c.Unsure || p.patterns[Number] == nil
			score += p.unmarkedNumberScore(c, all)
		}
		options = append(options, option{score + p.numberFormScore(c), map[string]candidate{Number: c}})
	}
	p.choose(options, Number)
	if !slices.ContainsFunc(all, func(c candidate) bool { return c.Value.Value == p.found[Number].Value.Value && p.isAnnounced(c, all) }) {
		p.withdraw(Number)
	}
	p.choosePersonalNumber()
}

// isAnnounced reports whether something calls a number the document's: its caption, the form of the issuer's numbers, or its place.
// all holds the numbers of its side.
func (p *page) isAnnounced(c candidate, all []candidate) bool {
	const shortest = 8 // more than a postcode or an access number has
	isAlone := fold(c.Printed).key == fold(c.in.line.Text).key
	hasUsualLength := len(c.Value.Value) >= shortest && len(c.Value.Value) <= longestNumber
	switch {
	case p.captionScore(Number, c) > 0, c.hasForm, p.followsNumberSign(c):
		return true
	case len(p.labels) > 0:
		return isAlone && isOnlyNumber(c, all) && (p.isInLicenceColumn(c) || p.isNearMark(c.in))
	}
	return isAlone && hasUsualLength && (p.isInCorner(c.in) || p.hasCaptionOfNumber(c.in))
}

func isOnlyNumber(c candidate, all []candidate) bool {
	return !slices.ContainsFunc(all, func(o candidate) bool { return o.Value.Value != c.Value.Value && len(o.Value.Value) > fewDigits })
}

// isInLicenceColumn reports whether a number stands directly below a date on a numbered licence, which is the place of field 5. If it
// begins with that digit, the field's number may have joined it.
func (p *page) isInLicenceColumn(c candidate) bool {
	above := p.stacked(c.in, -1, maxNameGap)
	if above != nil && countFunc(above.text(), unicode.IsDigit) < fewDigits { // the authority
		above = p.stacked(above, -1, maxBelow)
	}
	isBelowDate := above != nil && isAligned(c.in, above) && len(p.findDates(above.line.Text)) > 0
	return isBelowDate && p.labels["5"] == Number && c.Value.Value[0] != '5'
}

// isNearMark reports whether a text begins at a number's mark, although it is neither in its row nor in its column.
func (p *page) isNearMark(s *segment) bool {
	return slices.ContainsFunc(p.segments, func(o *segment) bool {
		return o.field == Number && math.Hypot(s.left()-o.right(), s.middle()-o.middle()) < maxBelow*s.height()
	})
}

// isInCorner reports whether a text is in the upper right corner of the print, where Doc 9303 and the EU's residence permit put the
// document's number, often without a caption.
func (p *page) isInCorner(s *segment) bool {
	top, bottom := s.middle(), s.middle()
	left, right := s.left(), s.right()
	for _, o := range p.segments {
		top = min(top, o.middle())
		bottom = max(bottom, o.middle())
		left = min(left, o.left())
		right = max(right, o.right())
	}
	return s.middle() <= top+(bottom-top)/4 && s.left()+s.right() > left+right
}

// endsInNumberWord matches a caption of some number, in a language that no layout knows or too garbled to be found.
var endsInNumberWord = regexp.MustCompile(`(?i)(^|[ /])(N[or°º]|Num[bm]er|Num[eé]ro)[.: ]*$`)

// hasCaptionOfNumber reports whether a text stands under such a caption.
func (p *page) hasCaptionOfNumber(s *segment) bool {
	above := p.stacked(s, -1, maxBelow)
	return above != nil && (above.field == translation || !above.isMark()) && endsInNumberWord.MatchString(above.line.Text)
}

// choosePersonalNumber lets the personal number serve on a card that seems to have no number of its own.
func (p *page) choosePersonalNumber() {
	personal := p.captioned[personalNumber]
	for _, s := range p.segments {
		if pattern := p.anywhere[personalNumber]; pattern != nil && len(p.captioned[personalNumber]) == 0 && !s.isClaimed() && pattern.MatchString(s.text()) {
			personal = append(personal, p.candidates(s, personalNumber)...)
		}
	}
	if len(personal) == 0 {
		return
	}

	other := p.uncertain[Number]
	hasOther := other.Value.Value != personal[0].Value.Value && len(other.Value.Value) > fewDigits
	hasOtherForm := p.form != nil && len(p.findNumbers(personal[0].Printed, p.form)) == 0
	showsOwn := p.found[Number].in != nil || p.hasMark(Number) || hasOther
	mustHaveOwn := len(p.labels) > 0 || p.kind == residencePermit || hasOtherForm
	if !showsOwn && !mustHaveOwn {
		personal[0].Unsure = true
		p.found[Number] = personal[0]
	}
}

// sentence matches four words in small letters, among which a number is that of a law or a telephone.
var sentence = regexp.MustCompile(`(\b\p{Ll}{2,},? ){4}`)

// numberFormScore returns what a number's own characters say, wherever it stands.
func (p *page) numberFormScore(c candidate) float64 {
	value := c.Value.Value
	isAccessNumber := len(value) <= fewDigits && countFunc(value, unicode.IsDigit) == len(value) // or a postcode
	switch {
	case sentence.MatchString(c.in.text()):
		return -announced
	case c.hasForm:
		return when(p.patterns[Number] == nil, strong)
	case isAccessNumber:
		return -strong - weak
	}
	return 0
}

// unmarkedNumberScore returns the evidence for a number that no caption announces, among all on its side.
func (p *page) unmarkedNumberScore(c candidate, all []candidate) float64 {
	s, value := c.in, c.Value.Value
	anywhere := p.anywhere[Number]
	if p.patterns[Number] != nil { // The layout says whether its form is enough.
		isForbidden := s.prev != nil && s.prev.field == other
		return when(anywhere != nil && anywhere.MatchString(value+" "+c.Printed) && !isForbidden, announced+strong) - strong
	}

	isAlone := fold(c.Printed).key == fold(s.text()).key && !strings.ContainsFunc(s.text(), isForeignLetter) && (s.prev == nil || s.prev.field == translation)
	isUsual := anywhere != nil && slices.ContainsFunc(p.findNumbers(c.Printed, anywhere), func(n printedNumber) bool { return len(n.value) == len(value) })
	isOnly := isOnlyNumber(c, all)
	isLong := len(value) > longestNumber && len(p.labels) == 0
	return -weak +
		when(isAlone, margin) +
		when(isUsual, 2*weak) - when(isUsual && !isAlone, weak) +
		when(p.followsNumberSign(c), strong) +
		when(isOnly && isLong && p.found[Birth].in != nil && !p.hasMark(Number), weak) -
		when(isLong && !isOnly, margin) -
		when(p.isSmall(s.line), strong) -
		when(s.line.Score < sureScore, weak) -
		when(countFunc(value, unicode.IsDigit) < 3 || len(p.findDates(c.Printed)) > 0, announced)
}

func isForeignLetter(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) }

// numberSign matches N°, Nº, No. or Nr. It is no caption, as it also stands in addresses and in front of other numbers.
var numberSign = regexp.MustCompile(`^N(?:\.? ?[°º]|[oOr]\b)[.: ]*$`)

// followsNumberSign reports whether a bare number sign stands in front of a number, or above it.
func (p *page) followsNumberSign(c candidate) bool {
	isSign := func(s *segment) bool { return s != nil && numberSign.MatchString(s.line.Text) }
	return numberSign.MatchString(c.in.line.Text[:c.from]) || isSign(p.neighbour(c.in, -1)) || isSign(p.stacked(c.in, -1, maxBelow))
}

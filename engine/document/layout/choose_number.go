package layout

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// longestNumber is the number of characters that Doc 9303 gives a document's number. Most personal numbers have more.
const longestNumber = 9

// chooseNumber chooses the document's number. The personal number serves only if the document seems to have none of its own.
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

	personal := p.captioned[personalNumber]
	for _, s := range p.segments {
		if pattern := p.anywhere[personalNumber]; pattern != nil && len(p.captioned[personalNumber]) == 0 && !s.isClaimed() && pattern.MatchString(s.text()) {
			personal = append(personal, p.candidates(s, personalNumber)...)
		}
	}
	hasRival := p.found[Number].in != nil || p.hasMark(Number) || len(p.labels) > 0 || countFunc(p.uncertain[Number].Printed, unicode.IsDigit) > fewDigits
	if len(personal) > 0 && !hasRival {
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
	isOnly := !slices.ContainsFunc(all, func(o candidate) bool { return o.Value.Value != value && len(o.Value.Value) > fewDigits })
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

package layout

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// dropUncertain removes the values that may be misread, and notes that it did. It runs once all fields are found, so that no other text
// takes the place of an uncertain one.
func (p *page) dropUncertain() {
	// Where a card has a field for the surname and no given names were found, these may be the surname's second line.
	undivided := p.found[GivenNames].in == nil && p.found[fullName].in == nil && !p.hasTwoSurnames()
	for field, c := range p.found {
		parts := p.partsOf(field, c)
		if field == Surname && undivided && len(parts) > 1 || slices.ContainsFunc(parts, func(part candidate) bool { return p.isUncertain(field, part) }) {
			delete(p.found, field)
			p.withheld = true
		}
	}
}

// partsOf returns each line of a name, a date or the number.
func (p *page) partsOf(field string, c candidate) (parts []candidate) {
	if isDate(field) || field == Number {
		return []candidate{c}
	}
	for _, s := range p.segments {
		if isName(field) && (s == c.in || strings.Contains(" "+c.Printed+" ", " "+strings.Trim(s.text(), " :")+" ") && s.text() != c.in.text()) {
			parts = append(parts, p.candidates(s, field)...)
		}
	}
	return parts
}

func (p *page) isUncertain(field string, c candidate) bool {
	l := c.in.line
	switch {
	case isName(field) && (l.Hidden || l.Foreign && mayBeCyrillic(fold(c.Value.Value).key)):
		return true
	case field == Number && p.patterns[Number] == nil && (l.Hidden || len(p.labels) == 0 && c.mayStartInCaption()):
		return true // Only a form would show that a character is missing or added.
	}
	return slices.ContainsFunc(l.Rivals, func(rival string) bool { return p.contradicts(rival, field, c) })
}

var (
	endsInWord   = regexp.MustCompile(`\pL[/ ]*$`)
	looseLetters = regexp.MustCompile(`^[A-Z] |^N[OR]O? `)
)

// mayStartInCaption reports whether a number's first letters could as well be the last ones of the caption in its line.
func (c candidate) mayStartInCaption() bool {
	before, _, _ := strings.Cut(c.in.line.Text, c.Printed)
	last, _ := utf8.DecodeLastRuneInString(before)
	return !isDigit(c.Printed[0]) && endsInWord.MatchString(before) && (unicode.IsUpper(last) || last == '/' || looseLetters.MatchString(c.Printed))
}

// contradicts reports whether a rival reading of its line has another value in the place of c. One that lacks the field's form is itself
// the misreading.
func (p *page) contradicts(rival, field string, c candidate) bool {
	values := func(text string) (all []string) {
		for _, s := range p.split(&Line{Text: text, Score: 1}) {
			for _, o := range p.candidates(s, field) {
				all = append(all, strings.NewReplacer("O", "0", "I", "1").Replace(fold(o.Value.Value).key))
			}
		}
		return all
	}
	own, others := values(c.Printed), values(rival)
	return len(own) == 1 && len(others) > 0 && !slices.Contains(others, own[0])
}

package layout

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/engine/document/mrz"
)

// dropUncertain withdraws the values that may be misread, and notes that it did. It runs once all fields are found, so that no other text
// takes the place of an uncertain one.
func (p *page) dropUncertain() {
	for field, c := range p.found {
		lines := c.lines
		if lines == nil {
			lines = []candidate{c}
		}
		mayGoOn := c.isWhole && !p.isLearned && lines[len(lines)-1].in.line.HiddenBelow
		mayGoOn = mayGoOn || (isName(field) && p.goesOnBeside(lines[len(lines)-1].in))
		if mayGoOn || (field != Sex && slices.ContainsFunc(lines, func(line candidate) bool { return p.isUncertain(field, line) })) {
			p.withdraw(field)
			p.withheld = true
		}
	}

	// No better picture would tell a look-alike, so nothing counts as withheld.
	if c, ok := p.found[Number]; ok && p.mayHaveLookAlike(c) && !p.isRepeatedClearly(c) {
		p.withdraw(Number)
	}
}

// goesOnBeside reports whether a word that no field has taken follows a name, as closely as a part of it would.
func (p *page) goesOnBeside(s *segment) bool {
	next := p.neighbour(s, 1)
	if next == nil || next.line == s.line || next.left()-s.right() > s.height()*3/4 {
		return false
	}
	for _, c := range p.found {
		if c.in == next {
			return false
		}
	}
	return p.mayBeName(next) && isLikeSize(s, next) && !next.line.isUnread()
}

// mayHaveLookAlike reports whether a number has an O among its digits, or a rival reading has a look-alike in it, and the number's
// pattern allows both.
func (p *page) mayHaveLookAlike(c candidate) bool {
	own := c.Value.Value
	if p.storedNumber(c) != own {
		return true
	}
	return slices.ContainsFunc(c.in.line.Rivals, func(rival string) bool {
		return slices.ContainsFunc(p.valuesIn(rival, Number), func(o candidate) bool {
			other := o.Value.Value
			return (o.hasForm || !c.hasForm) && other != own && mrz.FoldLookAlikes(other) == mrz.FoldLookAlikes(own)
		})
	})
}

// isRepeatedClearly reports whether a second place has a number without any doubt.
func (p *page) isRepeatedClearly(c candidate) bool {
	return slices.ContainsFunc(p.segments, func(s *segment) bool {
		return s.line != c.in.line && !s.line.isUnsure() &&
			slices.ContainsFunc(p.candidates(s, Number), func(o candidate) bool { return o.Value.Value == c.Value.Value })
	})
}

// storedNumber returns the likeliest form of a number. Without a pattern, an O among digits is usually a zero, except on a licence.
func (p *page) storedNumber(c candidate) string {
	if c.hasForm || len(p.labels) > 0 {
		return c.Value.Value
	}
	return repairZeros(c.Value.Value)
}

func (p *page) isUncertain(field string, c candidate) bool {
	l := c.in.line
	switch {
	case l.CutOff && !c.hasForm:
		return true
	case isName(field) && (l.Hidden || (l.Foreign && !p.isLearned && mayBeCyrillic(fold(c.Value.Value).key))):
		return true
	case isName(field) && p.isLearned: // No caption is split off, and the script may be any.
		return slices.ContainsFunc(l.Rivals, func(rival string) bool {
			return !strings.Contains(string(spell(rival).letters), string(spell(c.Printed).letters))
		}) ||
			(c.to-c.from == len(l.Text) && slices.ContainsFunc(l.Rivals, func(rival string) bool { return p.contradicts(rival, field, c) }))
	case isDate(field) && (l.Hidden || p.padsDates) && unpaddedDate.MatchString(c.Printed): // It has lost a digit.
		return true
	case field == Number && !c.hasForm && (l.Hidden || (len(p.labels) == 0 && c.mayStartInCaption())):
		return true // Only a form would show that a character is missing or added.
	}
	return slices.ContainsFunc(l.Rivals, func(rival string) bool { return p.contradicts(rival, field, c) })
}

// hasPaddedDate reports whether a date among the lines has a day or a month such as 07.
func (p *page) hasPaddedDate(lines []Line) bool {
	return slices.ContainsFunc(lines, func(l Line) bool {
		return slices.ContainsFunc(p.findDates(l.Text), func(d printedDate) bool { return paddedDate.MatchString(l.Text[d.from:d.to]) })
	})
}

var (
	paddedDate   = regexp.MustCompile(`\b0\d\b.*\d{4}|\d{4}.*\b0\d\b`)
	unpaddedDate = regexp.MustCompile(`^\d\b[-./ ]+\d|\d[-./ ]+\d\b[-./ ]+\d`)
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
// the misreading. Look-alikes are judged apart.
func (p *page) contradicts(rival, field string, c candidate) bool {
	values := func(text string) (all []string) {
		for _, o := range p.valuesIn(text, field) {
			all = append(all, mrz.FoldLookAlikes(fold(o.Value.Value).key))
		}
		return all
	}
	own, others := values(c.Printed), values(rival)
	return len(own) == 1 && len(others) > 0 && !slices.Contains(others, own[0])
}

// valuesIn returns the parts of a line's text that have the form of a field.
func (p *page) valuesIn(text, field string) (all []candidate) {
	for _, s := range p.split(&Line{Text: text, Score: 1}) {
		all = append(all, p.candidates(s, field)...)
	}
	return all
}

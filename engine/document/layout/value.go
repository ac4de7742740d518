package layout

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

const (
	// minScore is the score below which a line is no value, and sureScore that from which it is not Unsure.
	minScore, sureScore = 0.8, 0.95
	// lifelong is the value of an expiry that is printed in words.
	lifelong = "lifelong"
)

// candidate is a text that has the form of a field's value.
type candidate struct {
	Value
	in       *segment
	from, to int  // bytes of the line
	hasForm  bool // it is a number that fits a pattern
	// lines holds each line of a name, which Value joins. isWhole means that it is surname and given names in one.
	lines   []candidate
	isWhole bool
}

// candidates returns the parts of a text that have the form of a field.
func (p *page) candidates(s *segment, field string) []candidate {
	if s.isMark() || s.line.Score < minScore {
		return nil
	}
	text := s.text()
	var found []candidate
	add := func(v Value, from, to int) {
		v.Printed, v.Unsure = strings.Trim(text[from:to], " :"), v.Unsure || s.line.isUnsure()
		found = append(found, candidate{Value: v, in: s, from: s.from + from, to: s.from + to})
	}
	switch field {
	case Birth, Expiry, Issued:
		for _, d := range p.findDates(text) {
			if v, ok := p.dateValue(d, field); ok {
				add(v, d.from, d.to)
			}
		}
		if at := yearAlone.FindStringSubmatchIndex(text); field == Birth && p.facts.BirthYear && at != nil && text[at[2]:at[3]] <= p.today.Format("2006") {
			add(Value{Value: text[at[2]:at[3]]}, at[2], at[3])
		}
		if field == Expiry && len(found) == 0 && fold(text).has(p.words[lifelong]) {
			add(Value{Value: lifelong}, 0, len(text))
		}
	case Number, personalNumber:
		pattern := p.patterns[field]
		if pattern == nil && field == Number && p.form != nil && len(p.findNumbers(text, p.form)) > 0 {
			pattern = p.form
		}
		numbers := p.findNumbers(text, pattern)
		if p.isLearned && pattern != nil { // A box holds nothing else, so the pattern applies to all of it, without punctuation.
			if numbers = p.findNumbers(fold(text).key, pattern); len(numbers) == 1 {
				numbers[0].from, numbers[0].to = 0, len(text)
			}
		}
		for _, at := range numbers {
			add(Value{Value: at.value, Unsure: at.unsure}, at.from, at.to)
			found[len(found)-1].hasForm = pattern != nil
		}
	case Sex:
		if sex := p.sexOf(text); sex != "" {
			add(Value{Value: sex}, 0, len(text))
		}
	case Surname, GivenNames, fullName:
		// A word in small letters that follows a caption without a colon is more of that caption.
		continues := s.prev != nil && !s.prev.isLabel && !strings.Contains(s.line.Text, ":") && startsInSmallLetters.MatchString(text)
		if name := p.nameOf(text); name != "" && !continues {
			add(Value{Value: name}, 0, len(text))
		}
	default:
		add(Value{}, 0, len(text))
	}
	return found
}

// yearAlone matches a text that has a year and no other digit.
var yearAlone = regexp.MustCompile(`^\D*((?:19|20)\d\d)\D*$`)

// numberForm matches groups that have a digit, after at most two short groups of letters and before a check character.
var numberForm = regexp.MustCompile(`(?:^|[^\pL\d])((?:[A-Z]{1,3}[- ]){0,2}[A-Z]*\d[A-Z\d]*(?:(?:[-./]| ?- ?| )[A-Z]*\d[A-Z\d]*|-[A-Z]+)*` +
	`(?: [A-EG-LN-Z]$| ?\([\dA]\))?)(?:$|[^\pL\d])`)

// printedNumber is a number in a text.
type printedNumber struct {
	from, to int
	value    string
	unsure   bool
}

// ambiguousLetter matches an O or I that may be a digit.
var ambiguousLetter = regexp.MustCompile(`[OI]\d|\d[OI]`)

// letterAsZero matches a zero in front of a letter, at the start of a number.
var letterAsZero = regexp.MustCompile(`\b([A-Z]?)0([A-Z])`)

// findNumbers returns the numbers in a text that match pattern, or all if it is nil. A pattern also decides
// whether an O is a zero.
func (p *page) findNumbers(text string, pattern *regexp.Regexp) (found []printedNumber) {
	const shortest, longest = 5, 20
	t := []byte(text)
	if pattern == nil {
		pattern = numberForm
		for _, d := range p.findDates(text) {
			if !d.loose && (d.year > 100 || d.to == len(text)) {
				copy(t[d.from:d.to], strings.Repeat("#", d.to-d.from))
			}
		}
	}
	if !pattern.Match(t) && pattern != numberForm && countFunc(text, unicode.IsDigit) > 2 {
		if t = bytes.ReplaceAll(t, []byte("O"), []byte("0")); !pattern.Match(t) {
			t = letterAsZero.ReplaceAll(t, []byte("${1}O$2"))
		}
	}
	for _, m := range pattern.FindAllSubmatchIndex(t, -1) {
		key := fold(string(t[m[2]:m[3]])).key
		if pattern != numberForm || len(key) >= shortest && len(key) <= longest && !isWord(key) {
			found = append(found, printedNumber{m[2], m[3], key, pattern == numberForm && ambiguousLetter.MatchString(key)})
		}
	}
	return found
}

// zeroAsLetter matches the letters O that follow a digit, unless they are part of a suffix of letters.
var zeroAsLetter = regexp.MustCompile(`\d[A-Z]?O+[A-Z]?\d|\dO+$|\d[A-Z]OO$`)

// repairZeros replaces O among the digits of a card's number, where issuers avoid that letter.
func repairZeros(number string) string {
	for zeroAsLetter.MatchString(number) {
		number = zeroAsLetter.ReplaceAllStringFunc(number, func(s string) string { return strings.ReplaceAll(s, "O", "0") })
	}
	return number
}

// sexOf returns M, F or X if the text starts with a word for it. Of several languages the last counts, which is
// English or French: M is a woman in Spanish.
func (p *page) sexOf(text string) string {
	words := strings.Fields(strings.ReplaceAll(strings.ReplaceAll(strings.Trim(text, " :."), " /", "/"), "/ ", "/"))
	if len(words) == 0 {
		return ""
	}
	switch key := fold(words[0][strings.LastIndex(words[0], "/")+1:]).key; {
	case slices.Contains(p.words["female"], key):
		return "F"
	case slices.Contains(p.words["male"], key):
		return "M"
	case key == "X":
		return key
	}
	return ""
}

var (
	// namePrefix matches what stands in front of a name: punctuation, or a note's mark such as [a] or 1., which may be misread as a small letter.
	namePrefix = regexp.MustCompile(`^[\s:.,*>'"]*(?:[\[(]a[\])]?|a[\])]|[12]\.|[a-z][. ])?[\s:.,*>]*`)
	nameForm   = regexp.MustCompile(`^\p{Latin}[\p{Latin}\pM '’.,-]*$`)
)

// nameOf returns a text as a name in capitals, or "" if it cannot be one.
func (p *page) nameOf(text string) string {
	if first, second, ok := strings.Cut(text, "/"); ok && isInCapitals(second) && len(first) > 2 && len(second) > 2 { // two scripts
		if text = second; soundsLike(fold(second).key, fold(first).key) && !isLookAlike(fold(first).key) && nameForm.MatchString(first) {
			text = first
		}
	}
	text = strings.TrimRight(text[len(namePrefix.FindString(text)):], " *:-")
	if fold(text).has(p.words["headings"]) || text == p.country || p.isPartOfCaption(text) {
		return ""
	}
	if first, rest, ok := strings.Cut(text, " "); ok && spellName(text) != "" && slices.Contains(p.words["honorifics"], fold(first).key) {
		text = rest
	}
	return spellName(text)
}

// spellName returns a text in Latin letters as a name in capitals, or "" if it does not have that form.
func spellName(text string) string {
	words := strings.Fields(norm.NFC.String(text))
	capitals, small := countFunc(text, unicode.IsUpper), countFunc(text, unicode.IsLower)
	if !nameForm.MatchString(strings.TrimSpace(text)) || capitals == 0 || capitals+small < 2 {
		return ""
	}
	for _, w := range words {
		// Only a particle such as "van" is in small letters, and only a prefix such as Mc is followed by a capital.
		upper, lower := countFunc(w, unicode.IsUpper), countFunc(w, unicode.IsLower)
		if upper == 0 && lower > 3 || small > capitals && upper > 2 && lower > 2 && !strings.ContainsAny(w, "-'’") {
			return ""
		}
	}
	if small < capitals { // Among capitals, a small l is a misread I.
		for i, w := range words {
			if countFunc(w, unicode.IsLower) == strings.Count(w, "l") && len(w) > 2 {
				words[i] = strings.ReplaceAll(w, "l", "I")
			}
		}
	}
	return strings.ToUpper(strings.Join(words, " "))
}

func isInCapitals(text string) bool {
	return countFunc(text, unicode.IsUpper) > 2*countFunc(text, unicode.IsLower)
}

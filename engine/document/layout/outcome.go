package layout

import (
	"slices"
	"unicode"
)

// fewForeign is the number of letters of another script that a pattern is not misread as.
const fewForeign = 6

// fewDigits is the number of digits that a date or a document's number has at least.
const fewDigits = 6

// fewCaptions is the number of captions that other text is not misread as.
const fewCaptions = 2

// outcome judges a side by its fields and by all its lines, the illegible ones too.
func (p *page) outcome(r Reading, lines []Line) Outcome {
	const (
		fewLines   = 3
		clearScore = 0.9
	)
	if p.foreignNames {
		return UnsupportedScript
	}
	if p.hasHolder(r) {
		return Found
	}
	lines = slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.W < 2*l.H || p.isSmall(&l) && l.Score < clearScore })
	var latin, foreign, clear, numbers int
	for _, l := range lines {
		if l.Score < clearScore {
			continue
		}
		letters := countFunc(l.Text, func(r rune) bool { return unicode.Is(unicode.Latin, r) })
		latin, foreign = latin+letters, foreign+countFunc(l.Text, unicode.IsLetter)-letters
		// The recogniser gives a line in a script that it lacks a few sure characters at most.
		if float64(len(l.Text)) > 0.7*l.W/l.H {
			clear++
		}
		if countFunc(l.Text, unicode.IsDigit) >= fewDigits {
			numbers++
		}
	}
	known := p.countCaptions() >= fewCaptions || r.Type != ""
	switch {
	case foreign >= fewForeign && 2*foreign > latin:
		return UnsupportedScript
	case len(lines) < fewLines && !known:
		return NoDocument
	case 2*clear < len(lines) && numbers > 0 && !known: // Blur would not spare the digits.
		return UnsupportedScript
	case 2*clear < len(lines), p.withheld, p.printsGivenNames && r.Fields[Surname].Value != "" && r.Fields[GivenNames].Value == "":
		return Illegible
	case known || numbers > 0:
		return UnknownLayout
	}
	return NoDocument
}

// hasHolder reports whether a reading has the whole name, and a date of birth or a number. A surname whose given names were not read would
// pass screening.
func (p *page) hasHolder(r Reading) bool {
	has := func(field string) bool { return r.Fields[field].Value != "" }
	lacksGivenNames := p.printsGivenNames && !has(GivenNames)
	return has(Surname) && !lacksGivenNames && (has(Birth) || has(Number))
}

func (p *page) countCaptions() (n int) {
	for _, s := range p.segments {
		if s.isMark() && !s.isLabel && s.field != translation && s.to-s.from > 3 {
			n++
		}
	}
	return n
}

// scriptOf names the script other than Latin that most letters are in, or returns "" if there are hardly any.
func scriptOf(lines []Line) string {
	script, most := "", fewForeign-1
	for _, name := range []string{"Han", "Cyrillic", "Greek", "Arabic", "Hebrew", "Hangul", "Thai", "Devanagari"} {
		n := 0
		for _, l := range lines {
			if l.Score >= minScore {
				n += countFunc(l.Text, func(r rune) bool { return unicode.Is(unicode.Scripts[name], r) })
			}
		}
		if n > most {
			script, most = name, n
		}
	}
	return script
}

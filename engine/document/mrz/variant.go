package mrz

import (
	"regexp"
	"strings"
)

// MinUnexpected is the minimum probability with which a recogniser must have read a character for it to count
// against the grammar.
const MinUnexpected = 0.5

// Tolerated returns the characters that may stand at a position although the grammar does not expect them all.
// Issuers depart from Doc 9303 in many ways, so that is any character, except where it identifies the format.
func (f Format) Tolerated(line, at int) Set {
	expected := f.Grammar(line)[at]
	switch {
	case line == 0 && at == 0 && (f == TD1 || f == TD2 || f == TD3):
		return letters &^ setOf("V<")
	case expected.isSingle():
		return expected
	}
	return anyChar
}

// countUnexpected counts the characters that the grammar does not allow. Issuers choose their own letters for
// the document code and the sex; irregular reports any other kind, and one that the recogniser was unsure of.
func (l *layout) countUnexpected(lines []string, alternatives [][]Probabilities) (n int, irregular bool) {
	for i, line := range lines {
		for k := range len(line) {
			c := Index(line[k])
			if c < 0 || l.grammar[i][k].Has(c) {
				continue
			}
			n++
			p := position{i, k}
			if !(l.code.contains(p) || l.sex.contains(p)) || !letters.Has(c) || alternatives[i][k][c] < MinUnexpected {
				irregular = true
			}
		}
	}
	return n, irregular
}

func (s span) contains(p position) bool { return p.line == s.line && p.at >= s.from && p.at < s.to }

// mexicanVoterCard matches the first line of the card of Mexico's electoral institute.
var mexicanVoterCard = regexp.MustCompile(`^IDMEX[0-9?]{10}[<?]{2}[0-9?]{13}$`)

// parseSex returns F, M, X, or "" if the MRZ has a filler or a letter of unknown meaning. Mexico writes H for
// hombre, and on its voter card M for mujer.
func (l *layout) parseSex(lines []string) string {
	switch sex := l.sex.slice(lines); {
	case sex == "H" && l.issuer.slice(lines) == "MEX":
		return "M"
	case sex == "M" && mexicanVoterCard.MatchString(lines[0]):
		return "F"
	case strings.Contains("FMX", sex):
		return sex
	}
	return ""
}

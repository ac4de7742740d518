package mrz

import (
	"fmt"
	"strings"
)

// CheckDigit computes the check digit of Doc 9303-3, 4.9: weights 7, 3, 1
// repeating, modulo 10. Characters outside the alphabet count as fillers.
func CheckDigit(s string) byte {
	weights := [3]int{7, 3, 1}
	sum := 0
	for i := range len(s) {
		if v := Index(s[i]); v >= 0 && v < 36 {
			sum += v * weights[i%3]
		}
	}
	return byte('0' + sum%10)
}

// Detect returns the format of complete lines, or ErrFormat.
func Detect(lines []string) (Format, error) {
	for _, f := range Formats() {
		if matchesFormat(f, lines) {
			return f, nil
		}
	}
	return "", fmt.Errorf("%w: %d lines; expected 3×30, 2×36 or 2×44 characters of 0-9 A-Z < with a known document code", ErrFormat, len(lines))
}

// matchesFormat checks the size, the alphabet, the document code and the format's fixed characters. It does
// not check the grammar, so that a misread digit does not hide the format. Unread matches any character.
func matchesFormat(f Format, lines []string) bool {
	if len(lines) != f.Lines() {
		return false
	}
	for _, l := range lines {
		if len(l) != f.Length() || strings.ContainsFunc(l, func(r rune) bool { return r != Unread && (r > 127 || Index(byte(r)) < 0) }) {
			return false
		}
	}
	for i, set := range f.Grammar(0) {
		if c := lines[0][i]; (i == 0 || set.isSingle()) && c != Unread && !f.Tolerated(0, i).Has(Index(c)) {
			return false
		}
	}
	return true
}

// VerifyCheckDigits reports whether each check digit of the format is valid. A check that covers an unread
// character fails. The lines must have the format's size.
func VerifyCheckDigits(f Format, lines []string) map[string]bool {
	return layouts[f].verifyCheckDigits(f, lines)
}

func (l *layout) verifyCheckDigits(f Format, lines []string) map[string]bool {
	out := make(map[string]bool, len(l.checks))
	for _, c := range l.checks {
		out[c.name] = l.checkPasses(f, c, lines)
	}
	return out
}

func (l *layout) checkPasses(f Format, c checkRule, lines []string) bool {
	text, digit := c.text(lines), lines[c.digit.line][c.digit.at]
	switch {
	case digit == Unread || hasUnread(text):
		return false
	case (c.name == CheckOptional || c.name == CheckExpiry) && digit == '<':
		// Doc 9303-4, 4.2.2: an empty optional field may have a filler for a digit. Documents without an expiry do the same.
		return strings.Trim(text, "<") == ""
	case c.name == CheckNumber && digit == '<' && f.hasLongNumbers():
		number, ok := l.longNumber(lines)
		return ok && !hasUnread(number) && CheckDigit(number[:len(number)-1]) == number[len(number)-1]
	}
	return CheckDigit(text) == digit
}

func hasUnread(text string) bool { return strings.IndexByte(text, Unread) >= 0 }

// longNumber joins a document number of more than nine characters. It continues in the optional field, where
// the last character before the filler is its check digit (Doc 9303-5, 4.2.2 note j). The filler in the usual
// check digit position is not part of the number.
func (l *layout) longNumber(lines []string) (string, bool) {
	rest, _, _ := strings.Cut(l.optional.slice(lines), "<")
	if len(rest) < 2 {
		return "", false
	}
	return l.number.slice(lines) + rest, true
}

func allPass(checks map[string]bool) bool { return countPassed(checks) == len(checks) }

func countPassed(checks map[string]bool) int {
	n := 0
	for _, ok := range checks {
		if ok {
			n++
		}
	}
	return n
}

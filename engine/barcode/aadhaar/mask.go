package aadhaar

import (
	"regexp"
	"strings"
)

// maskedPrefix replaces the first eight digits of an Aadhaar number.
const maskedPrefix = "XXXXXXXX"

var (
	// number matches an Aadhaar number of 12 digits or a virtual ID of 16, also if OCR has lost or added a digit, or has taken one
	// for a letter, or a part is masked already. Separators may only follow a group of three or more, so dates do not match.
	number = regexp.MustCompile(`(?:[0-9OoIlSBX]{3,}[ .-]{0,2})+[0-9OoIlSBX]{3,}`)
	// grouped matches either number as it is printed.
	grouped = regexp.MustCompile(`\b[2-9]\d{3}(?: \d{4}){2,3}\b`)
)

// Mask replaces all but the last four digits of anything in text that may be an Aadhaar number or a virtual ID.
func Mask(text string) string {
	return number.ReplaceAllStringFunc(text, func(run string) string {
		if len(digitsOf(run))+strings.Count(run, "X") < 9 || len(run) < 11 {
			return run
		}
		masked, kept := []byte(run), 0
		for i := len(masked) - 1; i >= 0; i-- {
			if !strings.ContainsRune(" .-", rune(masked[i])) {
				if kept++; kept > 4 {
					masked[i] = 'X'
				}
			}
		}
		return string(masked)
	})
}

// MaskNumber returns a number as XXXXXXXX1234, or "" if it has fewer than four digits.
func MaskNumber(number string) string {
	digits := digitsOf(number)
	if len(digits) < 4 {
		return ""
	}
	return maskedPrefix + digits[len(digits)-4:]
}

// IsMasked reports whether a document's number is a masked Aadhaar number, which many people share.
func IsMasked(number string) bool { return strings.HasPrefix(number, maskedPrefix) }

// HasNumber reports whether text has an Aadhaar number or a virtual ID in groups of four, with a valid check digit.
func HasNumber(text string) bool {
	for _, found := range grouped.FindAllString(text, -1) {
		if hasVerhoeffDigit(digitsOf(found)) {
			return true
		}
	}
	return false
}

// hasVerhoeffDigit reports whether the product of the permuted digits in the dihedral group D5 is its identity.
func hasVerhoeffDigit(digits string) bool {
	permutation, product := [10]int{1, 5, 7, 6, 2, 8, 3, 0, 9, 4}, 0
	for i := range len(digits) {
		d := int(digits[len(digits)-1-i] - '0')
		for range i % 8 {
			d = permutation[d]
		}
		if product < 5 {
			product = (product+d)%5 + d/5*5
		} else {
			product = (product-d+10)%5 + (1-d/5)*5
		}
	}
	return product == 0
}

func digitsOf(s string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, s)
}

package mrz

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Invalid describes lines that look like an MRZ, but are too far from a valid one to become a Reading. It is only for people to
// read: nothing may be concluded from it.
type Invalid struct {
	Lines []string `json:"lines"`
	// Fields holds what the lines would mean in the nearest format. It is nil if the document code fits none.
	Fields *Fields  `json:"fields,omitempty"`
	Faults []string `json:"faults"`
}

// Diagnose says what is wrong with two or three lines of Alphabet. It returns nil if it finds nothing.
func Diagnose(lines []string, today time.Time) *Invalid {
	format := nearestFormat(lines)
	if format == "" {
		return nil
	}

	invalid := &Invalid{}
	fitted := make([]string, len(lines))
	for i, line := range lines {
		line = settleZeros(line, format.Grammar(i))
		invalid.Lines = append(invalid.Lines, line)
		fitted[i] = fitFillers(line, format.Length())
		if len(fitted[i]) != format.Length() { // Nobody knows which of its characters are in their place.
			fitted[i] = strings.Repeat(string(Unread), format.Length())
			invalid.Faults = append(invalid.Faults, fmt.Sprintf("line %d was read with %d characters instead of %d", i+1, len(line), format.Length()))
		}
	}

	detected, err := Detect(fitted)
	if err == nil && !hasUnread(fitted[0]) {
		format = detected
	}
	fields, err := Parse(format, fitted, today)
	if err != nil {
		invalid.Faults = append(invalid.Faults, fmt.Sprintf("no MRZ of this size has the document code %s", fitted[0][:2]))
	} else {
		invalid.Fields = &fields
		invalid.Faults = append(invalid.Faults, findFaults(format, fitted, &fields)...)
	}

	if len(invalid.Faults) == 0 {
		return nil
	}
	return invalid
}

// nearestFormat returns the standard format that the lines come closest to in size, or "".
func nearestFormat(lines []string) (nearest Format) {
	least := math.MaxInt
	for _, format := range []Format{TD3, TD2, TD1} {
		distance := 0
		for _, line := range lines {
			distance += max(len(line)-format.Length(), format.Length()-len(line))
		}
		if format.Lines() == len(lines) && distance < least {
			nearest, least = format, distance
		}
	}
	return nearest
}

// settleZeros chooses between the letter O and the digit 0 by their place, because a recogniser cannot tell them apart.
func settleZeros(line string, grammar []Set) string {
	settled := []byte(line)
	for i := range min(len(line), len(grammar)) {
		takesLetter, takesDigit := grammar[i].Has(Index('O')), grammar[i].Has(Index('0'))
		switch {
		case line[i] == '0' && takesLetter && !takesDigit:
			settled[i] = 'O'
		case line[i] == 'O' && takesDigit && !takesLetter:
			settled[i] = '0'
		}
	}
	return string(settled)
}

// fitFillers brings a line to a length by its last long run of fillers, if it can. Recognisers miscount those.
func fitFillers(line string, length int) string {
	const run = "<<<"
	at := strings.LastIndex(line, run)
	if at < 0 {
		return line
	}

	head, tail := strings.TrimRight(line[:at], "<"), line[at+len(run):]
	return head + strings.Repeat("<", max(0, length-len(head)-len(tail))) + tail
}

// Faults says what is wrong with the reading. It says nothing while characters are hidden, because the others may be out of place.
func (r *Reading) Faults() []string {
	if len(r.Hidden) > 0 {
		return nil
	}
	return findFaults(r.Format, r.Lines, &r.Fields)
}

// findFaults lists the wrong check digits, the impossible dates and the unknown countries among what was read.
func findFaults(format Format, lines []string, fields *Fields) (faults []string) {
	layout := layouts[format]
	for _, check := range layout.checks {
		isRead := !hasUnread(check.text(lines)) && lines[check.digit.line][check.digit.at] != Unread
		if isRead && !layout.checkPasses(format, check, lines) {
			faults = append(faults, fmt.Sprintf("the check digit of %s is wrong", check.name))
		}
	}
	slices.Sort(faults)

	if fields.Birth.isImpossible() {
		faults = append(faults, fmt.Sprintf("the date of birth %s is impossible as YYMMDD", fields.Birth.Raw))
	}
	if fields.Expiry.isImpossible() {
		faults = append(faults, fmt.Sprintf("the expiry %s is impossible as YYMMDD", fields.Expiry.Raw))
	}

	for _, code := range slices.Compact([]string{layout.issuer.slice(lines), layout.nationality.slice(lines)}) {
		if code != "" && !hasUnread(code) && !IsKnownCountry(code) {
			faults = append(faults, fmt.Sprintf("the country code %s is unknown", code))
		}
	}
	return faults
}

func (d Date) isImpossible() bool {
	return d.Raw != "" && !hasUnread(d.Raw) && !d.Possible && !d.Unlimited && !d.Absent && !d.Uncertain
}

package mrz

import (
	"strings"
	"time"
)

// licenceLayout returns the layout of ISO 18013-3: D, the chip's access protocol, 27 characters of the issuer's
// choice, and a check digit over all of them. The issuers that we know of begin with their country code.
func licenceLayout() *layout {
	return &layout{
		grammar: [][]Set{concatSets(literalGrammar("D"), repeatSet(setOf("1234NP<"), 1), repeatSet(letters, 3), repeatSet(anyChar, 24), repeatSet(digits, 1))},
		checks:  []checkRule{{CheckComposite, []span{{0, 0, 29}}, position{0, 29}}},
		code:    span{0, 0, 2}, issuer: span{0, 2, 5}, optional: span{0, 5, 29},
	}
}

// parseLicence parses the line of a driving licence. The standard does not say where the number is, so for most
// issuers it is somewhere in Optional.
func parseLicence(line string, today time.Time) Fields {
	f := Fields{DocumentCode: stripFillers(line[:2]), Issuer: stripFillers(line[2:5]), Optional: stripFillers(line[5:29])}
	switch {
	case f.Issuer == "NLD" && strings.Trim(line[5:16], "0123456789") == "": // A version, the number, and random characters.
		f.Number = line[6:16]
	case f.Issuer == "FRA" && CheckDigit(line[:14]) == line[14]: // The number, a check digit, the expiry, and the start of the surname.
		f.Number, f.Expiry = stripFillers(line[5:14]), expiryDate(IDL, f.Issuer, line[15:21], today)
	}
	return f
}

package list

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	// partyHeader matches the wordKey of a column that names somebody beside the customer.
	partyHeader = regexp.MustCompile(`party|holder|owner|beneficiar|^ubo|director|signator|partner|trustee|settlor|guarantor|attorney|representative|` +
		`spouse|guardian|applicant|inhaber|berechtigte|bevollmachtigte|vertreter|geschaftsfuhrer|titula[ir]|beneficiair|mandataire|apoderado`)
	// detailHeader matches the wordKey of a column that holds no name, even if it is about a party.
	detailHeader = regexp.MustCompile(`addres|adres|anschrift|street|strasse|city|town|^ort$|country|^land$|zip$|postcode|postal|^plz|mail|phone|` +
		`date|datum|^dob|dob$|since$|status|type$|percent|share$|id$|number$|no$|nr$|branch|filiale|product|segment|currency|balance|flag$`)
	// nameHeader matches the wordKey of a column that holds names, whatever else it says.
	nameHeader = regexp.MustCompile(`name|^nom|nombre|manager`)
	// givenHeader and familyHeader match the columns of a name that is split in two, and formerHeader that of the customer's
	// earlier surname.
	givenHeader  = regexp.MustCompile(`first|given|fore|middle|vorname|prenom`)
	familyHeader = regexp.MustCompile(`last|surname|family|nachname|familienname|apellido`)
	formerHeader = regexp.MustCompile(`^(maiden|birth|former|previous)(sur|last)?name|^nee$|^geburtsname|^nomdejeunefille|^nomdenaissance`)
)

// maxUnreadName is the length from which a cell is taken for a remark. Few listed names are longer.
const maxUnreadName = 200

// addOtherNames gives a customer the parties of the current row, and the cells of ignored columns that look like names.
func (r *customerReader) addOtherNames(c *Customer) {
	for i, field := range r.fields {
		if field != "party" {
			continue
		}
		if name := r.wholeName(i); len(name) > 1 && strings.ContainsFunc(name, unicode.IsLetter) && !isFlag(name) {
			c.Parties = append(c.Parties, strings.Clone(name))
		}
	}
	for _, i := range r.unknown {
		if text := r.wholeName(i); couldBeName(text) && len(c.Unread) < maxCustomerValues {
			c.Unread = append(c.Unread, Cell{r.columns[i].Header, strings.Clone(text)})
		}
	}
}

// partOfName is the part of a name that a column holds.
type partOfName int

const (
	noPart partOfName = iota
	givenName
	familyName
	formerName
)

// partInColumn returns the part of another name than the customer's present one that a column holds.
func partInColumn(header, field string) partOfName {
	switch key := wordKey(header); {
	case field != "" && field != "party", !nameHeader.MatchString(key) && field == "":
		return noPart
	case formerHeader.MatchString(key):
		return formerName
	case givenHeader.MatchString(key):
		return givenName
	case familyHeader.MatchString(key):
		return familyName
	}
	return noPart
}

// wholeName returns the cell of a column. A surname comes with the given names in the columns beside it, and a former
// surname with the customer's.
func (r *customerReader) wholeName(i int) string {
	text := clean(r.cells[i])
	switch {
	case text == "":
	case r.parts[i] == familyName:
		from, to := i, i
		if first := slices.Index(r.parts, givenName); first >= 0 && first < slices.Index(r.parts, familyName) { // the file's order
			for from > 0 && r.parts[from-1] == givenName {
				from--
			}
		} else {
			for from, to = i+1, i+1; to < len(r.parts) && r.parts[to] == givenName; {
				to++
			}
		}
		return clean(strings.Join(r.cells[from:to], " ") + " " + text)
	case r.parts[i] == formerName && !strings.Contains(text, " "):
		words := strings.Fields(r.cell("name"))
		return clean(cmp.Or(r.cell("given_name"), strings.Join(words[:max(len(words), 1)-1], " ")) + " " + text)
	}
	return text
}

// isFlag reports whether a cell says only whether there is a party.
func isFlag(text string) bool {
	return slices.Contains([]string{"yes", "no", "true", "false", "none", "null", "na", "ja", "nein", "oui", "non", "si"}, wordKey(text))
}

// couldBeName reports whether a text has two words, or is in a script that does not separate them.
func couldBeName(text string) bool {
	words := 0
	for word := range strings.FieldsSeq(text) {
		if strings.ContainsFunc(word, unicode.IsLetter) {
			words++
		}
	}
	unspaced := strings.ContainsFunc(text, func(r rune) bool { return unicode.In(r, unicode.Han, unicode.Hangul, unicode.Katakana) })
	return (words > 1 || unspaced) && utf8.RuneCountInString(text) <= maxUnreadName
}

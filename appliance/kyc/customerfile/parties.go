package customerfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

var (
	// partyHeader matches the party.WordKey of a column that names somebody beside the customer.
	partyHeader = regexp.MustCompile(`party|holder|owner|beneficiar|^ubo|director|signator|partner|trustee|settlor|guarantor|attorney|representative|` +
		`spouse|guardian|applicant|inhaber|berechtigte|bevollmachtigte|vertreter|geschaftsfuhrer|titula[ir]|beneficiair|mandataire|apoderado`)
	// detailHeader matches the party.WordKey of a column that holds no name, even if it is about a party.
	detailHeader = regexp.MustCompile(`addres|adres|anschrift|street|strasse|city|town|^ort$|country|^land$|zip$|postcode|postal|^plz|mail|phone|` +
		`date|datum|^dob|dob$|since$|status|type?$|percent|share$|id$|number$|no$|nr$|branch|filiale|product|segment|currency|balance|flag$`)
	// nameHeader matches the party.WordKey of a column that holds names, whatever else it says.
	nameHeader = regexp.MustCompile(`name|^nom|nombre|manager`)
	// givenHeader and familyHeader match the columns of a name that is split in two, and formerHeader that of the customer's
	// earlier surname.
	givenHeader  = regexp.MustCompile(`(first|given|fore|middle)(names?)?|[fm]name$|vorname|prenom`)
	familyHeader = regexp.MustCompile(`(last|family)(names?)?|surname|lname$|nachname|familienname|apellido`)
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
		for _, text := range append(r.formerNames(i), r.wholeName(i)) {
			if couldBeName(text) && len(c.Unread) < maxCustomerValues {
				c.Unread = append(c.Unread, Cell{r.columns[i].Header, strings.Clone(text)})
			}
		}
	}
}

// splitColumns says how the columns of other names than the customer's present one belong together.
type splitColumns struct {
	given  map[int][]int // by the column of a surname: those of the same party's given names
	former []int         // the columns of the customer's earlier surnames
}

// findSplitColumns pairs the columns whose headers differ only in the part of the name, such as "UBO first name" and
// "UBO last name". fields holds what each column is read as.
func findSplitColumns(headers, fields []string) splitColumns {
	s := splitColumns{given: map[int][]int{}}
	partyOf := func(i int, part *regexp.Regexp) (string, bool) {
		key := party.WordKey(headers[i])
		return part.ReplaceAllString(key, ""), part.MatchString(key) && (fields[i] == "" || fields[i] == "party")
	}
	givenOf := map[string][]int{}
	for i := range headers {
		if whose, ok := partyOf(i, givenHeader); ok {
			givenOf[whose] = append(givenOf[whose], i)
		}
	}
	for i := range headers {
		if _, ok := partyOf(i, formerHeader); ok {
			s.former = append(s.former, i)
		} else if whose, ok := partyOf(i, familyHeader); ok {
			s.given[i] = givenOf[whose]
		}
	}
	return s
}

// wholeName returns the cell of a column. A surname comes with the given names from their own columns.
func (r *customerReader) wholeName(i int) string {
	var words []string
	for _, given := range r.split.given[i] {
		words = append(words, r.cells[given])
	}
	return table.Clean(strings.Join(append(words, r.cells[i]), " "))
}

// formerNames returns the names that the customer may have had, if a column holds an earlier surname. The present
// surname may stand first or last.
func (r *customerReader) formerNames(i int) []string {
	surname := table.Clean(r.cells[i])
	if surname == "" || !slices.Contains(r.split.former, i) {
		return nil
	}
	words := strings.Fields(strings.ReplaceAll(r.cell("name"), ",", " "))
	if given := r.cell("given_name"); given != "" || len(words) < 2 {
		return []string{table.Clean(given + " " + surname)}
	}
	return []string{strings.Join(words[:len(words)-1], " ") + " " + surname, strings.Join(words[1:], " ") + " " + surname}
}

// isFlag reports whether a cell says only whether there is a party.
func isFlag(text string) bool {
	return slices.Contains([]string{"yes", "no", "true", "false", "none", "null", "na", "ja", "nein", "oui", "non", "si"}, party.WordKey(text))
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

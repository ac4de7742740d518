package layout

import (
	_ "embed"
	"regexp"
	"strings"
)

// countryNames has a folded name and a code in each line, from Unicode CLDR. TestCountryNamesFollowCLDR writes it, because importing
// CLDR's names would add megabytes in other languages to the binary.
//
//go:embed countries.txt
var countryNames string

// countries holds the codes of countries by their folded names.
type countries map[string]string

func newCountries() countries {
	all := countries{}
	for line := range strings.Lines(countryNames) {
		name, code, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[name] = code
	}
	return all
}

// formOfState matches the folded words that may end in front of a country's name in its official title.
var formOfState = regexp.MustCompile(`(REPUBLIC|REPUBLIQUE|REPUBLICA|KINGDOM|ROYAUME|REINO|COMMONWEALTH)` +
	`(FEDERAL|FEDERALE|DEMOCRATICA|DEMOCRATIQUE|ISLAMIQUE|BOLIVARIANA|ORIENTAL)?(OF|OFTHE|D|DE|DU|DA|DO|DES|DEL|DELA)$`)

// findState returns the country of a title such as "República de Moçambique", or "". A country's name alone may be
// that of a person or a town, and one wrong letter turns Zambia into Gambia, so it allows neither.
func (c countries) findState(text folded) string {
	for from := range len(text.key) {
		for to := len(text.key); to > from; to-- { // Guinea-Bissau comes before Guinea.
			if code := c[text.key[from:to]]; code != "" && text.starts[to] && formOfState.MatchString(text.key[:from]) {
				return code
			}
		}
	}
	return ""
}

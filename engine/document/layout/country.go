package layout

import (
	"regexp"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"gatehouse/engine/document/mrz"
)

// countries holds the codes of countries by their folded names.
type countries map[string]string

// newCountries collects the names in the languages that many states share. It names each dictionary, so that the
// linker drops the megabytes of the others.
func newCountries() countries {
	all := countries{}
	for _, d := range []*display.Dictionary{display.English, display.French, display.Spanish, display.Portuguese, display.EuropeanPortuguese} {
		for _, region := range language.Supported.Regions() {
			// The Republic of China and the People's Republic of China are two issuers.
			if name, code := fold(d.Regions().Name(region)).key, region.ISO3(); name != "" && code != "CHN" && region.Canonicalize() == region &&
				mrz.IsKnownCountry(code) {
				all[name] = code
			}
		}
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

package country

import (
	_ "embed"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

// countryNames has a line for each country: its code (ISO 3166-1 alpha-2; XK is what the
// EU writes for Kosovo) and the names that publishers give it.
//
//go:embed countries.txt
var countryNames string

// demonyms has a line for each country: its code and the adjectives by which OFSI's early layout gives a
// nationality. They are not in countries.txt, because that would change the entries of stored lists.
//
//go:embed demonyms.txt
var demonyms string

// nationalityWords has the words for nationalities that demonyms lacks. They are apart, because a new demonym would
// change the entries of stored lists. A word for two countries, such as Congolese or Korean, is in neither.
//
//go:embed nationalities.txt
var nationalityWords string

// Names maps names to the two letters of ISO 3166-1. It is for the readers of lists, which must not recognise more
// in a stored file than at its import. Everything else uses Parse.
type Names map[string]string

// NewNames returns the names of countries.
func NewNames() Names {
	c := Names{}
	c.addNames(countryNames)
	return c
}

// NewNationalities returns the words for nationalities, such as Spanish.
func NewNationalities() Names {
	c := Names{}
	c.addNames(demonyms + nationalityWords)
	return c
}

// AddDemonyms adds the adjectives of OFSI's early layout.
func (c Names) AddDemonyms() { c.addNames(demonyms) }

// addNames adds the names in a text like countryNames.
func (c Names) addNames(text string) {
	for line := range strings.Lines(text) {
		code, names, _ := strings.Cut(strings.TrimSpace(line), " ")
		c[strings.ToLower(code)] = code
		for name := range strings.SplitSeq(names, "|") {
			c[countryKey(name)] = code
		}
	}
}

// Alpha2 returns the code for a country name or code, or "" if it is unknown.
func (c Names) Alpha2(name string) string {
	if code, known := c[name]; known || name == "" { // a code in lower case needs no normalising
		return code
	}
	return c[countryKey(name)]
}

// FromAlpha3 returns the code for the three letters of ISO 3166-1, or "". It is not part of Alpha2, because
// that would change the entries of stored lists.
func (c Names) FromAlpha3(letters string) string {
	letters = strings.ToUpper(strings.TrimSpace(letters))
	if region, err := language.ParseRegion(letters); err == nil && region.ISO3() == letters {
		return c.Alpha2(region.String())
	}
	return ""
}

// countryKey normalises a name by sorting its words and dropping filler words. "Korea, North" thus equals
// "North Korea", and "Iran (Islamic Republic of)" equals "Islamic Republic of Iran".
func countryKey(name string) string {
	plain := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r), r == '\'', r == '’', r == '.':
			return -1
		case unicode.IsLetter(r):
			return unicode.ToLower(r)
		}
		return ' '
	}, norm.NFD.String(name))
	all := slices.DeleteFunc(strings.Fields(plain), func(w string) bool { return w == "the" || w == "of" || w == "and" })
	slices.Sort(all)
	return strings.Join(all, " ")
}

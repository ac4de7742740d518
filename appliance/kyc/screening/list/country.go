package list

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

// nationalityWords has the words for nationalities that demonyms lacks. They are apart, because a new demonym would
// change the entries of stored lists. A word for two countries, such as Congolese or Korean, is in neither.
//
//go:embed nationalities.txt
var nationalityWords string

// countries maps country names to codes.
type countries map[string]string

func newCountries() countries {
	c := countries{}
	c.addNames(countryNames)
	return c
}

// newNationalities returns the words for nationalities, such as Spanish.
func newNationalities() countries {
	c := countries{}
	c.addNames(demonyms + nationalityWords)
	return c
}

// addNames adds the names in a text like countryNames.
func (c countries) addNames(text string) {
	for line := range strings.Lines(text) {
		code, names, _ := strings.Cut(strings.TrimSpace(line), " ")
		c[strings.ToLower(code)] = code
		for name := range strings.SplitSeq(names, "|") {
			c[countryKey(name)] = code
		}
	}
}

// code returns the code for a country name or code, or "" if it is unknown.
func (c countries) code(name string) string {
	if code, known := c[name]; known || name == "" { // a code in lower case needs no normalising
		return code
	}
	return c[countryKey(name)]
}

// codeOfAlpha3 returns the code for the three letters of ISO 3166-1, or "". It is not part of code, because
// that would change the entries of stored lists.
func (c countries) codeOfAlpha3(letters string) string {
	letters = strings.ToUpper(strings.TrimSpace(letters))
	if region, err := language.ParseRegion(letters); err == nil && region.ISO3() == letters {
		return c.code(region.String())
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

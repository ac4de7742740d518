// Package country converts between the ways in which documents, lists and people write a country.
package country

import (
	"cmp"
	"strings"
	"sync"

	"golang.org/x/text/language"

	"gatehouse/engine/document/mrz"
)

// Code is a country as rules and customer records have it: the three letters of ICAO Doc 9303-3, section 5. These are
// ISO 3166-1, and codes for organisations, refugees and stateless people. The zero value means unknown.
type Code string

// allNames is built once, because Parse is called for every customer.
var allNames = sync.OnceValue(func() Names {
	all := NewNationalities()
	all.addNames(countryNames)
	return all
})

// Parse returns the country for two or three letters, a name or a nationality, in any case, or "" if there is none.
func Parse(text string) Code {
	text = strings.ToUpper(strings.Trim(text, " \t<"))
	if code := FromDocument(text); len(code) == 3 && mrz.IsKnownCountry(string(code)) {
		return code
	}
	if letters := allNames().Alpha2(strings.ToLower(text)); letters != "" {
		text = letters
	}
	region, err := language.ParseRegion(text)
	switch region = region.Canonicalize(); {
	case err != nil || !region.IsCountry() || region.ISO3() == "ZZZ":
		return ""
	case region.String() == "XK": // ISO has no code for Kosovo, so that of its passports applies
		return "RKS"
	}
	return Code(region.ISO3())
}

// FromWallet returns the country for the two letters in a wallet's credential or its issuer's certificate, or "" if there is none.
func FromWallet(letters string) Code {
	own := map[string]Code{
		"EL": "GRC", // as the EU writes it
		"QS": "XXA", // stateless
		"UT": "UTO", // the state of specimens
	}
	if len(letters) != 2 {
		return ""
	}
	return cmp.Or(own[strings.ToUpper(letters)], Parse(letters))
}

// FromDocument returns the code that a document has, even if it is unknown. Only Germany does not write three letters.
func FromDocument(printed string) Code {
	if printed == "D" {
		return "DEU"
	}
	return Code(printed)
}

// Alpha2 returns the two letters that screening compares and stores, or "" if c is not a state or territory.
func (c Code) Alpha2() string {
	switch c {
	case "GBD", "GBN", "GBO", "GBP", "GBS":
		return "GB"
	case "RKS", "XKX", "XXK":
		return "XK"
	case "ROM":
		return "RO"
	}
	region, err := language.ParseRegion(string(c))
	if err != nil || !region.IsCountry() {
		return ""
	}
	return region.String()
}

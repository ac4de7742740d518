package aamva

import (
	"regexp"
	"strings"
)

// tracks matches the first two tracks of the magnetic stripe, which British Columbia prints as its barcode: region, city, name
// and address, then the issuer's number, the card's number, year and month of expiry, and the date of birth.
var tracks = regexp.MustCompile(`^%([A-Z]{2})([^^]{0,12}\^|[^^]{13}\^?)([^^]*)\^([^?]*)\?\s*;\d{6}(\d+)=(\d\d)(\d\d)(\d{8})(\d*)`)

func parseTracks(text string) (*Card, error) {
	m := tracks.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return nil, ErrOther
	}
	region, name, address, number, year, month, birth, overflow := m[1], m[3], m[4], m[5], m[6], m[7], m[8], m[9]
	c := &Card{Licence: true, Country: countryOf("", region), Number: number + overflow, Birth: parseDate(birth), Lifelong: month == "77",
		Address: joinAddress(strings.Split(strings.TrimSuffix(address, "^"), "$")...)}
	c.Surname, c.GivenNames = splitName(name)
	if month == "99" { // The card expires on the birthday. Otherwise the stripe does not give the day.
		c.Expiry = parseDate("20" + year + birth[4:])
	}
	return c.checked()
}

package barcode

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Errors of Parse. They never quote the data.
var (
	ErrNotAAMVA       = errors.New("the barcode does not hold AAMVA data")
	ErrMalformedAAMVA = errors.New("the barcode's AAMVA data is malformed")
)

// maxLength exceeds what a PDF417 symbol holds.
const maxLength = 8 << 10

// AAMVA is the data of a licence or an identity card. A value that the card lacks is empty.
type AAMVA struct {
	Licence bool   // false for an identity card
	Country string // USA or CAN
	Number  string // letters and digits only
	// Surname holds the whole name if the card does not divide it.
	Surname, GivenNames string
	// SurnameTruncated and GivenNamesTruncated are true if the issuer says that it has shortened the name.
	SurnameTruncated, GivenNamesTruncated bool
	Sex                                   string // F, M or X
	Birth, Issued, Expiry                 string // ISO 8601
	Lifelong                              bool
	Address                               string
}

var (
	// header matches the file type, the issuer's number and the version. The characters before it vary among issuers.
	header = regexp.MustCompile(`(?s)^.{0,12}?(?:ANSI ?|AAMVA ?)\d{8}`)
	// firstElement matches the start of the subfile. The header's offsets and lengths are wrong on too many cards to be used.
	firstElement = regexp.MustCompile(`(?:(?:DL|ID|EN)\s*)?(D[A-D][A-Z])`)
	subfileType  = regexp.MustCompile(`DL|ID|EN`)
)

// ParseAAMVA parses the text of a barcode.
//
// It reads every version of the AAMVA DL/ID Card Design Standard, which US and Canadian driving licences and identity
// cards follow. The data is not signed, so it proves no more than the print does.
func ParseAAMVA(text string) (*AAMVA, error) {
	if len(text) > maxLength {
		return nil, ErrNotAAMVA
	}
	start := header.FindStringIndex(text)
	if start == nil {
		return parseTracks(text)
	}
	body := text[start[1]:]
	at := firstElement.FindStringSubmatchIndex(body)
	if at == nil {
		return nil, fmt.Errorf("%w: it has no DL or ID subfile", ErrMalformedAAMVA)
	}
	e := splitElements(body[at[2]:])
	c := &AAMVA{
		Licence: subfileType.FindString(body[:at[2]]) != "ID", Country: countryOf(e["DCG"], e["DAJ"]), Number: alphanumeric(e["DAQ"]),
		SurnameTruncated: e["DDE"] == "T", GivenNamesTruncated: e["DDF"] == "T" || e["DDG"] == "T",
		Birth: parseDate(e["DBB"]), Issued: parseDate(e["DBD"]), Expiry: parseDate(e["DBA"]),
		Lifelong: strings.HasPrefix(e["DBA"], "9999") || strings.HasSuffix(e["DBA"], "9999"),
		Sex:      map[string]string{"1": "M", "M": "M", "2": "F", "F": "F", "9": "X", "X": "X"}[e["DBC"]],
		Address:  joinAddress(cmp.Or(e["DAG"], e["DAL"]), e["DAH"], cmp.Or(e["DAI"], e["DAN"]), cmp.Or(e["DAJ"], e["DAO"]), postalCode(e["DAK"])),
	}
	c.Surname, c.GivenNames = e.names()
	return c.checked()
}

func (c *AAMVA) checked() (*AAMVA, error) {
	if c.Surname == "" || c.Birth == "" {
		return nil, fmt.Errorf("%w: it has no name or no valid date of birth", ErrMalformedAAMVA)
	}
	return c, nil
}

// elements maps the three-letter identifiers to their values.
type elements map[string]string

func splitElements(subfile string) elements {
	e := elements{}
	for line := range strings.FieldsFuncSeq(strings.ToUpper(subfile), unicode.IsControl) {
		if line = strings.TrimSpace(line); len(line) < 3 {
			continue
		}
		id, value := line[:3], strings.TrimSpace(line[3:])
		if e[id] == "" && !slices.Contains([]string{"NONE", "UNAVL", "UNAVAIL"}, value) {
			e[id] = value
		}
	}
	return e
}

// names returns the holder's names. Version 1 has them in DAA, or in DAB, DAC and DAD; versions 2 and 3 in DCS and DCT; later
// ones in DCS, DAC and DAD. Issuers mix these.
func (e elements) names() (surname, given string) {
	surname, given = tidyName(cmp.Or(e["DCS"], e["DAB"])), tidyName(e["DAC"]+" "+e["DAD"])
	if e["DAC"] == "" {
		given = tidyName(e["DCT"])
		if middle := tidyName(e["DAD"]); !strings.HasSuffix(given, middle) {
			given = tidyName(given + " " + middle)
		}
	}
	if surname == "" {
		return splitName(e["DAA"])
	}
	return surname, given
}

// nameSeparators divide the parts of a name.
const nameSeparators = ",$@"

func splitName(full string) (surname, given string) {
	if i := strings.IndexAny(full, nameSeparators); i >= 0 {
		return tidyName(full[:i]), tidyName(full[i:])
	}
	return tidyName(full), ""
}

func tidyName(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) || strings.ContainsRune(nameSeparators, r) }), " ")
}

// parseDate accepts CCYYMMDD, as in Canada and in version 1, and MMDDCCYY. Issuers do not keep to the order of their version, but
// no date fits both: 19, 20 and 21 are not months.
func parseDate(value string) string {
	for _, layout := range []string{"20060102", "01022006"} {
		if t, err := time.Parse(layout, alphanumeric(value)); err == nil && t.Year() >= 1900 && t.Year() < 2200 {
			return t.Format(time.DateOnly)
		}
	}
	return ""
}

// countryOf returns the issuer's country, which early versions give only through the address.
func countryOf(country, region string) string {
	if country == "CAN" || country != "USA" && slices.Contains(strings.Fields("AB BC MB NB NF NL NS NT NU ON PE PQ QC SK YT"), region) {
		return "CAN"
	}
	return "USA"
}

// postalCode removes the zeros that fill a ZIP code to nine digits.
func postalCode(code string) string {
	if len(code) >= 9 && strings.Trim(code[5:], "0- ") == "" {
		return code[:5]
	}
	return code
}

func joinAddress(parts ...string) string {
	for i := range parts {
		parts[i] = tidyName(parts[i])
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

func alphanumeric(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, s)
}

// tracks matches the first two tracks of the magnetic stripe, which British Columbia prints as its barcode: region, city, name
// and address, then the issuer's number, the card's number, year and month of expiry, and the date of birth.
var tracks = regexp.MustCompile(`^%([A-Z]{2})([^^]{0,12}\^|[^^]{13}\^?)([^^]*)\^([^?]*)\?\s*;\d{6}(\d+)=(\d\d)(\d\d)(\d{8})(\d*)`)

func parseTracks(text string) (*AAMVA, error) {
	m := tracks.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return nil, ErrNotAAMVA
	}
	region, name, address, number, year, month, birth, overflow := m[1], m[3], m[4], m[5], m[6], m[7], m[8], m[9]
	c := &AAMVA{Licence: true, Country: countryOf("", region), Number: number + overflow, Birth: parseDate(birth), Lifelong: month == "77",
		Address: joinAddress(strings.Split(strings.TrimSuffix(address, "^"), "$")...)}
	c.Surname, c.GivenNames = splitName(name)
	if month == "99" { // The card expires on the birthday. Otherwise the stripe does not give the day.
		c.Expiry = parseDate("20" + year + birth[4:])
	}
	return c.checked()
}

package chip

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/language"
)

const maxNameSize = 4096

// name is a distinguished name.
type name struct {
	text    string
	sorted  string // for comparing: issuers write one name in different orders and string types
	country string
}

func (e *element) name() name {
	var n name
	var parts []string
	sets := e.read(tagSequence)
	if len(sets.raw) > maxNameSize {
		e.fail("a name has %d bytes", len(sets.raw))
	}
	for sets.more() {
		for set := sets.read(tagSet); set.more(); {
			attribute := set.read(tagSequence)
			label, value := attributeLabel(attribute.oid()), attribute.text()
			attribute.end()
			if label == "C" && n.country == "" {
				n.country = strings.ToUpper(value)
			}
			parts = append(parts, label+"="+value)
		}
	}
	n.text = strings.Join(parts, ", ")
	slices.Sort(parts)
	n.sorted = strings.Join(parts, "\n")
	return n
}

func (n name) equal(other name) bool { return strings.EqualFold(n.sorted, other.sorted) }

func attributeLabel(oid string) string {
	switch oid {
	case "2.5.4.3":
		return "CN"
	case "2.5.4.5":
		return "serialNumber"
	case "2.5.4.6":
		return "C"
	case "2.5.4.7":
		return "L"
	case "2.5.4.8":
		return "ST"
	case "2.5.4.10":
		return "O"
	case "2.5.4.11":
		return "OU"
	case "1.2.840.113549.1.9.1":
		return "emailAddress"
	}
	return oid
}

func (e *element) text() string {
	v := e.next()
	switch v.tag {
	case 0x0c, 0x13, 0x14, 0x16: // UTF8String, PrintableString, TeletexString, IA5String
	case 0x1e: // BMPString
		v.rest, _ = utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM).NewDecoder().Bytes(v.rest) // replaces what is invalid
	default:
		return string(utf8.RuneError)
	}
	return printable(v.rest)
}

// printable decodes UTF-8, or else Latin-1, into text that is safe in a terminal and a log.
func printable(b []byte) string {
	if !utf8.Valid(b) {
		b, _ = charmap.ISO8859_1.NewDecoder().Bytes(b) // every byte is valid
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return utf8.RuneError
		}
		return r
	}, strings.Trim(string(b), " "))
}

// countriesOf returns the country codes that the CSCA of an issuer in an MRZ (Doc 9303-3, section 5) may have.
func countriesOf(issuer string) []string {
	switch issuer = strings.TrimRight(issuer, "<"); issuer {
	case "D":
		return []string{"DE"}
	case "GBD", "GBN", "GBO", "GBP", "GBS":
		return []string{"GB"}
	case "CHN": // Hong Kong and Macao have their own CSCAs, and issue passports as CHN
		return []string{"CN", "HK", "MO"}
	case "HKG":
		return []string{"HK", "CN"}
	case "MAC":
		return []string{"MO", "CN"}
	case "RKS":
		return []string{"KS", "XK"}
	case "UNO", "UNA", "UNK":
		return []string{"UN", "ZZ"}
	case "EUE":
		return []string{"EU"}
	case "XOM", "XPO", "UTO": // the Order of Malta, Interpol, and Utopia of the specimens
		return []string{issuer[:2]}
	}
	if r, err := language.ParseRegion(issuer); err == nil && r.IsCountry() && r.ISO3() == issuer {
		return []string{r.String()}
	}
	return nil
}

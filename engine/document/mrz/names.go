package mrz

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// transliterations are those recommended for Latin letters by Doc 9303-3, section 6.A. If it allows two, the
// longer is first.
var transliterations = map[rune][]string{
	'Á': {"A"}, 'À': {"A"}, 'Â': {"A"}, 'Ä': {"AE", "A"}, 'Ã': {"A"}, 'Ă': {"A"}, 'Å': {"AA", "A"}, 'Ā': {"A"}, 'Ą': {"A"},
	'Ć': {"C"}, 'Ĉ': {"C"}, 'Č': {"C"}, 'Ċ': {"C"}, 'Ç': {"C"}, 'Đ': {"D"}, 'Ď': {"D"}, 'Ð': {"D", "DH"},
	'É': {"E"}, 'È': {"E"}, 'Ê': {"E"}, 'Ë': {"E"}, 'Ě': {"E"}, 'Ė': {"E"}, 'Ē': {"E"}, 'Ę': {"E"}, 'Ĕ': {"E"}, 'Ə': {"E"},
	'Ĝ': {"G"}, 'Ğ': {"G"}, 'Ġ': {"G"}, 'Ģ': {"G"}, 'Ħ': {"H"}, 'Ĥ': {"H"},
	'Í': {"I"}, 'Ì': {"I"}, 'Î': {"I"}, 'Ï': {"I"}, 'Ĩ': {"I"}, 'İ': {"I"}, 'Ī': {"I"}, 'Į': {"I"}, 'Ĭ': {"I"}, 'ı': {"I"},
	'Ĵ': {"J"}, 'Ķ': {"K"}, 'Ł': {"L"}, 'Ĺ': {"L"}, 'Ľ': {"L"}, 'Ļ': {"L"}, 'Ŀ': {"L"},
	'Ń': {"N"}, 'Ñ': {"N", "NXX"}, 'Ň': {"N"}, 'Ņ': {"N"}, 'Ŋ': {"N"},
	'Ó': {"O"}, 'Ò': {"O"}, 'Ô': {"O"}, 'Ö': {"OE", "O"}, 'Õ': {"O"}, 'Ő': {"O"}, 'Ō': {"O"}, 'Ŏ': {"O"}, 'Ø': {"OE", "O"}, 'Ơ': {"O"},
	'Ŕ': {"R"}, 'Ř': {"R"}, 'Ŗ': {"R"}, 'Ś': {"S"}, 'Ŝ': {"S"}, 'Š': {"S"}, 'Ş': {"S"}, 'Ș': {"S"},
	'Ť': {"T"}, 'Ţ': {"T"}, 'Ț': {"T"}, 'Ŧ': {"T"}, 'Þ': {"TH"},
	'Ú': {"U"}, 'Ù': {"U"}, 'Û': {"U"}, 'Ü': {"UE", "U", "UXX"}, 'Ũ': {"U"}, 'Ŭ': {"U"}, 'Ű': {"U"}, 'Ů': {"U"}, 'Ū': {"U"}, 'Ų': {"U"}, 'Ư': {"U"},
	'Ŵ': {"W"}, 'Ý': {"Y"}, 'Ŷ': {"Y"}, 'Ÿ': {"Y"}, 'Ź': {"Z"}, 'Ž': {"Z"}, 'Ż': {"Z"},
	'Æ': {"AE"}, 'Œ': {"OE"}, 'Ĳ': {"IJ"}, 'ß': {"SS"}, 'ẞ': {"SS"},
}

// Transliterate converts a name to MRZ letters: A-Z, with spaces as separators. Letters of other scripts are
// dropped.
func Transliterate(name string) string { return transliterateVariant(name, 0) }

// TransliterateAll returns the possible transliterations of a name: one with the recommended letters and, if
// it differs, one with the shorter alternatives.
func TransliterateAll(name string) []string {
	long, short := transliterateVariant(name, 0), transliterateVariant(name, 1)
	if long == short {
		return []string{long}
	}
	return []string{long, short}
}

var capitals = strings.Split("ABCDEFGHIJKLMNOPQRSTUVWXYZ", "")

// Spellings returns every way in which an MRZ may write a printed letter, or nothing if it is
// not a Latin letter. Issuers choose letter by letter.
func Spellings(r rune) []string {
	switch r = unicode.ToUpper(r); {
	case r >= 'A' && r <= 'Z':
		return slices.Clip(capitals[r-'A':][:1])
	case r <= unicode.MaxASCII:
		return nil
	}
	all := slices.Clone(transliterations[r])
	if r == 'Đ' || r == 'Ð' { // Serbia and Montenegro
		all = append(all, "DJ")
	}
	if base := norm.NFD.String(string(r))[0]; base >= 'A' && base <= 'Z' && !slices.Contains(all, string(base)) {
		all = append(all, string(base))
	}
	return all
}

func transliterateVariant(name string, choice int) string {
	var b strings.Builder
	for _, r := range strings.ToUpper(name) {
		switch {
		case r >= 'A' && r <= 'Z':
			b.WriteRune(r)
		case r == ' ' || r == '-' || r == '<' || r == ',':
			b.WriteByte(' ')
		default:
			if t := transliterations[r]; len(t) > 0 {
				b.WriteString(t[min(choice, len(t)-1)])
			} else if base := Spellings(r); len(base) > 0 { // The table lacks most of Vietnamese and Yoruba.
				b.WriteString(base[0])
			}
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

package printed

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/engine/document/mrz"
)

// Orthography knows which accented letters a holder's name can have. The recogniser knows no language and the MRZ has
// no accents, so neither tells Ż from Ž. The zero value knows no letter, and so doubts every accent.
type Orthography struct {
	letters string // capitals beyond A to Z
	// closed is true if the state respells foreign names too. Elsewhere a foreign accent may be printed, and correcting
	// it could invent a name.
	closed bool
}

// OrthographyOf returns the orthography of a document's names, given country codes as in an MRZ. The nationality may be
// empty. It matters on a foreigner's permit, whose names may follow either state.
func OrthographyOf(issuer, nationality string) Orthography {
	if nationality != "" && nationality != issuer {
		return Orthography{letters: lettersOf(issuer) + lettersOf(nationality)}
	}
	return Orthography{lettersOf(issuer), slices.Contains([]string{"AZE", "LTU", "LVA", "TUR"}, issuer)}
}

// lettersOf returns the accented capitals of a state's official languages, or nothing if the state is not listed.
func lettersOf(state string) string {
	switch state {
	case "ALB", "RKS":
		return "ÇË"
	case "AUT", "D", "DEU", "LIE":
		return "ÄÖÜß"
	case "AZE":
		return "ÇƏĞİÖŞÜ"
	case "BEL", "CHE", "LUX":
		return lettersOf("FRA") + "ÄÌÒÖ"
	case "BIH", "HRV", "MNE", "SRB", "SVN":
		return "ČĆĐŠŽ"
	case "AGO", "BRA", "CPV", "MOZ", "PRT":
		return "ÁÀÂÃÇÉÊÍÓÔÕÚ"
	case "CZE":
		return "ÁČĎÉĚÍŇÓŘŠŤÚŮÝŽ"
	case "DNK", "NOR":
		return "ÅÆÉØ"
	case "AND", "ESP":
		return lettersOf("MEX") + "ÀÇÈÏÒ"
	case "EST":
		return "ÄÕÖŠÜŽ"
	case "FIN", "SWE":
		return "ÅÄÉÖ"
	case "CAN", "FRA", "MCO":
		return "ÀÂÇÉÈÊËÎÏÔŒÙÛÜŸ"
	case "HUN":
		return "ÁÉÍÓÖŐÚÜŰ"
	case "IRL":
		return "ÁÉÍÓÚ"
	case "ISL":
		return "ÁÆÐÉÍÓÖÚÝÞ"
	case "ITA", "SMR":
		return "ÀÉÈÌÒÙ"
	case "LTU":
		return "ĄČĖĘĮŠŪŲŽ"
	case "LVA":
		return "ĀČĒĢĪĶĻŅŠŪŽ"
	case "ARG", "BOL", "CHL", "COL", "CRI", "CUB", "DOM", "ECU", "GTM", "HND", "MEX", "NIC", "PAN", "PER", "PRY", "SLV", "URY", "VEN":
		return "ÁÉÍÑÓÚÜ"
	case "MLT":
		return "ÀĊÈĠĦÌÒÙŻ"
	case "NLD":
		return "ÄÉÈËÏÖÜ"
	case "POL":
		return "ĄĆĘŁŃÓŚŹŻ"
	case "MDA", "ROU":
		return "ĂÂÎȘȚ"
	case "SVK":
		return "ÁÄČĎÉÍĹĽŇÓÔŔŠŤÚÝŽ"
	case "TUR":
		return "ÇĞİÖŞÜ"
	}
	return ""
}

const (
	// faintLetters may be read without their accent. On specimens, the recogniser lost Đ, Ð, Ė, Ľ, Ņ, Ş, Ţ and a final Ć,
	// and barely kept Ł and Ę. The others have the same strokes, dots and hooks.
	faintLetters = "ĄĆĊĐÐĎĖĘƏĠĢĦİĮĶĻĽŁŅŞȘŢȚŤŲŻ"
	// commonAccents are the grave, acute, circumflex and diaeresis. On specimens, the recogniser told them apart, but
	// also put them in the place of rarer accents.
	commonAccents = "\u0300\u0301\u0302\u0308"
	// lowAccents are the comma below, the cedilla and the ogonek.
	lowAccents = "\u0326\u0327\u0328"
	// expandedLetters are those that an MRZ may spell with several letters (Doc 9303-3, section 6.A).
	expandedLetters = "ÄÅÆĐÑÖØŒÜÞß"
)

// Check corrects the accents of a printed name as far as the orthography and the MRZ determine them, and reports whether
// every letter is then certain. inMRZ is empty for a document without an MRZ, and cut means that it may be truncated.
func (o Orthography) Check(printed, inMRZ string, cut bool) (corrected string, certain bool) {
	var spelled map[int]string
	if inMRZ != "" {
		if _, spelled = alignName(printed, inMRZ, cut); spelled == nil { // Only another reading of the line has matched.
			return printed, false
		}
	}
	// The recogniser often returns a small accented letter among capitals.
	capitals := len([]rune(filter(printed, unicode.IsUpper))) > len([]rune(filter(printed, unicode.IsLower)))
	name, certain := []rune(printed), true
	for i, read := range name {
		letter, sure := o.checkLetter(unicode.ToUpper(read), spelled[i])
		isSmall := unicode.IsLower(read) && !(capitals && (inMRZ == "" || spelled[i] != ""))
		switch certain = certain && sure; {
		case letter == unicode.ToUpper(read) && (isSmall || read <= unicode.MaxASCII):
		case isSmall:
			name[i] = unicode.ToLower(letter)
		default:
			name[i] = letter
		}
	}
	return string(name), certain
}

// checkLetter returns the capital that was printed, given how it was read and how the MRZ spells it, if at all.
func (o Orthography) checkLetter(read rune, spelled string) (letter rune, certain bool) {
	if spelled == "" {
		if !unicode.Is(unicode.Latin, read) {
			return read, true
		}
		spelled = string(BaseOf(read))
	}
	if len(spelled) > 1 && spelled[0] <= 'Z' {
		return o.checkExpanded(read, spelled)
	}
	base := []rune(spelled)[0]
	variants := filter(o.letters, func(r rune) bool { return BaseOf(r) == base || slices.Contains(mrz.Spellings(r), spelled) })
	switch {
	case read <= unicode.MaxASCII: // The MRZ also corrects a 0 for an O.
		return base, !strings.ContainsAny(variants, faintLetters)
	case strings.ContainsRune(variants, read):
		return read, filter(variants, func(r rune) bool {
			return r != read && hasAccent(r, lowAccents) == hasAccent(read, lowAccents) && !hasAccent(r, commonAccents)
		}) == ""
	case !o.closed:
		return read, false
	}
	if len([]rune(variants)) > 1 {
		variants = filter(variants, func(r rune) bool { return hasAccent(r, lowAccents) == hasAccent(read, lowAccents) })
	}
	return chooseOnly(variants, read)
}

// checkExpanded is checkLetter for a letter that the MRZ spells with several, which names its accent.
func (o Orthography) checkExpanded(read rune, spelled string) (letter rune, certain bool) {
	fits := func(r rune) bool { return slices.Contains(mrz.Spellings(r), spelled) }
	own := filter(o.letters, fits)
	switch {
	case read == rune(spelled[0]) && (own == "" || spelled[0] == spelled[1]): // The second letter of MICHAEL or ISAAC may have been missed.
		return read, false
	case own != "":
		return chooseOnly(own, read)
	case read > unicode.MaxASCII && fits(read):
		return read, true
	}
	return chooseOnly(filter(expandedLetters, fits), read)
}

// chooseOnly returns the one letter that is possible. If there are several or none, the reading stays, uncertain.
func chooseOnly(letters string, read rune) (letter rune, certain bool) {
	if all := slices.Compact(slices.Sorted(slices.Values([]rune(letters)))); len(all) == 1 {
		return all[0], true
	}
	return read, false
}

func filter(letters string, keep func(rune) bool) string {
	return string(slices.DeleteFunc([]rune(letters), func(r rune) bool { return !keep(r) }))
}

func hasAccent(r rune, accents string) bool {
	return strings.ContainsAny(norm.NFD.String(string(r)), accents)
}

// BaseOf returns a letter without its accent. A letter of its own, such as Þ, stays as it is.
func BaseOf(r rune) rune {
	for _, s := range mrz.Spellings(r) {
		if len(s) == 1 && unicode.IsLower(r) {
			return unicode.ToLower(rune(s[0]))
		} else if len(s) == 1 {
			return rune(s[0])
		}
	}
	return r
}

package mrz

import (
	"slices"
	"strings"
	"unicode"
)

// These tables give each letter, or group of letters, its spellings. An empty spelling leaves the letter out.
const (
	// cyrillicSpellings follows Doc 9303-3, section 6.B. The letters of Central Asia are spelled as those that they derive from.
	cyrillicSpellings = "А=A Б=B В=V Г=G Д=D Е=E Ё=E Ж=ZH З=Z И=I Й=I К=K Л=L М=M Н=N О=O П=P Р=R С=S Т=T У=U Ф=F Х=KH Ц=TS Ч=CH Ш=SH " +
		"Щ=SHCH Ъ=IE Ы=Y Ь= Э=E Ю=IU Я=IA І=I Ї=I Є=IE Ґ=G Ў=U Ђ=D Ѓ=G Ѕ=DZ Ј=J Љ=LJ Њ=NJ Ћ=C Ќ=K Џ=DZ " +
		"Ә=A Ғ=G Қ=K Ң=N Ө=O Ұ=U Ү=U Һ=H Ҳ=H Ҷ=J Ӣ=I Ӯ=U"
	// englishSpellings are those that the successors of the Soviet Union use beside it, or did on documents that are still valid.
	englishSpellings = "Е=YE Ё=YO,YE,IO Й=Y Х=H Ъ= Ю=YU Я=YA ИЙ=Y,I ЫЙ=Y КС=X ДЖ=J,DJ "
	// yugoslavSpellings are the Latin alphabet of Serbian without its accents.
	yugoslavSpellings = "Ж=Z Х=H Ц=C Ч=C Ш=S Ђ=DJ "
)

func nationalSpellings(state string) string {
	switch state {
	case "RUS":
		return englishSpellings + "Ц=TC"
	case "KAZ":
		return englishSpellings + "С=SS Қ=Q Ғ=GH Ң=NG Һ=KH Ж=J Щ=SCH"
	case "KGZ", "MNG", "TJK", "UZB":
		return englishSpellings + "Ж=J Х=X Қ=Q Ғ=GH Ң=NG Ө=U Ў=O Ь=I"
	case "BLR":
		return englishSpellings + "Г=H Е=IE,JE Ё=JO Й=J Ю=JU Я=JA Ў=W"
	case "UKR":
		return "Г=H И=Y Й=Y Ї=YI Є=YE Ю=YU Я=YA ЗГ=ZGH"
	case "BGR":
		return "Й=Y Х=H Щ=SHT Ъ=A,U Ь=Y Ю=YU Я=YA ИЯ=IA"
	case "BIH", "MNE", "SRB":
		return yugoslavSpellings
	case "MKD":
		return yugoslavSpellings + "Ѓ=GJ Ќ=KJ Џ=DJ,DZH"
	case "AZE":
		return "Ə=A C=J Ç=CH Ğ=GH J=ZH Q=G Ş=SH X=KH"
	}
	return ""
}

// Romanisation knows how one state writes its holders' names in an MRZ. Each state has only its own variants, because all of them
// together would make different names equal.
type Romanisation struct{ spellings map[string][]string }

// RomanisationOf returns the romanisation of a state, given its code as in an MRZ. That of an unknown state is Doc 9303's.
func RomanisationOf(state string) Romanisation {
	r := Romanisation{map[string][]string{}}
	for entry := range strings.FieldsSeq(cyrillicSpellings + " " + nationalSpellings(state)) {
		letters, spellings, _ := strings.Cut(entry, "=")
		r.spellings[letters] = append(r.spellings[letters], strings.Split(spellings, ",")...)
	}
	return r
}

// Write returns capitals in their usual spelling. Digits and punctuation stay.
func (r Romanisation) Write(text string) string {
	var b strings.Builder
	for _, letter := range text {
		switch cyrillic, latin := r.spellings[string(letter)], Spellings(letter); {
		case len(latin) > 0:
			b.WriteString(latin[0])
		case len(cyrillic) > 0:
			b.WriteString(cyrillic[0])
		default:
			b.WriteRune(letter)
		}
	}
	return b.String()
}

// Match returns the spelling of a word in capitals that equals a word of an MRZ, if it has one. If that word may be truncated
// (cut), the spelling need only begin with it.
func (r Romanisation) Match(word, inMRZ string, cut bool) (spelling string, ok bool) {
	const longestGroup = 2
	letters, tried := []rune(word), map[[2]int]bool{}
	var matchFrom func(i int, written string) bool
	matchFrom = func(i int, written string) bool {
		if cut && strings.HasPrefix(written, inMRZ) || i == len(letters) && written == inMRZ {
			spelling = written + r.Write(string(letters[i:]))
			return true
		}
		if !strings.HasPrefix(inMRZ, written) || tried[[2]int{i, len(written)}] {
			return false
		}
		tried[[2]int{i, len(written)}] = true
		for end := i + 1; end <= min(i+longestGroup, len(letters)); end++ {
			for _, s := range r.spellingsAt(letters, i, end) {
				if matchFrom(end, written+s) {
					return true
				}
			}
		}
		return false
	}
	ok = matchFrom(0, "")
	return spelling, ok
}

// spellingsAt returns the spellings of word[from:to]. YE and SS stand for one letter only where its sound calls for them.
func (r Romanisation) spellingsAt(word []rune, from, to int) []string {
	isVowel := func(i int) bool {
		return i >= 0 && i < len(word) && strings.ContainsRune("АӘЕЁИІЙОӨУҰҮЫЭЮЯЪЬ", word[i])
	}
	all := r.spellings[string(word[from:to])]
	switch letter := word[from]; {
	case to > from+1:
		return all
	case unicode.IsPunct(letter):
		return []string{""}
	case letter == 'С' && !(isVowel(from-1) && isVowel(to)):
		return all[:1]
	case letter == 'Е' && from > 0 && !isVowel(from-1):
		return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == "YE" })
	default:
		return append(Spellings(letter), all...)
	}
}

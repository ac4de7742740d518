package mrz

import "strings"

// russianLayout returns the layout of the internal passport, which has had an MRZ since 2011. It is that of
// TD3, but digits stand for some Cyrillic letters and there is no expiry. The optional field holds the last
// digit of the series, the date of issue and the code of the office.
func russianLayout() *layout {
	l := passportLayout(
		concatSets(literalGrammar("PNRUS"), repeatSet(letters|setOf("2346789"), 39)),
		concatSets(repeatSet(digits, 10), literalGrammar("RUS"), repeatSet(digits, 7), repeatSet(sexSet, 1), repeatSet(filler, 6),
			repeatSet(datePos, 1), repeatSet(digits, 13), repeatSet(filler, 1), repeatSet(digits, 2)),
	)
	l.country, l.issued = "RUS", span{1, 29, 33}
	return l
}

// fromRussian converts the internal passport's one character per Cyrillic letter to the transliteration of
// Doc 9303-3, 6.B, which the holder's travel passport and the watchlists have. Letters that are not listed
// are the same in both.
var fromRussian = strings.NewReplacer(
	"2", "E", // Ё
	"J", "ZH", // Ж
	"Q", "I", // Й
	"H", "KH", // Х
	"C", "TS", // Ц
	"3", "CH", // Ч
	"4", "SH", // Ш
	"W", "SHCH", // Щ
	"X", "IE", // Ъ
	"9", "", // Ь
	"6", "E", // Э
	"7", "IU", // Ю
	"8", "IA", // Я
)

// decodeRussian transliterates the names, and completes the number: its fourth digit does not fit the number
// field, and opens the optional field of the second line.
func (f *Fields) decodeRussian(second string) {
	f.Surname, f.GivenNames = fromRussian.Replace(f.Surname), fromRussian.Replace(f.GivenNames)
	f.Number = stripFillers(second[:3] + second[28:29] + second[3:9])
}

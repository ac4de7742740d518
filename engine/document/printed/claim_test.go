package printed

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

func TestDatesIn(t *testing.T) {
	for text, want := range map[string][]date{
		"12 AUG 1925":             {{1925, 8, 12}},
		"12AUG1925":               {{1925, 8, 12}},
		"Date of birth: 12.08.25": {{25, 8, 12}, {25, 12, 8}},
		"2031-03-04":              {{2031, 3, 4}},
		"19 OKT/OCT 1971":         {{1971, 10, 19}},
		"03 AOÛ /AUG 1964":        {{1964, 8, 3}},
		"10 MEI/MAY 65":           {{65, 5, 10}},
		"31/12/2024":              {{2024, 12, 31}},
		"01 01 9999":              {{9999, 1, 1}},
		"12.03.2019 - 05.08.2029": {{2019, 3, 12}, {2019, 12, 3}, {2029, 8, 5}, {2029, 5, 8}},
		"17 1月/JAN 2029":          {{2029, 1, 17}},
		"01 2/FEB 1987":           {{1987, 2, 1}},
		"25 3EP/SEP 23":           {{23, 9, 25}},
		"1985年3月4日":               {{1985, 3, 4}},
		"MAR 4, 1985":             {{1985, 3, 4}},
		"1985 MAR 04":             {{1985, 3, 4}},
		"O4 0CT 1985":             {{1985, 10, 4}},
		"31 LUGIJUL 2023":         {{2023, 7, 31}},
		"+41 31 322 11 11":        nil,
		"C01X00T47":               nil,
		"130375101234":            nil,
		"MARIA":                   nil,
		"":                        nil,
	} {
		if got := datesIn(text, true); !slices.Equal(got, want) {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

func TestMatchName(t *testing.T) {
	for _, c := range []struct {
		print, value string
		cut          bool
		want         Agreement
	}{
		{"Åsa Müller-Öst", "AASA MULLER OEST", false, Confirmed}, // each letter its own way
		{"NGUYỄN", "NGUYEN", false, Confirmed},
		{"ĐORĐEVIĆ", "DJORDJEVIC", false, Confirmed},
		{"D’Angelo", "DANGELO", false, Confirmed},
		{"GIL DONG", "GILDONG", false, Confirmed},
		{"LEE WALTER", "LEE W", false, Confirmed},
		{"AČAOČLU", "AGAOGLU", false, Similar},
		{"Papakonstantinopoulou-Anagnostopoulou", "PAPAKONSTANTINOPOULOU ANAGNOSTOPOULO", true, Confirmed},
		{"Bennelong Wooloomooloo Warrandyte", "BENNEL WOOLOO WARRAN", true, Confirmed},
		{"Þóra", "T", true, Confirmed},
		{"JANA", "JAN", false, ""},
		{"MARTA", "MARIA", false, ""},
		{"MARIA ANNA", "ANNA MARIA", false, ""},
	} {
		if got := MatchName(c.print, c.value, c.cut); got != c.want {
			t.Errorf("%q for %q: %q, want %q", c.print, c.value, got, c.want)
		}
	}
}

// A short number occurs in many texts, so only an exact match confirms it.
func TestCrossCheckOfShortNumbers(t *testing.T) {
	for text, want := range map[string]Agreement{"12": Confirmed, "No 12": "", "12 AUG 1974": ""} {
		if got := findNumber("12", printColumn(text)).Agreement; got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestOverprint(t *testing.T) {
	o := OverprintSearch{Holder: "SAMPLE LOES"}
	for _, c := range []struct {
		text   string
		height float64
		want   bool
	}{
		{"SPECIMEN - VOID", 3, true}, {"Spécimen", 3, true}, {"SPECMEN", 3, true}, {"WZÓR", 6, true}, {"M U S T E R", 6, true}, {"IMEN", 9, true},
		{"MUSTER", 3, false}, // a place of birth, or a parent's name
		{"Sample", 9, false}, // the holder's signature
		{"IMEN", 3, false}, {"PASSPORT", 9, false}, {"ESP", 9, false}, {"ESPECIAL", 9, false}, {"PROVINCIA", 9, false},
	} {
		if got := o.WordIn(c.text, c.height, false); (got != "") != c.want {
			t.Errorf("%q, %g mm: %q", c.text, c.height, got)
		}
	}
}

// More captions are read unless both names are under their captions. One line in another script may lie between.
func TestNamesInPlace(t *testing.T) {
	for print, want := range map[string]bool{
		"Surname|JANSEN|Given names|ERIKA":                  true,
		"Surname|ЯНСЕН|JANSEN|Given names|ЭРИКА|ERIKA":      true,
		"Surname|ЯНСЕН|-|JANSEN|Given names|ERIKA":          false,
		"Surname|MUSTER|ЯНСЕН|JANSEN|Given names|ERIKA":     false,
		"Signature|ЯНСЕН|JANSEN|Given names|ERIKA":          false,
		"Surname|MUSTER|Signature|JANSEN|Given names|ERIKA": false,
	} {
		m := Claim{MRZ: &mrz.Reading{Fields: mrz.Fields{Surname: "JANSEN", GivenNames: "ERIKA", Birth: mrz.Date{ISO: "1971-10-09"}}}}
		if got := m.HasNamesInPlace(printColumn(strings.Split(print+"|-|XA0000014|09.10.1971|12.04.2031", "|")...)); got != want {
			t.Errorf("%s: %v, want %v", print, got, want)
		}
	}
}

// printColumn prints texts one below the other; "-" leaves a wide gap.
func printColumn(texts ...string) []Text {
	s, y := &Sheet{Right: geom.XY(1, 0)}, 0.0
	for _, text := range texts {
		if y += 24; text == "-" {
			y += 200
			continue
		}
		width := 10 * float64(len(text))
		box := geom.Box{Centre: geom.XY(width/2, y), Along: s.Right, Long: width, Short: 20}
		s.Lines = append(s.Lines, NewLine(box, s.Right, ocr.Reading{Text: text, Score: 1}))
	}
	return s.Texts()
}

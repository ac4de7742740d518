package document

import (
	"strings"
	"testing"
)

// Only the holder's name confirms and completes a truncated or short name. Without it, the printed data is
// not sufficient.
func TestNamePosition(t *testing.T) {
	const (
		long    = "PAPAKONSTANTINOPOULOU ANAGNOSTOPOULO"
		printed = "PAPAKONSTANTINOPOULOU-ANAGNOSTOPOULOU"
	)
	for _, c := range []struct {
		surname, given string
		print, want    string // want is the printed given names, or empty if they are not confirmed
	}{
		{long, "T", "PASSPORT|-|Surname|" + printed + "|Given names|PÓRA", "ÞÓRA"},
		{long, "P", "PASSPORT|-|Surname|" + printed + "|Given names|PETRA", "PETRA"},
		{long, "P", "PASSPORT|" + printed + "|PETRA", "PETRA"},
		{long, "A", "PAPAKONSTANTINOPOULOU|ANAGNOSTOPOULOU|ANNA", "ANNA"},
		{long, "A", printed + ", ANNA", "ANNA"},
		{long, "G", printed + "|Given names|GEORGIA", "GEORGIA"},
		{long, "G", printed + "|Given names GEORGIA", "GEORGIA"},
		{long, "S", printed + "|Given names|MR. SOMCHAI", "MR. SOMCHAI"},
		{long, "E", printed + "|Given names|ΕΛΕΝΗ/ELENI", "ΕΛΕΝΗ/ELENI"},
		{long, "MARI", "MARIBOR|-|" + printed + "|MARIANNE", "MARIANNE"},
		{long, "MARI", "Mari|-|" + printed + "|MARIANNE", "MARIANNE"},
		{long, "T", "PASSPORT|-|" + printed, ""},
		{long, "P", printed + "|PASSPORT", ""},
		{long, "U", "UTOPIA|" + printed, ""},
		{long, "A", printed, ""},
		{long, "A", "PAPAKONSTANTINOPOULOU|ANAGNOSTOPOULOU", ""},
		{long, "G", printed + "|Given names", ""},
		{long, "E", printed + "|Given names / Eiginnöfn", ""},
		{long, "T", printed + "|Given names|ANNA THORA", ""},
		{long, "T", printed + "|ANNA|TRIKALA", ""},
		{long, "T", printed + "|Place of birth|TRIKALA", ""},
		{long, "MARI", "MARIBOR|-|" + printed, ""},
		{long, "", printed + "|Given names|ANNA", ""},

		{"JANSEN", "JAN", "15 JAN 2021|-|JANSEN|JAN", "JAN"},
		{"JANSEN", "JAN", "JAN|JANSEN", "JAN"},
		{"LI", "NA", "LI, NA", "LI, NA"},
		{"LI", "NA", "李/LI|娜/NA", "娜/NA"},
		{"JANSEN", "VISA", "JANSEN|VISA", "VISA"},
		{"JANSEN", "ERIKA", "JANSEN|Vorname Erika", "Erika"},
		{"MOTHERWELL", "JOHN", "MOTHERWELL JOHN", "MOTHERWELL JOHN"},
		{"JANSEN", "JAN", "JANSEN|15 JAN 2021", ""},
		{"JANSEN", "M", "JANSEN|-|M", ""},
		{"JANSEN", "CARD", "IDENTITY CARD|-|JANSEN", ""},
		{"JANSEN", "PLACE", "JANSEN|Place of birth", ""},
	} {
		d := passport()
		d.MRZ.Fields.Surname, d.MRZ.Fields.GivenNames, d.MRZ.Fields.NameTruncated = c.surname, c.given, c.surname == long
		clear(d.Fields)
		d.fillFields()
		d.comparePrinted(column(strings.Split(c.print+"|-|XA0000014|09.10.1971|12.04.2031", "|")...), false)
		got := ""
		if f := d.Fields[FieldGiven]; f.Agreement.Agrees() {
			got = f.Visual
		}
		if got != c.want || d.Print.Sufficient != (c.want != "") {
			t.Errorf("%q in %q: %q, want %q; sufficient %t, conflicts %+v", c.given, c.print, got, c.want, d.Print.Sufficient, d.Conflicts)
		}
	}
}

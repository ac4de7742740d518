package list_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
)

func importDay() time.Time { return time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC) }

// workbookOf builds an .xlsx file. Its styles are 1: a date, 2: a custom date, 3: six digits, 4: month and year.
func workbookOf(t testing.TB, properties string, sheets ...string) string {
	t.Helper()
	parts := map[string]string{
		"xl/sharedStrings.xml": `<sst><si><r><t>Jürgen </t></r><r><t>Müller</t></r><rPh><t>x</t></rPh></si></sst>`,
		"xl/styles.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="[$-407]dd\.mm\.yyyy;@"/><numFmt numFmtId="165" formatCode="000000"/>` +
			`</numFmts><cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="17"/></cellXfs></styleSheet>`,
	}
	var names, relations string
	for i, rows := range sheets {
		names += fmt.Sprintf(`<sheet name="S%d" r:id="r%[1]d"/>`, i)
		relations += fmt.Sprintf(`<Relationship Id="r%d" Type="x/worksheet" Target="/xl/%[1]d.xml"/>`, i)
		parts[fmt.Sprintf("xl/%d.xml", i)] = "<worksheet><sheetData>" + rows + "</sheetData></worksheet>"
	}
	parts["xl/workbook.xml"] = `<workbook xmlns:r="r"><workbookPr ` + properties + `/><sheets>` + names + `</sheets></workbook>`
	parts["xl/_rels/workbook.xml.rels"] = `<Relationships><Relationship Id="a" Type="x/styles" Target="styles.xml"/>` +
		`<Relationship Id="b" Type="x/sharedStrings" Target="sharedStrings.xml"/>` + relations + `</Relationships>`
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, content := range parts {
		w, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, content); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func textCells(texts ...string) (all string) {
	for _, s := range texts {
		all += `<c t="inlineStr"><is><t>` + s + `</t></is></c>`
	}
	return all
}

// sheetOf returns a sheet with a title, a header, and in row 4 an entry whose date and document are the given cells.
func sheetOf(cells string) string {
	return `<row>` + textCells("Watch list") + `</row><row r="3">` + textCells("ID", "Type", "Name", "Date of birth", "Passport") + `</row><row>` +
		textCells("p-1", "person") + `<c r="C4" t="s"><v>0</v></c>` + cells + `</row>`
}

// However a list is saved, it has the entries and hashes of its standard spelling, so judgements keep applying.
func TestOwnAsPeopleSaveIt(t *testing.T) {
	const head, row = "id,type,name,birth_date,documents\n", "p-1,person,Jürgen Müller,"
	const plain = head + row + "1974-08-12,\n"
	two := head + row + "%s,\np-2,person,Anna Lindt,%s,\n"
	for name, c := range map[string]struct{ saved, standard string }{
		"a separator's line": {"sep=;\r\nid;type;Full name;birth_date\r\np-1;person;Jürgen Müller;1974-08-12\r\n", plain},
		"usual words":        {"2026,Watch list\nNo.\tEntity type\tFull name\tNotes\tD.O.B.\np-1\tIndividual\tJürgen Müller\tx\t12.8.1974\n", plain},
		"German":             {"Nr;Typ;Name;Vorname;Geburtsdatum\np-1;person;Müller;Jürgen;12.08.1974 00:00\n", plain},
		"name in parts":      {"id,type,Surname,First name,DOB\np-1,person,Müller,Jürgen,12 Aug 1974\n", plain},
		"name twice":         {"id,type,name,Surname,First name,DOB\np-1,person,Jürgen Müller,Müller,Jürgen,1974/08/12\n", plain},
		"day first":          {fmt.Sprintf(two, "12/08/1974", "25/01/1980"), fmt.Sprintf(two, "1974-08-12", "1980-01-25")},
		"month first":        {fmt.Sprintf(two, "8/12/1974", "1/25/1980"), fmt.Sprintf(two, "1974-08-12", "1980-01-25")},
		"several columns": {"id,type,name,Alias 1,Alias 2,Nationality\n1,person,A B,C D,E F,\"DE, France\"\n",
			"id,type,name,aliases,nationalities\n1,person,A B,C D;E F,DE;FR\n"},
		"placeholders": {"id,type,name,Middle name,aliases,DOB,documents,Nationality,valid_until\n" +
			"p-1,person,Jürgen Müller,N/A,none;-,1974-08-12;unknown,Unknown;000,n.a.,-\n", plain},
		"three letters": {"id,type,name,nationalities\n1,person,A B,DEU;fra/NA\n", "id,type,name,nationalities\n1,person,A B,DE;FR;NA\n"},
		"lines in a cell": {workbookOf(t, "", "<row>"+textCells("id", "type", "name", "aliases")+"</row><row>"+
			textCells("1", "person", "A B", "C D\nE F\nn/a\nNa")+"</row>"), "id,type,name,aliases\n1,person,A B,C D;E F;Na\n"},
		"date cell":     {workbookOf(t, "", "<row>"+textCells("Notes")+"</row>", sheetOf(`<c s="1"><v>27253</v></c>`)), plain},
		"1904":          {workbookOf(t, `date1904="1"`, sheetOf(`<c s="2"><f>A1</f><v>25791.5</v></c>`)), plain},
		"long number":   {workbookOf(t, "", sheetOf(`<c><v>1974</v></c><c><v>1.23456789012E+11</v></c>`)), head + row + "1974,123456789012\n"},
		"leading zeros": {workbookOf(t, "", sheetOf(`<c s="4"><v>27242</v></c><c s="3"><v>123</v></c>`)), head + row + "1974-08,000123\n"},
	} {
		got, err := list.Read(t.Context(), text("a", []byte(c.saved)))
		if err != nil {
			t.Errorf("reading %s: %v", name, err)
			continue
		}
		require.NoError(t, got.Check(importDay()), name)
		assert.True(t, equal(got.Entries, entries(t, text("a", []byte(c.standard)))), "%s: equal: %+v", name, got)
	}
}

func TestOwnReading(t *testing.T) {
	l, err := list.Read(t.Context(), text("a", []byte("Nr;Typ;Name;Prüfer;DOB\n9;person;B;x;1/25/1980\n1;person;A;y;\n")))
	if err != nil {
		t.Fatal(err)
	}
	r := l.Reading
	assert.Equal(t, "UTF-8", r.Encoding, "Encoding")
	assert.Equal(t, party.MonthFirst, r.DateOrder, "DateOrder")
	assert.Equal(t, "9", r.First[0].ID, "First[0].ID")
	assert.Equal(t, "[{nr id} {typ type} {name name} {prüfer } {dob birth_date}]", fmt.Sprint(r.Columns), "Columns")
}

// What 0.3.0 accepted still loads as it is, but an import names the row.
func TestOwnFindings(t *testing.T) {
	for row, says := range map[string]string{
		`Anna,"Annie Lindqvist, Greta Holmberg",,`: "several names",
		`Anna,Annie|Greta,,`:                       "several names",
		`unknown,,,`:                               "placeholder",
		"\"Anna Lindt\nGreta Holm\",,,":            "several names",
		`Anna;Greta,,,`:                            "several names",
		`Anna,,,"A123, B456"`:                      "several numbers",
		`Anna,,,1.23457E+11`:                       "rounded",
		`???? ?????,,,`:                            "lost letters",
		`Anna,*,,`:                                 `the alias "*" has no letter`,
		`JÃ¼rgen,,,`:                               "read as Windows-1252",
		`Ð˜Ð²Ð°Ð½,,,`:                              "read as Windows-1252",
		`#N/A,,,`:                                  "formula",
		`Anna,,2074-08-12,`:                        "future",
		`JOÃO Åström,"Lindt, Annie",2026-12-01,`:   "",
		`Tomáš,"Garcia Lopez, Maria Elena;",2026,`: "",
	} {
		l, err := list.Read(t.Context(), text("a.csv", []byte("id,type,name,aliases,birth_date,documents\n1,Person,"+row+"\n")))
		if err != nil {
			t.Errorf("the row %s cannot be read: %v", row, err)
			continue
		}
		err = l.Check(importDay())
		if got := fmt.Sprint(err); says == "" && err != nil || says != "" && !(strings.HasPrefix(got, "a.csv, line 2: ") && strings.Contains(got, says)) {
			t.Errorf("%s: %v; want %q", row, err, says)
		}
	}
}

func TestOwnRefused(t *testing.T) {
	const head = "id,type,name,birth_date\n1,person,"
	good := workbookOf(t, "", sheetOf(""))
	for _, c := range []struct{ content, says string }{
		{head + "A,03/04/1974\n", "line 2: no date in the file shows"},
		{head + "A,25/04/1974\n2,person,B,04/25/1974\n", `line 3: the birth_date "04/25/1974" is in the order month-day-year`},
		{head + "A,25.04.74\n", "no century"},
		{head + "A,31.02.1974\n", "not a date"},
		{head + "Wa\xb3\xeasa,\n", "not UTF-8"},
		{"id,type,name,pr\ufffdfer\n1,person,Jürgen,\n", "the header has lost letters"},
		{"id,type,name,nationality\n1,person,A,XYZ\n", `the nationality "XYZ" is unknown`},
		{"id,type,name,name\n1,person,A,B\n", "twice"},
		{"\xd0\xcf\x11\xe0\x00", ".xls"},
		{good[:len(good)/2], "damaged or truncated"},
		{workbookOf(t, "", ""), "no header"},
		{workbookOf(t, "", sheetOf(""), sheetOf("")), "both hold a list"},
		{workbookOf(t, "", sheetOf(`<c s="1"><v>1974</v></c>`)), "or the year 1974"},
		{workbookOf(t, "", sheetOf(`<c r="E4"><v>1234567890123450000</v></c>`)), "line 4: the document"},
		{workbookOf(t, "", sheetOf(`<c r="E4"><f>A1</f><v/></c>`)), "formula"},
		{workbookOf(t, "", sheetOf(`<c r="G4"><v>1</v></c>`)), "without a header"},
		{workbookOf(t, "", sheetOf(`<c r="ZZZZZZ4"><v>1</v></c>`)), "out of place"},
		{workbookOf(t, "", sheetOf(`<c t="s"><v>7</v></c>`)), "missing"},
		{workbookOf(t, "", sheetOf("")+`<mergeCell ref="D4:D5"/>`), "line 4: a cell is merged"},
		{workbookOf(t, "", strings.Repeat("<a>", 100)), "nested"},
		{workbookOf(t, "", "<!DOCTYPE a>"), "document type"},
		{workbookOf(t, "", strings.Repeat(" ", 32<<20)), "unpacks to too much"},
	} {
		l, err := list.Read(t.Context(), text("a", []byte(c.content)))
		if err == nil {
			err = l.Check(importDay())
		}
		if placed := (*table.Error)(nil); !errors.As(err, &placed) || !errors.Is(err, list.ErrOwn) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%v; want %q", err, c.says)
		}
	}
}

// Any text, and any sheet of a workbook, either parses as a list or is refused with its file.
func FuzzOwn(f *testing.F) {
	f.Add(sheetOf(`<c s="2"><v>27253</v></c><c s="3"><v>1E3</v></c>`))
	f.Add("Nr;Typ;Name;Vorname;Alias 1;Alias 2;DOB\n1;Firma;M\xfcller;J;a;b;8/25/1974\n")
	f.Add(workbookOf(f, "", sheetOf("")))
	f.Fuzz(func(t *testing.T, content string) {
		for _, file := range []string{content, workbookOf(t, "", content)} {
			l, err := list.Read(t.Context(), text("a", []byte(file)))
			if err == nil {
				err = l.Check(importDay())
			}
			if placed := (*table.Error)(nil); err != nil && !errors.As(err, &placed) {
				t.Error(err)
			}
		}
	})
}

// The UK's lists have these columns too.
func TestOwnWithUKHeaders(t *testing.T) {
	for _, content := range []string{"Unique ID,Type,Name\np-1,person,Anna\n", "Group ID,Type,Name\np-1,person,Anna\n",
		"Group ID,Reference,Type,Name\n7,p-1,person,Anna\n", "id,type,name,Unique ID\np-1,person,Anna,7\n"} {
		l, err := list.Read(t.Context(), text("a.csv", []byte(content)))
		require.NoError(t, err, "%q", content)
		assert.Equal(t, list.Own, l.Format, "%q: Format", content)
		assert.Equal(t, "p-1", l.Entries[0].ID, "%q: Entries[0].ID", content)
	}
}

func TestOwnNotes(t *testing.T) {
	l, err := list.Read(t.Context(), text("a", []byte("id,type,name,AKA,documents,valid_until\n1,person,A,,,2026-12-01\n"+
		"2,person,B,none,unknown,30.11.2026\n3,person,C,\"D\nE\",,2020-01-01\n")))
	if err != nil {
		t.Fatal(err)
	}
	const want = `placeholders that count as empty: 2, the first in line 3 ("none" in the column "aka")
cells whose lines count as separate values: 1, the first in line 4 ("D\nE" in the column "aka")
entries that have already expired, and raise no alerts: 2, the first in line 3 (valid until 2026-11-30)`
	assert.Equal(t, want, strings.Join(l.Reading.Notes(importDay()), "\n"), "Notes")
}

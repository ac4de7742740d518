package list_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
)

var update = flag.Bool("update", false, "write golden files that are missing; those that are there stay as they are")

func files(names ...string) (all []list.File) {
	for _, name := range names {
		all = append(all, list.File{Name: name, Open: func(context.Context) (io.ReadCloser, error) { return os.Open(filepath.Join("testdata", name)) }})
	}
	return all
}

func text(name string, content []byte) list.File {
	return list.File{Name: name, Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }}
}

func sample(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func formats() map[list.Format][]string {
	return map[list.Format][]string{
		list.OFAC: {"alt.csv", "sdn_comments.csv", "sdn.csv", "add.csv"}, list.OFACAdvanced: {"advanced.xml"}, list.UN: {"un.xml"}, list.EU: {"eu.csv"},
		list.UK: {"uk.csv"}, list.UKOld: {"ConList.csv"}, list.Own: {"own.csv"},
	}
}

// Parsing is stable down to each entry's hash, because judgements of hits depend on that hash.
func TestGolden(t *testing.T) {
	for format, names := range formats() {
		l, err := list.Read(t.Context(), files(names...)...)
		if err != nil || l.Format != format {
			t.Errorf("want a list in the format %s: %v", format, err)
			continue
		}
		got := fmt.Appendf(nil, "%s %q\n", l.Published.Format(time.DateOnly), l.UnreadAt)
		for _, e := range l.Entries {
			b, err := json.Marshal(e)
			if err != nil {
				t.Fatal(err)
			}
			got = append(append(got, b...), '\n')
		}
		path := filepath.Join("testdata", string(format)+".golden")
		want, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) && *update {
			err, want = os.WriteFile(path, got, 0o644), got
		}
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %v: it is read as\n%s", format, err, got)
		}
	}
}

func entries(t *testing.T, f ...list.File) []list.Entry {
	t.Helper()
	l, err := list.Read(t.Context(), f...)
	if err != nil {
		t.Error(err)
		return nil
	}
	return l.Entries
}

// A file parses the same however a spreadsheet program saved it.
func TestSavedAnew(t *testing.T) {
	for _, name := range []string{"own.csv", "uk.csv", "sdn.csv", "eu.csv"} {
		original := sample(t, name)
		comma, other := ",", ";"
		if name == "eu.csv" {
			comma, other = ";", "\t"
		}
		if name == "own.csv" { // whose fields have semicolons
			other = "|"
		}
		wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(original)
		if err != nil {
			t.Fatal(err)
		}
		want := entries(t, text(name, original))
		for how, content := range map[string][]byte{
			"UTF-16":             wide,
			"byte-order mark":    append([]byte("\ufeff"), bytes.TrimPrefix(original, []byte("\ufeff"))...),
			"no Ctrl-Z":          bytes.TrimSuffix(original, []byte("\x1a")),
			"no end of the line": bytes.TrimRight(original, "\r\n\x1a"),
			"empty lines":        append(slices.Clone(original), "\r\n\r\n"...),
			"another separator":  separated(original, comma, other),
		} {
			if got := entries(t, text(name, content)); !equal(got, want) {
				t.Errorf("%s, %s: it reads %+v", name, how, got)
			}
		}
	}
	// Other columns first, and a title above them.
	own := "Our list of politically exposed persons,,\n\nname,type,id\nAnna Maria Eriksson,person,p-1\n"
	if got, want := entries(t, text("own.csv", []byte(own))),
		entries(t, text("own.csv", []byte("id,type,name\np-1,Person,Anna Maria  Eriksson"))); len(got) != 1 || got[0].Names[0] != want[0].Names[0] {
		t.Errorf("%+v and %+v", got, want)
	}
}

// separated swaps the separators that stand outside of quotes.
func separated(b []byte, from, to string) []byte {
	parts := strings.Split(string(b), `"`)
	for i := range parts {
		if i%2 == 0 {
			parts[i] = strings.ReplaceAll(parts[i], from, to)
		}
	}
	return []byte(strings.Join(parts, `"`))
}

func equal(a, b []list.Entry) bool {
	one, err := json.Marshal(a)
	other, bad := json.Marshal(b)
	return err == nil && bad == nil && bytes.Equal(one, other)
}

// An invalid list is refused with the file, line and cause.
func TestRefused(t *testing.T) {
	replace := func(name, old, with string) list.File {
		b := sample(t, name)
		if !bytes.Contains(b, []byte(old)) {
			t.Fatalf("%s has no %q", name, old)
		}
		return text(name, bytes.Replace(b, []byte(old), []byte(with), 1))
	}
	cut := func(name string, share float64) list.File {
		b := sample(t, name)
		return text(name, b[:int(float64(len(b))*share)])
	}
	bomb := `<?xml version="1.0"?><!DOCTYPE l [<!ENTITY a "aaaaaaaaaa"><!ENTITY b ` +
		`"&a;&a;&a;&a;&a;&a;&a;&a;">]><CONSOLIDATED_LIST><INDIVIDUALS>&b;</INDIVIDUALS></CONSOLIDATED_LIST>`
	for _, c := range []struct {
		name  string
		files []list.File
		want  error
		says  string
	}{
		{"nothing", []list.File{text("a.csv", nil)}, table.ErrFormat, "a.csv: the file is empty"},
		{"a web page", []list.File{text("sdn.csv", []byte("<!DOCTYPE html><html><body>Not found</body></html>"))}, table.ErrFormat, "web page"},
		{"a workbook", []list.File{text("sdn.csv", []byte("PK\x03\x04more"))}, table.ErrFormat, "workbook"},
		{"the EU's older CSV", []list.File{text("eu.csv", []byte("Date_file;Entity_logical_id;Subject_type;Naal_wholename\n05/08/2026;13;P;Anna Eriksson"))},
			table.ErrFormat, "use version 1.1"},
		{"OFSI's XML", []list.File{text("uk.xml", []byte("<ArrayOfFinancialSanctionsTarget/>"))}, table.ErrFormat, "use the UK Sanctions List"},
		{"a letter", []list.File{text("a.txt", []byte("Dear Sir,\nhere is the list."))}, list.ErrUnknown, "a.txt"},
		{"Markdown with an example", []list.File{text("a.md", []byte("# Lists\n\n```\nid,type,name\n1,person,Anna Eriksson\n```\n"))},
			table.ErrFormat, "a.md, line 6: the line is text"},
		{"endless nesting", []list.File{text("un.xml", []byte("<CONSOLIDATED_LIST>"+strings.Repeat("<a>", 100)))},
			table.ErrFormat, "un.xml, line 1: the elements are nested"},
		{"a picture", []list.File{text("a.csv", []byte("\x89PNG\r\n\x1a\n\x00\x00"))}, table.ErrEncoding, "a.csv"},
		{"an entity bomb", []list.File{text("un.xml", []byte(bomb))}, table.ErrFormat, "un.xml, line 1: the file declares a document type"},
		{"Latin-1 marked as UTF-8", []list.File{text("own.csv", []byte("\ufeffid,type,name\n1,person,Jos\xe9"))}, table.ErrEncoding, "own.csv, line 2"},
		{"a column less", []list.File{replace("eu.csv", "NameAlias_WholeName", "NameAlias_All")}, table.ErrFormat,
			`eu.csv, line 1: the column "NameAlias_WholeName" is missing`},
		{"no id", []list.File{replace("own.csv", "id,", "key,")}, table.ErrFormat, `the column "id" is missing`},
		{"a field less", []list.File{replace("own.csv", "p-2,organisation", "p-2")}, table.ErrCutOff, "own.csv, line 3"},
		{"a field less in between", []list.File{replace("own.csv", "p-1,person", "p-1")}, table.ErrFormat,
			"own.csv, line 2: the row has 10 fields, expected 11"},
		{"another kind of date", []list.File{replace("own.csv", "1974-08-12", "12/08/1974")}, table.ErrFormat, "own.csv, line 2"},
		{"another country", []list.File{replace("own.csv", "PA;IR", "Atlantis")}, table.ErrFormat, "Atlantis"},
		{"a stray quote", []list.File{text("own.csv", []byte("id,type,name\n1,person,\"Annie\" Lindt\n2,person,Anna Eriksson\n"))},
			table.ErrFormat, "own.csv, line 2"},
		{"an id twice", []list.File{replace("own.csv", "p-2", "p-1")}, table.ErrFormat, "own.csv, line 3"},
		{"half of XML", []list.File{cut("un.xml", .5)}, table.ErrCutOff, "un.xml, line "},
		{"half of a quoted field", []list.File{cut("sdn.csv", .99)}, table.ErrCutOff, "sdn.csv, line 5"},
		{"half of a list of entries", append(files("alt.csv"), cut("sdn.csv", .75)), table.ErrCutOff, "sdn.csv, line 4"},
		{"aliases of another day", append(files("alt.csv"), replace("sdn.csv", "\r\n103,", "\r\n999,")), table.ErrFormat,
			"alt.csv, line 3: the entry 103 is not in sdn.csv"},
		{"aliases alone", files("alt.csv"), table.ErrFormat, "alt.csv"},
		{"two lists", files("sdn.csv", "un.xml"), table.ErrFormat, "un.xml"},
		{"a list twice", files("uk.csv", "uk.csv"), table.ErrFormat, "uk.csv"},
		{"an endless field", []list.File{text("own.csv", append([]byte("id,type,name\n1,person,"), bytes.Repeat([]byte("a"), 5<<20)...))},
			table.ErrFormat, "more than 4 MB"},
		{"an endless element", []list.File{text("un.xml", append([]byte("<CONSOLIDATED_LIST><INDIVIDUALS><INDIVIDUAL>"), bytes.Repeat([]byte("a"), 5<<20)...))},
			table.ErrFormat, "more than 4 MB"},
	} {
		l, err := list.Read(t.Context(), c.files...)
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.says) || l != nil {
			t.Errorf("%s: %v; want %v with %q", c.name, err, c.want, c.says)
		}
	}
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := list.Read(ctx, files("un.xml")...)
	assert.ErrorIs(t, err, context.Canceled)
}

// Any input either parses as a list or is refused.
func FuzzRead(f *testing.F) {
	for _, names := range formats() {
		for _, name := range names {
			f.Add(sample(f, name))
		}
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		l, err := list.Read(t.Context(), text("a", content))
		if err != nil {
			return
		}
		for _, e := range l.Entries {
			assert.NotEmpty(t, e.ID, "ID")
			assert.NotEmpty(t, e.Kind, "Kind")
			assert.NotEmpty(t, e.Names, "Names")
		}
	})
}

package list_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
)

func extendedSamples() []string {
	return []string{"sdn.xml", "sdn_enhanced.xml", "eu.xml", "uk.xml", "ofsi.csv", "seco.xml", "csl.csv", "csl.json", "entities.ftm.json", "targets.simple.csv"}
}

// edited returns a sample in which each old text is replaced by the text after it.
func edited(t *testing.T, name string, oldNew ...string) list.File {
	t.Helper()
	b := sample(t, "extended/"+name)
	for i := 0; i < len(oldNew); i += 2 {
		if !bytes.Contains(b, []byte(oldNew[i])) {
			t.Fatalf("%s has no %q", name, oldNew[i])
		}
		b = bytes.ReplaceAll(b, []byte(oldNew[i]), []byte(oldNew[i+1]))
	}
	return text(name, b)
}

// The formats that 0.3.0 lacks are parsed stably too, down to each entry's hash.
func TestExtendedGolden(t *testing.T) {
	for _, name := range extendedSamples() {
		l, err := list.Read(t.Context(), edited(t, name))
		if err != nil {
			t.Errorf("%s cannot be read: %v", name, err)
			continue
		}
		got := fmt.Appendf(nil, "%s %s %q\n", l.Format, l.Published.Format(time.DateOnly), l.UnreadAt)
		for _, e := range l.Entries {
			got = fmt.Appendf(got, "%s %s %v %q %v %q %q %q %q %x\n",
				e.ID, e.Kind, e.Names, e.Births, e.Nationalities, e.Documents, e.Programs, e.Remarks, e.Until, e.Sum[:8])
		}
		path := filepath.Join("testdata", "extended", name+".golden")
		want, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) && *update {
			err, want = os.WriteFile(path, got, 0o644), got
		}
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %v: it is read as\n%s", name, err, got)
		}
	}
}

// An aggregator's entry keeps its hash, and so its judgements, until something that is read of it changes.
func TestContentSums(t *testing.T) {
	const ftm, simple = "entities.ftm.json", "targets.simple.csv"
	for _, c := range []struct {
		name string
		a, b list.File
		same bool
	}{
		{"CSV and JSON", edited(t, "csl.csv"), edited(t, "csl.json"), true},
		{"the next export", edited(t, ftm), edited(t, ftm, "2026-04-29", "2026-04-30", `"Minister", "Mayor"`, `"Mayor", "Minister"`), true},
		{"the next table", edited(t, simple), edited(t, simple, "2026-04-29", "2026-04-30", "1974-08-12;1975", "1975;1974-08-12"), true},
		{"another passport", edited(t, ftm), edited(t, ftm, "L898902C3", "L898902C4"), false},
		{"a PEP is sanctioned", edited(t, ftm), edited(t, ftm, `"entity": ["linked"]`, `"entity": ["linked", "pep"]`), false},
	} {
		if a, b := entries(t, c.a), entries(t, c.b); len(a) == 0 || len(b) == 0 || (a[0].Sum == b[0].Sum) != c.same {
			t.Errorf("%s: %+v and %+v", c.name, a, b)
		}
	}
}

// A file that ends anywhere before its last bracket is refused.
func TestExtendedTruncated(t *testing.T) {
	for _, name := range []string{"sdn.xml", "sdn_enhanced.xml", "eu.xml", "uk.xml", "seco.xml", "csl.json"} {
		b := bytes.TrimSpace(sample(t, "extended/"+name))
		for n := len(b) - 1; n > 0; n -= 13 {
			if _, err := list.Read(t.Context(), text(name, b[:n])); err == nil {
				t.Errorf("%s is accepted with %d of %d bytes", name, n, len(b))
			}
		}
	}
}

func TestExtendedRefused(t *testing.T) {
	const ftm, simple = "entities.ftm.json", "targets.simple.csv"
	cut := func(name string, n int) list.File {
		b := sample(t, "extended/"+name)
		return text(name, b[:len(b)-n])
	}
	long, deep := strings.Repeat("a", 5<<20), strings.Repeat("[", 20_000)+strings.Repeat("]", 20_000)
	for _, c := range []struct {
		file list.File
		want error
		says string
	}{
		{edited(t, "sdn.xml", ">2</Record", ">3</Record"), table.ErrCutOff, "only 2 of 3 entries"},
		{edited(t, "sdn.xml", "<uid>102", "<uid>101"), table.ErrFormat, "sdn.xml, line 21: duplicate entry 101"},
		{edited(t, "sdn.xml", "BANK OF UTOPIA", ""), table.ErrFormat, "line 21: the entry 102 has no name"},
		{edited(t, "sdn.xml", "<akaList>", "<akaList>"+strings.Repeat("<aka/>", 10_001)), table.ErrFormat, "more than 10000 names"},
		{edited(t, "sdn_enhanced.xml", "<entities>", "<entities><entities>"), table.ErrFormat, "line 5: the element entities occurs twice"},
		{edited(t, "eu.xml", "<export", `<!DOCTYPE e [<!ENTITY a "aa"><!ENTITY b "&a;&a;">]><export`), table.ErrFormat, "line 2: the file declares"},
		{edited(t, "uk.xml", "<DateGenerated>", strings.Repeat("<"+long[:60]+">", 80_000)), table.ErrFormat, "line 3: one entry has more than 4 MB"},
		{edited(t, "seco.xml", "whole-list", "delta"), table.ErrFormat, "line 2: the file is of the type"},
		{edited(t, "seco.xml", "<value>Anna</value>", "<value>Anna</value>"+strings.Repeat("<spelling-variant/>", 101)), table.ErrFormat, "100 spellings"},
		{cut("ofsi.csv", 20), table.ErrCutOff, "ofsi.csv, line 5"},
		{cut("csl.csv", 10), table.ErrCutOff, "csl.csv, line 4"},
		{cut("csl.json", 30), table.ErrCutOff, "csl.json, line "},
		{edited(t, "csl.json", `"total": 3`, `"total": 50`), table.ErrCutOff, "only 3 of 50 entries"},
		{edited(t, "csl.json", `"Sample Exports"`, "7"), table.ErrFormat, `csl.json, line 6: the field "name"`},
		{edited(t, "csl.json", `[{"source": "First List"}]`, deep), table.ErrFormat, "line 1: the JSON is malformed"},
		{edited(t, "csl.json", "Sample Exports", long), table.ErrFormat, "more than 4 MB"},
		{cut(ftm, 10), table.ErrCutOff, ftm + ", line 7"},
		{edited(t, ftm, `["Boris Example"]`, deep), table.ErrFormat, "line 3: the JSON is malformed"},
		{edited(t, ftm, "Boris", long), table.ErrFormat, "line 3: one entry has more than 4 MB"},
		{edited(t, ftm, "Boris", "Bor\xeds"), table.ErrEncoding, "line 3"},
		{edited(t, ftm, `"schema": "Company", `, ""), table.ErrFormat, "line 6: the line is no entity"},
		{cut(simple, 5), table.ErrCutOff, simple + ", line 6"},
		{edited(t, simple, `"wanted",`, `"both",`), table.ErrFormat, "line 4: duplicate entry both"},
	} {
		if _, err := list.Read(t.Context(), c.file); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %.300v; want %v with %q", c.file.Name, err, c.want, c.says)
		}
	}
}

// fuzzImporter checks that a mutated sample is either refused with its name, or read as usable entries.
func fuzzImporter(f *testing.F, name string) {
	f.Add(sample(f, "extended/"+name))
	f.Fuzz(func(t *testing.T, content []byte) {
		l, err := list.Read(t.Context(), text(name, content))
		if err != nil {
			if placed := (*table.Error)(nil); !errors.As(err, &placed) {
				t.Errorf("an error without a file: %v", err)
			}
			return
		}
		for _, e := range l.Entries {
			assert.NotEmpty(t, e.ID, "ID")
			assert.NotEmpty(t, e.Kind, "Kind")
			require.NotEmpty(t, e.Names, "Names")
			assert.NotEqual(t, [32]byte{}, e.Sum, "Sum")
		}
	})
}

func FuzzShortOFAC(f *testing.F)     { fuzzImporter(f, "sdn.xml") }
func FuzzEnhancedOFAC(f *testing.F)  { fuzzImporter(f, "sdn_enhanced.xml") }
func FuzzEUXML(f *testing.F)         { fuzzImporter(f, "eu.xml") }
func FuzzUKXML(f *testing.F)         { fuzzImporter(f, "uk.xml") }
func FuzzEarlyOFSI(f *testing.F)     { fuzzImporter(f, "ofsi.csv") }
func FuzzSECO(f *testing.F)          { fuzzImporter(f, "seco.xml") }
func FuzzCSLTable(f *testing.F)      { fuzzImporter(f, "csl.csv") }
func FuzzCSLJSON(f *testing.F)       { fuzzImporter(f, "csl.json") }
func FuzzFTM(f *testing.F)           { fuzzImporter(f, "entities.ftm.json") }
func FuzzSimpleTargets(f *testing.F) { fuzzImporter(f, "targets.simple.csv") }

package list_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
)

// realFile reads a publisher's file from the evaluation data, which is not part of the repository.
func realFile(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../../../../../shared/data/lists/formats", name))
	if err != nil {
		t.Skipf("needs the evaluation data (cmd/eval/README.md): %v", err)
	}
	return b
}

type counts struct{ entries, persons, names, births, peps int }

func count(l *list.List) (c counts) {
	for _, e := range l.Entries {
		c.entries, c.names, c.births = c.entries+1, c.names+len(e.Names), c.births+len(e.Births)
		if e.Kind == list.Person {
			c.persons++
		}
		if slices.Contains(e.Programs, "pep") {
			c.peps++
		}
	}
	return c
}

// The expected counts were made with Python's csv, json and ElementTree. A name that an entry repeats counts once.
func TestRealFiles(t *testing.T) {
	const ofac = "ofac-consolidated-2020/"
	for _, c := range []struct {
		files []string
		want  counts
	}{
		{[]string{ofac + "consolidated.xml"}, counts{375, 82, 1288, 77, 0}},
		{[]string{ofac + "cons_prim.csv", ofac + "cons_add.csv", ofac + "cons_alt.csv", ofac + "cons_comments.csv"}, counts{375, 82, 1288, 77, 0}},
		{[]string{ofac + "cons_advanced.xml"}, counts{375, 82, 1288, 77, 0}},
		{[]string{"eu-1.1-excerpt-2024.csv"}, counts{4, 4, 10, 5, 0}},
		{[]string{"un-2016-excerpt.xml"}, counts{239, 130, 761, 147, 0}}, // the independent count has 144 dates, and leaves out those of aliases
		{[]string{"ofac-cons-enhanced-2026-excerpt.xml"}, counts{120, 78, 418, 73, 0}},
		{[]string{"eu-excerpt-2021.xml"}, counts{3, 3, 7, 4, 0}}, // a fifth birthdate element has only a place
		{[]string{"uk-sanctions-list-2026-abridged.xml"}, counts{1, 1, 2, 10, 0}},
		{[]string{"uk-ofsi-2016-excerpt.csv"}, counts{463, 323, 708, 341, 0}},
		{[]string{"opensanctions-entities.ftm.json"}, counts{17, 6, 245, 6, 0}},
		{[]string{"opensanctions-peps-targets.simple.csv"}, counts{20, 20, 270, 22, 20}},
	} {
		var all []list.File
		for _, name := range c.files {
			all = append(all, text(name, realFile(t, name)))
		}
		l, err := list.Read(t.Context(), all...)
		if err != nil {
			t.Error(err)
		} else if got := count(l); got != c.want || l.Unread > 0 {
			t.Errorf("%s: %+v, want %+v; unread: %q", c.files[0], got, c.want, l.UnreadAt)
		}
	}
}

// OFAC's short XML gives each entry the ID, kind and primary name that its CSV does.
func TestRealOFACFormatsAgree(t *testing.T) {
	byID := map[string]list.Entry{}
	for _, e := range entries(t, text("csv", realFile(t, "ofac-consolidated-2020/cons_prim.csv"))) {
		byID[e.ID] = e
	}
	for _, e := range entries(t, text("xml", realFile(t, "ofac-consolidated-2020/consolidated.xml"))) {
		if other, there := byID[e.ID]; !there || other.Kind != e.Kind || other.Names[0] != e.Names[0] {
			t.Errorf("%s: %v in the XML, %v in the CSV", e.ID, e.Names, other.Names)
		}
	}
}

// The one target of the SECO excerpt is de-listed. If it were not, it would have four spellings and a date.
func TestRealSECO(t *testing.T) {
	b := realFile(t, "ch-seco-2026-abridged.xml")
	_, err := list.Read(t.Context(), text("seco", b))
	require.Error(t, err)
	assert.Equal(t, "seco: the file has only de-listed targets", err.Error(), "Read")
	l, err := list.Read(t.Context(), text("seco", bytes.ReplaceAll(b, []byte("de-listed"), []byte("listed"))))
	require.NoError(t, err)
	assert.Equal(t, counts{1, 1, 4, 1, 0}, count(l), "count")
}

// Each of OFAC's formats yields the 34 bank codes of the consolidated list, and remarks.
func TestRealBankCodes(t *testing.T) {
	for _, name := range []string{"cons_prim.csv", "consolidated.xml", "cons_advanced.xml"} {
		codes, remarks := 0, 0
		for _, e := range entries(t, text(name, realFile(t, "ofac-consolidated-2020/"+name))) {
			remarks += min(len(e.Remarks), 1)
			for _, d := range e.Documents {
				if d.Kind == "SWIFT/BIC" {
					codes++
				}
			}
		}
		if codes != 34 || remarks < 340 {
			t.Errorf("%s: %d codes, %d entries with remarks", name, codes, remarks)
		}
	}
}

package match

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
)

// trickyWords are those that some normalisation joins, drops or replaces, and a few that none does.
const trickyWords = "Abd Abdul Abdu Abdo Abdel al el ur bin van de la Dr Haji Sheikh Jr II A B O J.R. 7 one Müller Øst Иван عبد الله 李 " +
	"Limited Liability Company Joint Stock S.A. Trade Bank Specimen Testname Quastenflosser Wolpertinger Rasselbock"

func entryOf(id string, kind list.Kind, name string) list.Entry {
	return list.Entry{ID: id, Kind: kind, Names: []list.Name{{Text: name}}}
}

func alertsOn(t *testing.T, ix *Index, id string, q Query) bool {
	t.Helper()
	hits, err := ix.Search(t.Context(), q)
	require.NoError(t, err)
	return slices.ContainsFunc(hits, func(h Hit) bool { return h.Entry == id && h.Alerts(Alert) })
}

func TestNoNormalisationLosesAMatch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pool := strings.Fields(trickyWords)
	var entries []list.Entry
	for i := range 400 {
		words := make([]string, 1+random.IntN([]int{4, 4, 4, 20}[i%4]))
		for j := range words {
			words[j] = pool[random.IntN(len(pool))]
		}
		entries = append(entries, entryOf(fmt.Sprint(i), []list.Kind{list.Person, list.Person, list.Organisation}[i%3], strings.Join(words, " ")))
	}
	ix, err := New(t.Context(), []List{{Entries: entries}})
	require.NoError(t, err)

	for _, e := range entries {
		words := strings.Fields(e.Names[0].Text)
		random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
		for _, name := range append(writingsOf(e.Names[0].Text, e.Kind == list.Person), strings.Join(words, " ")) {
			assert.True(t, alertsOn(t, ix, e.ID, Query{Names: []string{name}, Kind: e.Kind}), "%q alerts on %q", name, e.Names[0].Text)
		}
	}
}

func TestPlainWordsFitToo(t *testing.T) {
	for listed, asked := range map[string]string{
		"SPECIMEN, Model Abdul": "Model Otto Abdul Specimen",
		"ABDU, Testname":        "Testnahme Abdu",
		"WOLPERTINGER, Abdo":    "Abdo Karl Wolpertinger",
	} {
		ix, err := New(t.Context(), []List{{Entries: []list.Entry{entryOf("1", list.Person, listed)}}})
		require.NoError(t, err)
		assert.True(t, alertsOn(t, ix, "1", Query{Names: []string{asked}}), "%q alerts on %q", asked, listed)
	}
}

func TestBetterReadingKeepsTheUsualParts(t *testing.T) {
	ix, err := New(t.Context(), []List{{Entries: []list.Entry{entryOf("1", list.Person, "SPECIMEN, Abdul Testname")}}})
	require.NoError(t, err)
	hits, err := ix.Search(t.Context(), Query{Names: []string{"Abdul Testname Specimen"}})
	require.NoError(t, err)
	require.Len(t, hits, 1, "hits")
	assert.True(t, slices.ContainsFunc(hits[0].Usual, func(p Part) bool { return p.Asked == "abdtestname" }), "joined word in %+v", hits[0])
}

func TestNameInsideALongerOne(t *testing.T) {
	for _, c := range []struct {
		kind          list.Kind
		listed, asked string
		alert         bool
	}{
		{list.Organisation, "SPECIMENTRADE LIMITED", "Specimentrade Limited Frankfurt Branch", true},
		{list.Organisation, "SPECIMENTRADE LIMITED", "Specimentrade Central Europe Sales and Support GmbH", true},
		{list.Organisation, "UTOPIA BANK", "Zweigniederlassung Frankfurt am Main der Utopia Bank", true},
		{list.Organisation, "ZRX", "ZRX Frankfurt Branch", true},
		{list.Organisation, "ZRX", "ZRX Bakery GmbH", false},
		{list.Organisation, "ORBIT LTD", "Orbit Bakery GmbH", false},
		{list.Organisation, "GENERAL TRADING LLC", "Utopia General Trading LLC", false},
		{list.Organisation, "WOLPERTINGER LTD", "Kunigunde Wolpertinger", false},
		{list.Vessel, "KUNIGUNDE", "Kunigunde Bakery GmbH", false},
	} {
		ix, err := New(t.Context(), []List{{Entries: []list.Entry{entryOf("1", c.kind, c.listed)}}})
		require.NoError(t, err)
		assert.Equal(t, c.alert, alertsOn(t, ix, "1", Query{Names: []string{c.asked}}), "%q alerts on %q", c.asked, c.listed)
	}
}

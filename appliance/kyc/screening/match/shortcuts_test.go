package match

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/synthetic"
)

// sampler invents entries and queries with every form of name, date and nationality for which a search has a shortcut.
type sampler struct{ *synthetic.Generator }

func (g sampler) name(p *synthetic.Person) string {
	var words []string
	native := g.Chance(0.1)
	for _, part := range p.Parts {
		text := []rune(part.Latin)
		switch at := g.IntN(len(text)); {
		case native && part.Native != "":
			text = []rune(part.Native)
		case g.Chance(0.05):
			text = text[:1]
		case g.Chance(0.05):
			continue
		case g.Chance(0.2):
			text = slices.Replace(text, at, at+g.IntN(2), []rune([]string{"", "a", "h", "m", "rn", "vv", "y"}[g.IntN(7)])...)
		}
		words = append(words, string(text))
	}
	return strings.Replace(strings.Join(words, " "), " ", "", g.IntN(10)/9)
}

func (g sampler) births(d list.Date) []list.Date {
	d.Year += g.IntN(7) / 3 * (g.IntN(5) - 2)
	forms := [][]list.Date{nil, {d}, {d}, {d}, {{Year: d.Year}}, {{Year: d.Year, Until: d.Year + 3}}, {{Year: d.Year, About: true}},
		{d, {Year: d.Year + 9, Month: 1, Day: 1}}}
	return forms[g.IntN(len(forms))]
}

func (g sampler) nationalities(own string) []string {
	return [][]string{nil, {own}, {own}, {"CH"}, {"CH", own}}[g.IntN(5)]
}

// sample returns two lists with the given number of entries, and queries of which half are about a listed party.
func sample(t *testing.T, seed uint64, entries, queries int) (lists []List, asked []Query) {
	t.Helper()
	generator, err := synthetic.New(seed)
	require.NoError(t, err)
	g, lists := sampler{generator}, []List{{ID: "peps"}, {ID: "sanctions"}}
	kinds := []list.Kind{list.Person, list.Person, list.Person, list.Person, list.Organisation, ""}

	for i := range entries {
		p := g.Person()
		e := list.Entry{
			ID:            fmt.Sprintf("%06d", i),
			Kind:          kinds[g.IntN(5)],
			Untyped:       g.Chance(0.05),
			Births:        g.births(p.Birth),
			Nationalities: g.nationalities(p.Nationality),
			Names:         []list.Name{{Text: p.Name()}, {Text: g.name(p), Weak: g.Chance(0.2)}},
		}
		l := &lists[i%20/19]
		l.Entries = append(l.Entries, e)
		if i >= queries {
			continue
		}

		if g.Chance(0.5) {
			p = g.Person()
		}
		asked = append(asked, Query{
			Names:         []string{g.name(p), g.name(p)},
			Kind:          kinds[g.IntN(6)],
			Births:        g.births(p.Birth),
			Nationalities: g.nationalities(p.Nationality),
			Lists:         [][]string{nil, nil, nil, {"peps"}}[g.IntN(4)],
		})
	}
	return lists, asked
}

// Whatever changes this sum needs a new Version, so that the customers are rescreened.
func TestHitsOfThisVersion(t *testing.T) {
	lists, asked := sample(t, 1, 18_000, 300) // three blocks
	ix, err := New(t.Context(), lists)
	require.NoError(t, err)

	sum, found := sha256.New(), 0
	for _, q := range asked {
		q.Least = 0.01 // nearly every candidate
		hits, err := ix.Search(t.Context(), q)
		require.NoError(t, err)
		for _, h := range hits {
			fmt.Fprintln(sum, h.Matcher, h.List, h.Entry, h.Alias, h.Certain, h.Fits, h.Parts)
		}
		found += len(hits)
	}
	assert.Equal(t, "10834 hits, 563a041baed30be1", fmt.Sprintf("%d hits, %x", found, sum.Sum(nil)[:8]), "hits")
}

func TestSubindexLosesNoHit(t *testing.T) {
	const queries = 400 // each about one of the first entries, or a stranger
	lists, asked := sample(t, 2, 12_000, queries)
	ix, err := New(t.Context(), lists)
	require.NoError(t, err)

	found := 0
	for i, q := range asked {
		q.Least = []float64{Note, Alert, AlertPEP}[i%3]
		all, err := ix.Search(t.Context(), q)
		require.NoError(t, err)

		// The first pass knows least when the subset has only the entry that it must find.
		for _, h := range all {
			l := lists[slices.IndexFunc(lists, func(l List) bool { return l.ID == h.List })]
			at, _ := slices.BinarySearchFunc(l.Entries, h.Entry, func(e list.Entry, id string) int { return strings.Compare(e.ID, id) })
			some, err := ix.Subindex(t.Context(), []List{{ID: l.ID, Entries: l.Entries[at : at+1]}})
			require.NoError(t, err)
			got, err := some.Search(t.Context(), q)
			require.NoError(t, err)

			if h.Score < q.Least && !h.Certain {
				assert.Empty(t, got, "hits of %+v that merely fit", q)
				continue
			}
			assert.Equal(t, []Hit{h}, got, "hits of %+v", q)
			found++
		}
	}
	assert.Greater(t, found, queries/4, "hits")
}

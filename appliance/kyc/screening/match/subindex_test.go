package match

import (
	"reflect"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
)

// A subset that is too large for an index of its own still yields only its own entries.
func TestLargeSubindex(t *testing.T) {
	entries := make([]list.Entry, maxSubset+2)
	for i := range entries {
		entries[i] = list.Entry{ID: strconv.Itoa(i), Kind: list.Person}
	}
	entries[0].Names = []list.Name{{Text: "Anna Eriksson"}}
	entries[1].Names = entries[0].Names
	ix, err := New(t.Context(), []List{{ID: "b", Entries: entries}, {ID: "a", Entries: entries[1:2]}})
	if err != nil {
		t.Fatal(err)
	}
	w, err := ix.Subindex(t.Context(), []List{{ID: "b", Entries: entries[1:]}})
	if err != nil || w.some != nil {
		t.Fatalf("%v, or the subset has an index", err)
	}
	q := Query{Names: []string{"Anna Eriksson"}}
	all, err := ix.Search(t.Context(), q)
	require.NoError(t, err)
	require.Len(t, all, 3, "Search")
	if got, err := w.Search(t.Context(), q); err != nil || !reflect.DeepEqual(got, all[2:]) {
		t.Errorf("%+v, %v; want %+v", got, err, all[2:])
	}
}

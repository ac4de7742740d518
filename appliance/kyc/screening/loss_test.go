package screening_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening"
)

// hundred returns an own list of 100 entries. row is a format for the columns after the id, with
// the entry's number as its argument.
func hundred(row string) map[string][]byte {
	var b strings.Builder
	b.WriteString("id,type,name,aliases,birth_date,documents,position,valid_until\n")
	for i := range 100 {
		fmt.Fprintf(&b, "p-%[1]d,"+row+"\n", i)
	}
	return map[string][]byte{"own.csv": []byte(b.String())}
}

const listedRow = "person,Anna Lindt%[1]d,Annie,1974-08-12,X%[1]d,,2030-01-01"

func TestWeakenedEntriesNeedFourEyes(t *testing.T) {
	w := founded(t)
	w.activated(bank, "own", hundred(listedRow))
	for _, c := range []struct {
		name, old, new string
		second         bool
	}{
		{"expired", "2030-01-01", "2020-01-01", true},
		{"expires next week", "2030-01-01", "2026-11-27", true},
		{"renamed", "Anna Lindt", "Otto Berg", true},
		{"alias replaced", "Annie", "Otto", true},
		{"born on another day", "1974-08-12", "1901-01-01", true},
		{"document replaced", ",X", ",Y", true},
		{"now a ship", "person", "vessel", true},
		{"expires later", "2030-01-01", "", false},
		{"another alias", "Annie", "Annie;Nan", false},
		{"a remark", ",,", ",Minister,", false},
	} {
		l, err := w.deliver(officer(bank, "a"), "own", hundred(strings.Replace(listedRow, c.old, c.new, 1)))
		must(t, err)
		if l.Waiting.Second != c.second {
			t.Errorf("%s: needs four eyes: %v, loss %v", c.name, l.Waiting.Second, l.Waiting.Loss)
		}
	}
}

func TestUndoToWeakerVersionNeedsFourEyes(t *testing.T) {
	w := founded(t)
	expired := w.activated(bank, "own", hundred(strings.Replace(listedRow, "2030", "2020", 1))).Active.Id
	valid := w.activated(bank, "own", hundred(listedRow)).Active.Id
	if _, err := w.lists.Undo(t.Context(), officer(bank, "c"), "own", valid, nil); !errors.Is(err, screening.ErrUndoProposed) {
		t.Fatalf("one person went back to expired entries: %v", err)
	}
	_, err := w.lists.Undo(t.Context(), officer(bank, "a"), "own", valid, nil)
	must(t, err)
	l, err := w.lists.Undo(t.Context(), officer(bank, "a"), "own", expired, nil) // this loses nothing
	require.NoError(t, err)
	assert.Equal(t, valid, l.Active.Id, "Active.Id")
}

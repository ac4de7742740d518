package screening_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/keys"
)

func anna() match.Query {
	return match.Query{Names: []string{"Anna Maria Eriksson"}, Kind: list.Person, Births: []list.Date{{Year: 1974, Month: 8, Day: 12}}}
}

func (w *world) search(s *screening.Service, tenant, subject string, q match.Query) *screening.Result {
	w.t.Helper()
	r, err := s.Search(w.t.Context(), tenant, subject, q)
	must(w.t, err)
	return r
}

// Imported US Treasury lists apply only after activation, on every node and for that tenant only, and can be
// rolled back.
func TestFromFilesToHits(t *testing.T) {
	w := founded(t)
	files := map[string][]byte{"sdn.csv": file(t, "sdn.csv"), "alt.csv": file(t, "alt.csv"), "add.csv": file(t, "add.csv"),
		"sdn_comments.csv": file(t, "sdn_comments.csv")}
	l, err := w.deliver(officer(bank, "a"), "", files)
	must(t, err)
	v := l.Waiting
	assert.Equal(t, "ofac-sdn", l.Name, "Name")
	assert.EqualValues(t, 5, v.GetEntries(), "GetEntries")
	assert.EqualValues(t, 11, v.Names, "Names")
	assert.EqualValues(t, 5, v.Added, "Added")
	assert.Nil(t, l.Active, "Active")
	if r := w.search(w.lists, bank, "", anna()); r != nil {
		t.Errorf("compared with a list that nobody has activated: %+v", r)
	}
	l, err = w.lists.Activate(t.Context(), officer(bank, "a"), l.Name, l.Waiting.Id, nil)
	must(t, err)
	for _, node := range []*screening.Service{w.lists, w.service()} {
		r := w.search(node, bank, "", anna())
		require.Equal(t, 1, r.Alerts(), "Alerts")
		require.Empty(t, r.Missing, "Missing")
		require.Len(t, r.Hits, 1, "Hits")
		require.Equal(t, "101", r.Hits[0].Entry, "Hits[0].Entry")
		require.Equal(t, l.Active.Id, r.Hits[0].Version, "Hits[0].Version")
		require.Equal(t, "1974-08-12", r.Hits[0].Births[0], "Hits[0].Births[0]")
	}
	if r := w.search(w.lists, other, "", anna()); r != nil {
		t.Errorf("another tenant's lists: %+v", r)
	}
	r := w.search(w.lists, bank, "", match.Query{Names: []string{"Nobody Atall"}})
	assert.Zero(t, r.Alerts(), "Alerts")
	assert.Len(t, r.Lists, 1, "Lists")
	if _, err := w.lists.Undo(t.Context(), officer(bank, "a"), l.Name, l.Active.Id, nil); !errors.Is(err, problem.New(problem.SecondPerson, "")) {
		t.Errorf("one person alone deactivates the only list: %v", err)
	}
	_, err = w.lists.Undo(t.Context(), officer(bank, "b"), l.Name, l.Active.Id, nil)
	must(t, err)
	assert.Nil(t, w.search(w.lists, bank, "", anna()), "search")
}

// A judgement of a hit holds until the list entry changes.
func TestJudgedUntilItChanges(t *testing.T) {
	w := founded(t)
	w.person("1")
	own := file(t, "own.csv")
	w.activated(bank, "", map[string][]byte{"Our PEPs.csv": own})
	r := w.search(w.lists, bank, "sub_1", anna())
	require.Equal(t, 1, r.Alerts(), "Alerts")
	require.Equal(t, "our-peps", r.Hits[0].List, "Hits[0].List")
	must(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_1", &r.Hits[0], screening.Other, nil))
	r = w.search(w.lists, bank, "sub_1", anna())
	assert.Zero(t, r.Alerts(), "Alerts")
	assert.Equal(t, screening.Other, r.Hits[0].Judged, "Hits[0].Judged")
	if r := w.search(w.lists, bank, "", anna()); r.Alerts() != 1 {
		t.Errorf("of somebody else: %+v", r)
	}
	// Another entry is new: nothing changes.
	more := append(bytes.Clone(own), "p-3,person,Otto Specimen,,,,,,,,\n"...)
	l := w.activated(bank, "our-peps", map[string][]byte{"a.csv": more})
	assert.EqualValues(t, 1, l.Active.Added, "Active.Added")
	assert.Zero(t, l.Active.Changed+l.Active.Removed, "Active.Changed + Active.Removed")
	assert.Zero(t, w.search(w.lists, bank, "sub_1", anna()).Alerts(), "Alerts")
	changed := bytes.Replace(more, []byte("Minister"), []byte("President"), 1)
	c := officer(bank, "a")
	l, err := w.deliver(c, "our-peps", map[string][]byte{"a.csv": changed})
	must(t, err)
	changes, _, err := w.lists.Changes(t.Context(), c, l.Name, 10)
	require.NoError(t, err)
	require.Len(t, changes, 1, "changes")
	assert.Equal(t, "p-1", changes[0].After.ID, "changes[0].After.ID")
	assert.Regexp(t, `^new: `, changes[0].Detail())
	assert.Contains(t, changes[0].Detail(), "gone: ")
	_, err = w.lists.Activate(t.Context(), c, l.Name, l.Waiting.Id, nil)
	must(t, err)
	assert.Equal(t, 1, w.search(w.lists, bank, "sub_1", anna()).Alerts(), "Alerts")
}

// An outdated or unreadable list is reported as missing, unless it was confirmed as current.
func TestMissing(t *testing.T) {
	w := founded(t)
	un := map[string][]byte{"consolidated.xml": file(t, "un.xml")}
	w.activated(bank, "", un)
	nobody := match.Query{Names: []string{"Nobody Atall"}}
	w.Advance(screening.DefaultMaxAge + time.Hour)
	assert.Contains(t, w.search(w.lists, bank, "", nobody).Missing, "14 days ago")
	if age, which := w.lists.OldestList(); age != screening.DefaultMaxAge+time.Hour || which != "un of "+bank {
		t.Errorf("the oldest is %s of %s", which, age)
	}
	w.settings.Limit = screening.DefaultMaxAge + 2*time.Hour // the tenant's own
	assert.Empty(t, w.search(w.lists, bank, "", nobody).Missing, "Missing")
	w.settings.Limit = 0
	l, err := w.deliver(officer(bank, "a"), "", un)
	must(t, err)
	if l.Waiting != nil || len(screening.FileNames(l.Active)) != 1 {
		t.Errorf("the same entries again: %v", l)
	}
	assert.Empty(t, w.search(w.lists, bank, "", nobody).Missing, "Missing")
	must(t, w.Store.Blobs.Remove(l.Active.Files[0].Blob))
	r := w.search(w.service(), bank, "", nobody)
	assert.Equal(t, "the lists could not be loaded", r.Missing, "Missing")
	w.Store.Keys.Seal()
	if _, err := w.service().Search(t.Context(), bank, "", nobody); !errors.Is(err, keys.ErrSealed) {
		t.Errorf("sealed: %v", err)
	}
}

// A refused list leaves neither a version nor a file.
func TestRefusedList(t *testing.T) {
	w := founded(t)
	c, own := officer(bank, "a"), file(t, "own.csv")
	for name, one := range map[string]struct {
		list  string
		files map[string][]byte
		sums  [][32]byte
		want  problem.Kind
		says  string
	}{
		"no list":         {"", map[string][]byte{"a.csv": []byte("Dear Sir")}, nil, problem.NotAList, "a.csv"},
		"a wrong line":    {"", map[string][]byte{"a.csv": bytes.Replace(own, []byte("PA;IR"), []byte("Atlantis"), 1)}, nil, problem.NotAList, "a.csv, line 2"},
		"nothing":         {"", nil, nil, problem.BadValue, "a file"},
		"an empty file":   {"", map[string][]byte{"a.csv": {}}, nil, problem.NotAList, "empty"},
		"a bad name":      {"Own List", map[string][]byte{"a.csv": own}, nil, problem.BadValue, "a–z"},
		"another content": {"", map[string][]byte{"a.csv": own}, [][32]byte{sha256.Sum256([]byte("another"))}, problem.DigestMismatch, "a.csv"},
	} {
		if _, err := w.deliver(c, one.list, one.files, one.sums...); !errors.Is(err, problem.New(one.want, "")) || !strings.Contains(err.Error(), one.says) {
			t.Errorf("%s: %v, want %s with %q", name, err, one.want, one.says)
		}
	}
	all, err := w.lists.Lists(t.Context(), c)
	require.NoError(t, err)
	assert.Empty(t, all, "Lists")
	must(t, w.Store.Blobs.Walk(context.Background(), func(name string, _ int64) error { t.Errorf("the file %s is left", name); return nil }))
	if _, err := w.deliver(c, "", map[string][]byte{"a.csv": own}, sha256.Sum256(own)); err != nil {
		t.Errorf("a published hash: %v", err)
	}
}

// A new hit alerts, however many earlier hits were cleared.
func TestAlertBehindManyHits(t *testing.T) {
	w := founded(t)
	w.person("anna")
	const namesakes = 25
	own := "id,type,name,birth_date\n"
	for i := range namesakes {
		own += fmt.Sprintf("p-%d,person,Anna Maria Eriksson,1974-08-12\n", i)
	}
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte(own)})
	for _, want := range []int{20, namesakes - 20, 0} {
		r := w.search(w.lists, bank, "sub_anna", anna())
		if r.Alerts() != want || len(r.Hits) != 20 {
			t.Fatalf("%d alerts among %d hits, want %d", r.Alerts(), len(r.Hits), want)
		}
		for i := range r.Hits {
			must(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_anna", &r.Hits[i], screening.Other, nil))
		}
	}
}

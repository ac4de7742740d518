package directory

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// verify stores an approved customer as 0.2.0 did, with a result but no row in the table of identities.
func verify(t testing.TB, c *kyctest.Cluster, given, surname, number string) (subject, session string) {
	t.Helper()
	subject, session = c.Store.NewID(id.Subject), c.Store.NewID(id.Session)
	key := c.CreateSession(subject, session)
	c.Submit(session)
	d := &document.Document{MRZ: &mrz.Reading{}}
	f := &d.MRZ.Fields
	f.GivenNames, f.Surname, f.Number, f.Birth.ISO = given, surname, number, "1974-08-12"
	detail, err := records.SealJSON(key, records.Place("results", "detail", session), records.Detail{Document: d})
	if err != nil {
		t.Fatal(err)
	}
	c.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved,
		Result: &command.Result{Session: session, Summary: detail, Detail: detail}})
	return subject, session
}

func want(t *testing.T, d *Directory, tenant, text string, subjects ...string) {
	t.Helper()
	r, err := d.Search(t.Context(), tenant, text, 10)
	if err != nil || r.Building || r.Unreadable > 0 || !slices.Equal(r.Subjects, subjects) {
		t.Errorf("search for %q: got %+v, %v; want %v", text, r, err, subjects)
	}
}

func holds(d *Directory, text string) bool {
	t := d.indexOf(kyctest.Bank)
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.index.shards[:], func(b []byte) bool { return bytes.Contains(b[:cap(b)], []byte(text)) })
}

func TestSpellings(t *testing.T) {
	finds := func(name, text string) bool {
		var x index
		var w words
		w.addName(name)
		w.addBirth("1974-08-12")
		w.addCode("K-1017")
		w.addCode("L898902C3")
		x.put("sub_1", w)
		readings, err := parseQuery(text)
		return err == nil && slices.ContainsFunc(readings, func(q query) bool { _, n := x.search(q, 1); return n == 1 })
	}
	for _, same := range [][]string{{"Müller", "MUELLER", "Muller", "Mu\u0308ller"}, {"Żółtowska", "ZOLTOWSKA"}, {"Søren", "SOEREN", "Soren"},
		{"Weiß", "WEISS"}, {"O’Brien", "OBRIEN"}, {"Anna-Maria", "maria anna"}, {"Иванов", "IVANOV"}, {"İpek", "ipek"}, {"王伟", "Wang Wei"}} {
		for _, name := range same {
			for _, text := range same {
				if !finds(name, text) {
					t.Errorf("%q does not find %q", text, name)
				}
			}
		}
	}
	for text, found := range map[string]bool{"mül": true, "Muel": true, "jo mul": true, "k-1017": true, "k1017": true, "1017": true, "l898": true,
		"L89 8902 C3": true, "1974-08-12": true, "12.8.1974": true, "08/12/1974": true, "Müller, 12 aug 1974": true, "muller 1974": true,
		"uller": false, "Joe": false, "muller 1975": false, "1974-08-13": false, "19": false, "k-1018": false, "sub": false, "@#": false} {
		if finds("JOHN MUELLER", text) != found {
			t.Errorf("search for %q: want found = %v", text, found)
		}
	}
}

func TestIndexFollowsTheState(t *testing.T) {
	c := kyctest.New(t)
	d := New(c.Store, describeNobody)
	anna, session := verify(t, c, "ANNA", "MUELLER", "L898902C3")
	want(t, d, kyctest.Bank, "Müller", anna)
	want(t, d, kyctest.OtherBank, "Müller")
	for _, text := range []string{"…" + session[22:], strings.ToUpper(anna[22:]), id.WithKind(id.Case, session), "12.08.1974", "l8989"} {
		want(t, d, kyctest.Bank, text, anna)
	}
	c.Advance(1e9)
	later, _ := verify(t, c, "ANNABEL", "SPECIMEN", "X1")
	want(t, d, kyctest.Bank, "ann", later, anna)
	want(t, d, kyctest.Bank, "anna", anna, later)
	if r, err := d.Search(t.Context(), kyctest.Bank, "anna", 1); err != nil || r.Total != 2 || !slices.Equal(r.Subjects, []string{anna}) {
		t.Errorf("with a limit of 1: %+v, %v", r, err)
	}
	_, err := d.Search(t.Context(), kyctest.Bank, " ", 1)
	kyctest.WantProblem(t, err, problem.BadValue)

	ctx, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() { d.Run(ctx); close(stopped) }()
	defer func() { stop(); <-stopped }()
	c.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: anna, Reason: "error"})
	testwait.For(t, "the erased person to leave the index", func() bool { return !holds(d, "mueller") })
	want(t, d, kyctest.Bank, "anna", later)

	c.Store.Keys.Seal()
	d.Drop()
	if _, err := d.Search(t.Context(), kyctest.Bank, "anna", 1); err == nil || holds(d, "annabel") {
		t.Errorf("a sealed node has names in memory, or searches: %v", err)
	}
}

// largeBank returns a bank whose index needs a job of two pages, and its last customer.
func largeBank(t *testing.T) (c *kyctest.Cluster, last string) {
	t.Helper()
	c = kyctest.New(t)
	for range smallTenant + buildPage {
		c.CreateSession(c.Store.NewID(id.Subject), c.Store.NewID(id.Session))
	}
	c.Advance(1e9)
	last, _ = verify(t, c, "ANNA", "SPECIMEN", "X1")
	return c, last
}

func TestAJobBuildsALargeIndex(t *testing.T) {
	c, last := largeBank(t)
	begin := func(meanwhile func(*Directory)) (d *Directory) {
		d = New(c.Store, func(string) (Describe, error) {
			return func(_ *records.Store, subject string) (*Row, error) {
				if subject == last {
					meanwhile(d)
				}
				return nil, nil
			}, nil
		})
		d.followTenants()
		for !d.advance() {
		}
		return d
	}

	d := begin(func(*Directory) {})
	if r, err := d.Search(t.Context(), kyctest.Bank, "specimen", 1); err != nil || !r.Building || r.Total != 0 {
		t.Errorf("during the build: got %+v, %v; want an incomplete result", r, err)
	}
	require.NoError(t, c.Store.Walks.Finish(t.Context(), d.Jobs), "building")
	want(t, d, kyctest.Bank, "specimen", last)

	d = begin((*Directory).Drop)
	require.NoError(t, c.Store.Walks.Finish(t.Context(), d.Jobs), "building beside a seal")
	require.False(t, holds(d, "specimen"), "whether a dropped index has got a name that was being read")

	d = begin(func(d *Directory) {
		c.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: last, Reason: "error"})
		d.advance()
	})
	require.NoError(t, c.Store.Walks.Finish(t.Context(), d.Jobs), "building beside an erasure")
	require.False(t, holds(d, "specimen"), "whether the index has got a person who was erased while being read")
	want(t, d, kyctest.Bank, "specimen")
}

// A follower that receives a snapshot sees none of the writes in it.
func TestReplacedStateIsIndexedAgain(t *testing.T) {
	c := kyctest.New(t)
	d := New(c.Store, describeNobody)
	verify(t, c, "ANNA", "SPECIMEN", "X1")
	_, err := d.Search(t.Context(), kyctest.Bank, "anna", 1)
	require.NoError(t, err)
	require.True(t, holds(d, "anna"), "holds")
	path := filepath.Join(c.Dir, "other.db")
	empty, err := state.Open(path, true)
	if err == nil {
		err = empty.Close()
	}
	if err == nil {
		err = c.Store.State.Replace(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	want(t, d, kyctest.Bank, "anna")
}

// FuzzQuery checks that a customer is found by whatever reference they have.
func FuzzQuery(f *testing.F) {
	for _, s := range []string{"K-1017", "12 Aug 1974", "Müller & Söhne", "a\nb sub_1 ", "王", "\xff", "\x00 Aug 19 1944"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var x index
		var w words
		w.addCode(text)
		x.put("sub_1", w)
		readings, err := parseQuery(text)
		found := slices.ContainsFunc(readings, func(q query) bool { _, n := x.search(q, 1); return n == 1 })
		if err == nil && fold(text) != "" && !found {
			t.Errorf("%q does not find itself in %q", text, w)
		}
		if x.put("sub_1", nil); x.size != 0 {
			t.Errorf("%q cannot be removed", text)
		}
	})
}

// BenchmarkBuild measures reading, decrypting and indexing customers whose results hold only an MRZ.
func BenchmarkBuild(b *testing.B) {
	const customers = 5000
	c := kyctest.New(b)
	for i := range customers {
		verify(b, c, "ANNA MARIA", "MUELLER", fmt.Sprintf("L%08d", i))
		if i%100 == 0 {
			if err := c.Store.State.Commit(); err != nil {
				b.Fatal(err)
			}
		}
	}
	for b.Loop() {
		d := New(c.Store, describeNobody)
		d.followTenants()
		for !d.advance() {
		}
		require.NoError(b, c.Store.Walks.Finish(b.Context(), d.Jobs), "building")
	}
	b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*customers), "µs/customer")
}

// BenchmarkSearch measures a search among 200,000 customers, and the memory of their index.
func BenchmarkSearch(b *testing.B) {
	const customers = 200_000
	var x index
	for i := range customers {
		subject := fmt.Sprintf("sub_%026d", i)
		w := words{idMark + subject[22:], fmt.Sprintf("%s%08x", idMark, i), "anna", "maria", "eriksson", "@19740812", fmt.Sprintf("l%08d", i)}
		w.addCode(fmt.Sprintf("K-%07d", i))
		x.put(subject, w)
	}
	readings, err := parseQuery("Müller")
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		x.search(readings[0], 50)
	}
	size := 0
	for _, shard := range x.shards {
		size += cap(shard)
	}
	b.ReportMetric(float64(size)/customers, "B/customer")
}

func describeNobody(string) (Describe, error) {
	return func(*records.Store, string) (*Row, error) { return nil, nil }, nil
}

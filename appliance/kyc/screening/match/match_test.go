package match_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/screening/synthetic"
)

// person returns a list entry. A name that starts with ~ is a weak alias.
func person(id string, births []list.Date, names ...string) list.Entry {
	e := list.Entry{ID: id, Kind: list.Person, Births: births}
	for _, n := range names {
		text, weak := strings.CutPrefix(n, "~")
		e.Names = append(e.Names, list.Name{Text: text, Weak: weak})
	}
	return e
}

func born(year, month, day int) []list.Date { return []list.Date{{Year: year, Month: month, Day: day}} }

// invented returns synthetic entries, to give realistic word frequencies.
func invented(t *testing.T, n int) []list.Entry {
	t.Helper()
	c, err := synthetic.New(7)
	if err != nil {
		t.Fatal(err)
	}
	var all []list.Entry
	for i := range n {
		p := c.Person()
		all = append(all, person(fmt.Sprint("x", i), []list.Date{p.Birth}, p.Name()))
	}
	return all
}

func index(t *testing.T, entries ...list.Entry) *match.Index {
	t.Helper()
	ix, err := match.New(t.Context(), []match.List{{ID: "invented", Version: "1", Entries: invented(t, 1500)}, {ID: "own", Version: "2", Entries: entries}})
	if err != nil {
		t.Fatal(err)
	}
	return ix
}

// alerts returns the test's own entries that would need a review.
func alerts(t *testing.T, ix *match.Index, q match.Query) string {
	t.Helper()
	q.Lists = []string{"own"}
	hits, err := ix.Search(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, h := range hits {
		if h.Certain || h.Score >= match.Alert {
			all = append(all, h.Entry)
		}
	}
	return strings.Join(all, " ")
}

func TestWaysToWriteAName(t *testing.T) {
	ix := index(t,
		person("yusuf", born(1961, 4, 17), "AL-HASHIMI, Yusuf Abd al-Rahman"), person("sergey", born(1975, 2, 3), "Sergey Fyodorovich Yushchenko"),
		person("jianguo", born(1968, 9, 30), "Xiao Jianguo"), person("lukasz", born(1980, 12, 24), "Łukasz Wróblewski"),
		person("rajesh", born(1970, 6, 5), "Rajesh Deshpande"),
		person("mary", born(1955, 5, 6), "O'Sullivan, Margaret"))
	for name, want := range map[string]string{
		"Youssef Abdurrahman Alhashimy": "yusuf", "يوسف عبد الرحمن الهاشمي": "yusuf", "Sheikh Yusuf Abdul Rahman El Hashimi": "yusuf",
		"Сергей Фёдорович Ющенко": "sergey", "Iushchenko Sergei": "sergey", "S. F. Yushchenko": "sergey", "Sergey Yuschenko": "sergey",
		"萧建国": "jianguo", "Hsiao Chien-kuo": "jianguo", "Xiao Jian Guo": "jianguo",
		"LUKASZ WROBLEWSKI": "lukasz", "Lukasz Wrolbewski": "lukasz", "LUKA5Z WR0BLEWSKI": "lukasz",
		"राजेश देशपांडे": "rajesh", "Peggy O Sullivan": "mary", "Ms Margaret O’Sullivan-Hayes": "mary",
		"Peter Yushchenko": "", "Yusuf Khan": "", "Xiao Li": "",
	} {
		born := map[string][]list.Date{"yusuf": born(1961, 4, 17), "sergey": born(1975, 2, 3), "jianguo": born(1968, 9, 30),
			"lukasz": born(1980, 12, 24), "rajesh": born(1970, 6, 5), "mary": born(1955, 5, 6)}[want]
		if born == nil {
			born = []list.Date{{Year: 1999, Month: 8, Day: 9}}
		}
		if got := alerts(t, ix, match.Query{Names: []string{name}, Births: born}); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

// These cases are known failures of other screening programs.
func TestPitfalls(t *testing.T) {
	var many []string
	for i := range 500 {
		many = append(many, fmt.Sprintf("Zoran Kovalenkov%c%c", 'a'+i%26, 'a'+i/26))
	}
	ix := index(t,
		person("long", nil, "Muhammad Hasan Ibrahim al-Tikriti"), person("john", nil, "John Brimblecombe"),
		person("bare", nil, "Aurelio Quintanilla"), person("full", born(1950, 1, 2), "Aurelia Quintanilha"),
		person("crowded", nil, many...), person("crowded out", born(1971, 3, 4), "Zoran Kovalenkov"),
		person("scripts", nil, "Гончарук Тарас", "Honcharuk Taras Bohdanovych"), person("short", born(1982, 11, 5), "Wu Na"),
		person("weak", nil, "Ferdinand Oberholzer", "~Ferdi"))
	for _, k := range []struct {
		what, name string
		births     []list.Date
		want       string
	}{
		{"one common word", "Muhammad", nil, ""},
		{"a given name alone", "John Fothergill", nil, ""},
		{"the same birthday", "Ottokar Fürstenberg", born(1982, 11, 5), ""},
		{"a short name", "Wu Na", born(1982, 11, 5), "short"},
		{"the same name, another birthday", "Wu Na", born(1960, 2, 5), ""},
		{"many aliases", "Zoran Kovalenkov", born(1971, 3, 4), "crowded out crowded"},
	} {
		if got := alerts(t, ix, match.Query{Names: []string{k.name}, Births: k.births}); got != k.want {
			t.Errorf("%s: %q, want %q", k.what, got, k.want)
		}
	}
	hit := func(q match.Query, entry string) match.Hit {
		t.Helper()
		q.Least = 0.1
		hits, err := ix.Search(t.Context(), q)
		i := slices.IndexFunc(hits, func(h match.Hit) bool { return h.Entry == entry })
		if err != nil || i < 0 {
			t.Fatalf("%s is not in %+v, %v", entry, hits, err)
		}
		return hits[i]
	}
	if h := hit(match.Query{Names: []string{"Taras Honcharuk Bohdanovych"}}, "scripts"); h.Alias != 1 {
		t.Errorf("a shorter name in another script is preferred: %+v", h)
	}
	// Fields that the query omits do not affect the score.
	if a, b := hit(match.Query{Names: []string{"Aurelio Quintanilla"}}, "bare"),
		hit(match.Query{Names: []string{"Aurelia Quintanilha"}}, "full"); a.Score-b.Score > 0.01 || b.Score-a.Score > 0.01 {
		t.Errorf("%v with less known, %v with more", a.Score, b.Score)
	}
	// Even the highest-scoring hits are ranked.
	sure := match.Query{Names: []string{"Zoran Kovalenkov"}, Births: born(1971, 3, 4)}
	surer := sure
	surer.Names = []string{"Muhammad Hasan Ibrahim al-Tikriti"}
	if a, b := hit(sure, "crowded out").Score, hit(surer, "long").Score; a >= 1 || b >= 1 || a == b {
		t.Errorf("%v and %v", a, b)
	}
}

// The order of lists and entries does not affect the result.
func TestEveryNodeAnswersAlike(t *testing.T) {
	a, b := invented(t, 3000), invented(t, 3000)
	r := rand.New(rand.NewPCG(1, 1))
	r.Shuffle(len(b), func(i, j int) { b[i], b[j] = b[j], b[i] })
	x, err := match.New(t.Context(), []match.List{{ID: "a", Entries: a[:2000]}, {ID: "b", Entries: a[2000:]}})
	if err != nil {
		t.Fatal(err)
	}
	var first, second []list.Entry
	for _, e := range b {
		if slices.ContainsFunc(a[:2000], func(o list.Entry) bool { return o.ID == e.ID }) {
			first = append(first, e)
		} else {
			second = append(second, e)
		}
	}
	y, err := match.New(t.Context(), []match.List{{ID: "b", Entries: second}, {ID: "a", Entries: first}})
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, e := range a[:300] {
		q := match.Query{Names: []string{e.Names[0].Text}, Births: e.Births, Least: 0.5}
		of, err := x.Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		other, err := y.Search(t.Context(), q)
		require.NoError(t, err, e.Names[0].Text)
		require.Equal(t, other, of, "%s: Search", e.Names[0].Text)
		found += len(of)
	}
	if found < 300 {
		t.Errorf("%d hits", found)
	}
}

// Degenerate or malicious names raise no flood of alerts.
func TestHostileNames(t *testing.T) {
	ix := index(t, person("one", nil, "A"), person("two", nil, "Al"), person("empty", nil, "", "-"), person("long", nil, strings.Repeat("x", 400)))
	for _, name := range []string{
		"", " ", "-", "x", "A B C D E F G H", "al bin de la van von der", "Mr Dr Sheikh", strings.Repeat("a", 400),
		strings.Repeat("x", 400), strings.Repeat("muhammad ", 50),
		strings.Repeat("ab ", 130), "Ivan Иван إيفان 伊万 इवान", "\xff\xfe", strings.Repeat("\u0301", 400), "🙂", "0000 1111", strings.Repeat("ß", 100),
	} {
		hits, err := ix.Search(t.Context(), match.Query{Names: []string{name}})
		if err != nil || len(hits) > 5 {
			t.Errorf("%.20q: %d hits, %v", name, len(hits), err)
		}
	}
}

func TestDocument(t *testing.T) {
	e := person("1", born(1970, 1, 5), "Somebody Else")
	e.Documents = []list.Document{{Kind: "Passport", Number: "AB 123-456"}, {Number: "12"}}
	ix := index(t, e)
	for number, want := range map[string]string{"ab123456": "1", "12": "", "AB123457": ""} {
		got := alerts(t, ix, match.Query{Names: []string{"Zdeněk Nováček"}, Documents: []string{number}})
		assert.Equal(t, want, got, "%s: alerts", number)
	}
}

// Publishers write more than the number into its field. The forms are those of their lists.
func TestDocumentAmongWords(t *testing.T) {
	for _, k := range []struct{ listed, is, isNot string }{
		{"L898902C3 (passport-National passport) ((issued on 12.08.2004))", "L898902C3", "12082004"},
		{"03 01 118013 (other-Other identification number)", "0301118013", "118013"},
		{"CAR diplomatic passport no. D00000123", "D00000123", "CARD00000123"},
		{"Afghan passport number SE 012345", "SE012345", "012345"},
		{"Russian passport number 8208 No. 123456", "8208123456", "123456"},
		{"German travel document (“Reiseausweis”) A 0123456", "A0123456", "0123456"},
		{"Indonesia, number T712345 (issued in Java)", "T712345", "Indonesia"},
		{"T04312345, expired 08 May 2013,", "T04312345", "T04312345082013"},
		{"AF412345 Colombia", "AF412345", "Colombia"},
		{"CNIC: 35202-1234567-9", "3520212345679", "35202"},
		{"C123456(0)", "C1234560", "C123456"},
	} {
		e := person("1", nil, "Anna Eriksson")
		e.Documents = []list.Document{{Number: k.listed}}
		ix := index(t, e)
		for number, want := range map[string]string{k.is: "1", k.isNot: ""} {
			if got := alerts(t, ix, match.Query{Names: []string{"Zdeněk Nováček"}, Documents: []string{number}}); got != want {
				t.Errorf("%s in %q: %q, want %q", number, k.listed, got, want)
			}
		}
	}
}

func TestOrganisationsAndShips(t *testing.T) {
	of := func(kind list.Kind, id, name string) list.Entry {
		e := person(id, nil, name)
		e.Kind = kind
		return e
	}
	ix := index(t, of(list.Organisation, "firm", "Golden Horizon Shipping Company Ltd."), of(list.Vessel, "ship", "GOLDEN HORIZON"),
		person("man", nil, "Golden Horizon"))
	for _, k := range []struct {
		kind       list.Kind
		name, want string
	}{
		{list.Organisation, "Golden Horizon Shipping Co LLC", "firm"}, {list.Vessel, "M/V Golden Horizon", "ship"},
		{list.Organisation, "Shipping Company Ltd", ""},
	} {
		if got := alerts(t, ix, match.Query{Names: []string{k.name}, Kind: k.kind}); got != k.want {
			t.Errorf("%s: %q, want %q", k.name, got, k.want)
		}
	}
}

// Searching a subset of the entries gives the same scores as searching all.
func TestWatch(t *testing.T) {
	all := invented(t, 3000)
	lists := []match.List{{ID: "a", Version: "1", Entries: all}}
	ix, err := match.New(t.Context(), lists)
	if err != nil {
		t.Fatal(err)
	}
	watch, err := ix.Subindex(t.Context(), []match.List{{ID: "a", Version: "1", Entries: all[:100]}})
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, e := range invented(t, 300) {
		q := match.Query{Names: []string{e.Names[0].Text}, Least: 0.7}
		want, err := ix.Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		want = slices.DeleteFunc(want, func(h match.Hit) bool {
			return (h.Score < q.Least && !h.Certain) || !slices.ContainsFunc(all[:100], func(e list.Entry) bool { return e.ID == h.Entry })
		})
		got, err := watch.Search(t.Context(), q)
		if err != nil || len(got) != len(want) || len(want) > 0 && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v, %v", e.Names[0].Text, got, want, err)
		}
		found += len(got)
	}
	if found < 90 {
		t.Errorf("%d hits", found)
	}
}

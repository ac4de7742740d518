package match_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
)

// searchAlone searches a list that has only the given entries, and returns the hit on the first.
func searchAlone(t *testing.T, q match.Query, entries ...list.Entry) match.Hit {
	t.Helper()
	ix, err := match.New(t.Context(), []match.List{{ID: "own", Entries: entries}})
	if err != nil {
		t.Fatal(err)
	}
	hits, err := ix.Search(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(hits, func(h match.Hit) bool { return h.Entry == entries[0].ID }); i >= 0 {
		return hits[i]
	}
	return match.Hit{}
}

// A name that fits alerts by itself, even on a list of one entry. A name that contradicts the entry does not.
func TestNameAlone(t *testing.T) {
	const p, o, v = list.Person, list.Organisation, list.Vessel
	for _, c := range []struct {
		kind          list.Kind
		listed, asked string
		alert         bool
	}{
		{p, "Fernando Pérez Royo", "Fernando Perez", true},
		{p, "BOUT, Viktor Anatolijevitch", "Victor Bout", true},
		{p, "NASRALLAH, Hasan", "Hassan Nasrallah", true},
		{p, "Vladimir Putin", "Vladimir Vladimirovich Putin", true},
		{p, "Vladimir Putin", "V. Putin", true},
		{p, "William Fothergill", "Bill Fothergill", true},
		{p, "William Fothergill", "Wiliam Fothergil", true},
		{p, "AZHAR, Abdul Rauf", "Abdul Azhar", true},
		{p, "MAJEED, Abdul", "Abdulmajeed", true},
		{p, "HADI, Abdul", "Abdulhadi Abdulhadi", true},
		{p, "RAUF, Hafiz Abdur", "Hafiz Abdurrauf", true},
		{p, "Bashar al-Assad", "بشار الأسد", true},
		{p, "Xi Jinping", "习近平", true},
		{p, "Do Van Ba", "Do Van Ba", true},
		{p, "MADURO MOROS, Nicolas", "Maduro", false},
		{p, "John Michael Smith", "John Michael Jones", false},
		{p, "John A. Smith", "John B. Smith", false},
		{p, "Daniel Fothergill", "Daniela Fothergill", false},
		{p, "Henry Ford Jr.", "Henry Ford Sr.", false},
		{p, "Wang Chen", "Feng Chien", false},
		{p, "Fernando Pérez Royo", "F. Peres", true},
		{p, "Yuri Fothergill", "I. Fothergill", true},
		{p, "Jean Fothergill", "A. Fothergill", false},
		{p, "John F. Fothergill", "John Frederick Fothergill", true},
		{p, "LAVILLA, Mile D.", "David Miller", false},
		{p, "YATSENKO, Victor V.", "Wiktor Wekselberg", false},
		{p, "PATINO FOMEQUE, Victor", "V. Putin", false},
		{p, "Mauro", "Maduro", false},
		{p, "LI, Kwai-wah", "Li Wei", false},
		{p, "KANG, Song Nam", "Kang Seojung", false},
		{p, "عبد الباقي بصير أول شاه", "Julio Sáez", false},
		{p, "AL-SHAMI, Husayn", "Fatima bint Husayn Faysal al-Shami", false},
		{o, "WEI TA LEE COMPANY", "Li Wei", false},
		{o, "TAK", "T.E.G. Limited", false},
		{o, "PMC WAGNER", "Wagner Group", true},
		{o, "JSC ARGUMENT", "JSCARGUMENT", true},
		{o, "Government of the Pizza Republic", "SO-CALLED Government of the Pizza Republic", true},
		{o, "NPO Utopia", "Utopia", true},
		{o, "HIZBALLAH", "Hezbollah", true},
		{o, "A.B.C. Company", "A.B.C. Company", true},
		{o, "A.B.C. Company", "ABC Company", true},
		{o, "G.L.G. S.A.", "GLG", true},
		{o, "X Ltd", "X Ltd", true},
		{o, "Limited Liability Company Romashka", "ООО Ромашка", true},
		{o, "Guangzhou Haige Communication Group Co., Ltd.", "HAIGE GUANGZHOU", true},
		{o, "CNOOC Energy Technology & Services Ltd", "CNOOC ENERGY TECH & SRVCES", true},
		{o, "Utopia Technologies Co", "Utopia", true},
		{o, "Nordwest Kredit AG", "Nordwestkredit", true},
		{o, "Utopia Global Trading", "Global Trading", false},
		{o, "Utopia Shipping", "Utopia Insurance", false},
		{o, "Utopia Northern Growth Fund II", "Utopia Northern Growth Fund III", false},
		{o, "Utopia Northern Growth Fund VI", "Utopia Northern Growth Fund VII", false},
		{o, "Utopia Northern Growth Fund Six", "Utopia Northern Growth Fund Seven", false},
		{v, "OCEAN PEARL II", "M/V Ocean Pearl 2", true},
		{v, "OCEAN PEARL 12", "Ocean Pearl 1", false},
	} {
		e := person("1", nil, c.listed)
		e.Kind = c.kind
		if h := searchAlone(t, match.Query{Names: []string{c.asked}}, e); h.Alerts(match.Alert) != c.alert {
			t.Errorf("%q against %q: alert %v with %.3f, %+v", c.asked, c.listed, !c.alert, h.Score, h.Parts)
		}
	}
}

func TestFitNeedsAPossibleBirth(t *testing.T) {
	for _, c := range []struct {
		listed []list.Date
		alert  bool
	}{{nil, true}, {born(1935, 0, 0), true}, {born(1936, 0, 0), true}, {born(1935, 6, 17), true}, {born(1950, 0, 0), false}, {born(1961, 2, 3), false}} {
		h := searchAlone(t, match.Query{Names: []string{"Hassan Aweys"}, Births: born(1935, 6, 17)}, person("1", c.listed, "AWEYS, Hassan Dahir"))
		if h.Alerts(match.Alert) != c.alert || h.Fits != c.alert {
			t.Errorf("listed as born %v: %+v", c.listed, h)
		}
	}
}

// A common name that fits is returned with its frequencies, and alerts once the date of birth agrees.
func TestCommonName(t *testing.T) {
	all := []list.Entry{person("1", born(1970, 3, 4), "Muhammad Qasim Ali")}
	for i := range 1500 {
		all = append(all, person(fmt.Sprint("m", i), nil, "Muhammad Tahir"), person(fmt.Sprint("a", i), nil, "Ali Reza"))
	}
	q := match.Query{Names: []string{"Muhammad Ali"}}
	h := searchAlone(t, q, all...)
	assert.False(t, h.Alerts(match.Alert), "Alerts: %+v", h)
	assert.True(t, h.Fits, "Fits")
	assert.Equal(t, "muhammad 1501, ali 1501", h.Parts[len(h.Parts)-1].Listed, "Parts[len(h.Parts)-1].Listed")
	if q.Births = born(1970, 3, 4); searchAlone(t, q, all...).Score < match.Alert {
		t.Error("no alert with the date of birth")
	}
}

// Other entries with similar words make a name less rare, as on a real list.
func TestAmongSimilarEntries(t *testing.T) {
	for _, c := range []struct {
		kind                  list.Kind
		listed, others, asked string
		n                     int
		alert                 bool
	}{
		{list.Organisation, "HIZBALLAH", "Utopian Hizballah Brigades", "Hezbollah", 9, true},
		{list.Person, "KHAN, Asad", "Tahir Khan", "A. Khan", 3, true},
		{list.Person, "KHAN, Asad", "Tahir Khan", "A. Khan", 30, false},
		{list.Person, "BRITO RODRIGUEZ, Jose Dionisio", "Jose Maria Rodriguez Gil", "Jose Rodriguez", 3, true},
		{list.Person, "BRITO RODRIGUEZ, Jose Dionisio", "Jose Maria Rodriguez Gil", "Jose Rodriguez", 60, false},
		{list.Person, "AL RAHMAN, Umar Abd", "Tahir Rahman", "Abdul Rahman", 30, false},
	} {
		all := []list.Entry{person("1", nil, c.listed)}
		all[0].Kind = c.kind
		for i := range c.n {
			all = append(all, person(fmt.Sprint("o", i), nil, c.others))
		}
		if h := searchAlone(t, match.Query{Names: []string{c.asked}}, all...); h.Alerts(match.Alert) != c.alert || !h.Fits {
			t.Errorf("%q against %q among %d: %+v", c.asked, c.listed, c.n, h)
		}
	}
}

func TestInsideANameOfUnknownKind(t *testing.T) {
	firm := person("1", nil, "KALASHNIKOV")
	firm.Kind = list.Organisation
	q := match.Query{Names: []string{"Kalashnikov Reisen Berlin"}}
	h := searchAlone(t, q, firm)
	assert.True(t, h.Alerts(match.Alert), "an alert for a word that only a firm has")
	h = searchAlone(t, q, firm, person("2", nil, "KALASHNIKOV, Oleg"))
	assert.False(t, h.Alerts(match.Alert), "an alert for a surname")

	firm.Names[0].Text, q.Names = "ABD AL KARIM", []string{"Hisham Abd al-Karim Jamal al-Baghdadi"}
	h = searchAlone(t, q, firm, person("2", nil, "TAHIR, Abd al-Karim"))
	assert.False(t, h.Alerts(match.Alert), "an alert for a firm that is named after a person")
}

func TestLabelledNumbers(t *testing.T) {
	for _, c := range []struct {
		listed, asked string
		alert         bool
	}{
		{"9187629", "IMO 9187629", true}, {"9187629", "imo9187629", true}, {"IMO 9187629", "9187629", true},
		{"5892464", "V-5.892.464", true}, {"V-5892464", "5.892.464", true}, {"C01X00T47", "Passport No. C01X00T47", true},
		{"5892464", "V5892464", false}, {"5892464", "AB 5892464", false}, {"5892464", "NO5892464", false},
	} {
		e := person("1", nil, "Otto Specimen")
		e.Documents = []list.Document{{Number: c.listed}}
		if h := searchAlone(t, match.Query{Documents: []string{c.asked}}, e); h.Alerts(match.Alert) != c.alert || len(h.Parts) > 1 {
			t.Errorf("%q against %q: %+v", c.asked, c.listed, h)
		}
	}
}

func TestWeakAliasHidesNoAlert(t *testing.T) {
	h := searchAlone(t, match.Query{Names: []string{"Hassan Aweys"}}, person("1", nil, "AWEYS, Hassan Dahir", "~Hassan Aweys"))
	assert.True(t, h.Alerts(match.Alert), "Alerts: %+v", h)
}

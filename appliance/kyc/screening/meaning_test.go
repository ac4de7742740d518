package screening_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
)

// meaningCase is an entry of OpenSanctions, with its category in release 0.6.0 and now.
type meaningCase struct {
	id, text    string
	before, now screening.Category
}

const sanctions, adverse, pep = screening.Sanctions, screening.AdverseMedia, screening.PEP

// party returns the lines of a party and its Sanction records. Codes in upper case are programmes.
func party(id, schema, codes string, before, now screening.Category, records ...string) meaningCase {
	var topics, programmes []string
	for code := range strings.FieldsSeq(codes) {
		if code == strings.ToUpper(code) {
			programmes = append(programmes, `"`+code+`"`)
		} else {
			topics = append(topics, `"`+code+`"`)
		}
	}
	text := fmt.Sprintf(`{"id":%q,"schema":%q,"target":%t,"properties":{"name":["Specimen %s"],"topics":[%s],"programId":[%s]}}`+"\n",
		id, schema, !strings.HasPrefix(id, "no target"), id, strings.Join(topics, ","), strings.Join(programmes, ","))
	for _, properties := range records {
		text += fmt.Sprintf(`{"id":"s","schema":"Sanction","properties":{"entity":[%q],%s}}`+"\n", id, properties)
	}
	return meaningCase{id, text, before, now}
}

// checkMeanings imports the cases, and compares them with what a version of 0.6.0 gives, whose mapping has no day.
func checkMeanings(t *testing.T, name, text string, cases []meaningCase) {
	t.Helper()
	for _, c := range cases {
		text += c.text
	}
	files := map[string][]byte{name: []byte(text)}
	w := founded(t)
	imported, err := w.service().ReadVersion(t.Context(), bank, w.activated(bank, "all", files).Active)
	require.NoError(t, err)
	open := func(context.Context) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	stored, err := list.ReadMapped(t.Context(), nil, &list.Mapping{Extras: true}, list.File{Name: name, Open: open})
	require.NoError(t, err)
	read := func(l *list.List) map[string]*list.Entry {
		byID := map[string]*list.Entry{}
		for i, e := range l.Entries {
			byID[e.ID] = &l.Entries[i]
		}
		return byID
	}

	before, now := read(stored), read(imported)
	for _, c := range cases {
		assert.Equal(t, c.before, screening.CategoryOf(before[c.id]), "%s: category in the stored version", c.id)
		assert.Nil(t, before[c.id].Terms, "%s: terms in the stored version", c.id)
		assert.Equal(t, c.now, screening.CategoryOf(now[c.id]), "%s: category", c.id)
		assert.Equal(t, c.before == c.now, before[c.id].Sum == now[c.id].Sum, "%s: the hash stays", c.id)
	}
	again, err := w.deliver(officer(bank, "a"), "all", files)
	require.NoError(t, err)
	assert.Nil(t, again.Waiting, "pending version after the same file again")
}

func TestMeaningOfTopics(t *testing.T) {
	const inForce, ended = `"authority":["Utopian Treasury"]`, `"endDate":["2021-05-14"],"status":["inactive"]`
	checkMeanings(t, "entities.ftm.json", "", []meaningCase{
		party("sanctioned", "Person", "sanction EU-UKR", sanctions, sanctions, inForce),
		party("PEP", "Person", "role.pep", pep, pep),
		party("PEP's relative", "Person", "role.rca", pep, pep),
		party("former PEP", "Person", "role.pep.frmr", sanctions, pep),
		party("wanted", "Person", "wanted role.pep", adverse, adverse, inForce),
		party("wanted under a programme", "Person", "wanted role.pep", adverse, sanctions, `"programId":["US-NARCO"]`),
		party("wanted and listed by OFAC", "Person", "wanted", adverse, sanctions, `"authority":["Office of Foreign Assets Control"]`),
		party("fined and sanctioned", "Person", "reg.action sanction", sanctions, sanctions, `"authority":["OFAC"]`),
		party("excluded under a programme", "Company", "debarment US-HHS-OIG", sanctions, adverse, `"programId":["US-HHS-OIG"]`),
		party("convicted and disqualified", "Person", "crime.fin corp.disqual GB-CDDA", sanctions, adverse, inForce),
		party("debarred and frozen", "Person", "debarment GB-RUS", sanctions, sanctions, `"provisions":["Asset freeze"]`),
		party("debarred and linked company", "Company", "debarment sanction.linked US-SAM", sanctions, sanctions, inForce),
		party("listed again", "Person", "role.pep", pep, sanctions, `"startDate":["2010-01-01","2024-01-01"],"endDate":["2015-01-01"]`),
		party("of interest", "Person", "poi", sanctions, adverse),
		party("company of interest", "Company", "poi", sanctions, sanctions),
		party("of interest and sanctioned", "Person", "poi", sanctions, sanctions, inForce),

		party("counter-sanctioned", "Person", "role.pep sanction.counter", sanctions, adverse, inForce),
		party("also listed under a programme", "Person", "role.pep sanction.counter", sanctions, sanctions, `"programId":["US-RUSHAR"]`),
		party("counter-sanctioned by name", "Person", "sanction.counter RU-MFA", sanctions, adverse, `"country":["ru"]`),
		party("also listed by OFAC", "Person", "sanction.counter", sanctions, sanctions, `"authority":["OFAC"]`),
		party("one record of two states", "Person", "sanction.counter", sanctions, sanctions, `"country":["ru"],"programId":["RU-MFA","US-NARCO"]`),
		party("also sanctioned", "Person", "sanction.counter sanction", sanctions, sanctions, inForce),
		party("also listed by another state", "Person", "sanction.counter", sanctions, sanctions, `"country":["ru"]`, `"country":["us"]`),
		party("also listed by a union", "Person", "sanction.counter", sanctions, sanctions, `"country":["eu"]`),
		party("also under another programme", "Person", "sanction.counter US-GLOMAG", sanctions, sanctions),

		party("linked", "Person", "sanction.linked", sanctions, adverse),
		party("linked company", "Company", "sanction.linked", sanctions, sanctions),
		party("linked party of unknown type", "LegalEntity", "sanction.linked", sanctions, sanctions),
		party("controlled", "Person", "sanction.linked sanction.control", sanctions, sanctions),
		party("no target", "Person", "", sanctions, adverse),
		party("no target, but a company", "Company", "", sanctions, sanctions),

		party("ended", "Person", "role.pep UA-SA1644", sanctions, pep, ended),
		party("ended without an office", "Person", "UA-SA1644", sanctions, adverse, `"endDate":["2021"]`),
		party("inactive", "Person", "role.pep", sanctions, pep, `"status":["inactive"]`),
		party("ended, but still marked", "Person", "role.pep sanction", sanctions, sanctions, ended),
		party("one of two ended", "Person", "role.pep", sanctions, sanctions, ended, inForce),
		party("another programme ended", "Person", "role.pep EU-UKR", sanctions, sanctions, ended+`,"programId":["UA-SA1644"]`),
		party("suspended", "Person", "role.pep", sanctions, sanctions, `"status":["suspended"]`),
		party("ends later", "Person", "role.pep", pep, sanctions, `"endDate":["2999-01-01"]`),
		party("ended, but active", "Person", "role.pep", pep, sanctions, `"endDate":["2021-05-14"],"status":["active"]`),

		party("no reason", "Person", "", sanctions, sanctions),
		party("unknown topic", "Person", "poi sanction.novel", sanctions, sanctions),
		party("export control", "Person", "role.pep export.control", sanctions, sanctions),
		party("terrorist", "Person", "poi crime.terror", sanctions, sanctions),
	})
}

func TestMeaningOfSources(t *testing.T) {
	row := func(id, measures, sources string, before, now screening.Category) meaningCase {
		return meaningCase{id, fmt.Sprintf("%s,Person,Specimen %s,,,%s,%s\n", id, id, measures, sources), before, now}
	}
	checkMeanings(t, "targets.simple.csv", "id,schema,name,aliases,birth_date,sanctions,dataset\n", []meaningCase{
		row("MP", "", "UK House of Commons", sanctions, pep),
		row("annotated", "", "PEP position annotations by OpenSanctions;Wikidata Politically Exposed Persons", sanctions, pep),
		row("MP with details", "", "UK House of Commons;OpenCorporates", sanctions, pep),
		row("PEP", "", "Wikidata Politically Exposed Persons;Utopian Who is Who", pep, pep),
		row("MP with an unknown source", "", "UK House of Commons;Utopian Measures", sanctions, sanctions),
		row("MP on a sanctions list", "", "UK House of Commons;Utopian Sanctions", sanctions, sanctions),
		row("MP with a sanction", "Utopia - 2022-01-01", "UK House of Commons", sanctions, sanctions),
		row("PEP with a nameless sanction", `""""""`, "Wikidata Politically Exposed Persons", pep, sanctions),
		row("fined", "Settled - 2019-04-09", "US OFAC Enforcement Actions", sanctions, adverse),
		row("debarred MP", "", "UK House of Commons;World Bank Debarred Providers", sanctions, adverse),
		row("fined and listed", "Settled", "US OFAC Enforcement Actions;US OFAC Specially Designated Nationals", sanctions, sanctions),
		row("excluded and frozen", "Asset freeze", "Utopian Exclusions", sanctions, sanctions),
		row("unknown source", "", "Utopian Measures", sanctions, sanctions),
	})
}

func TestHitShowsOfficesAndSanctions(t *testing.T) {
	const text = `{"id":"o1","schema":"Occupancy","properties":{"holder":["p"],"post":["a"],"startDate":["2016"],"endDate":["2023-06-30"],"status":["ended"]}}
{"id":"o2","schema":"Occupancy","properties":{"holder":["p"],"post":["b"],"startDate":["2023-07"]}}
{"id":"p","schema":"Person","properties":{"name":["Anna Maria Eriksson"],"topics":["role.pep","sanction"]}}
{"id":"s","schema":"Sanction","properties":{"entity":["p"],"authority":["Treasury"],"country":["pa"],"program":["Lighthouses"],"listingDate":["2024-01-02"]}}
{"id":"a","schema":"Position","properties":{"name":["Mayor"],"country":["pa"]}}
{"id":"b","schema":"Position","properties":{"name":["Minister"]}}
`
	w := founded(t)
	w.activated(bank, "all", map[string][]byte{"entities.ftm.json": []byte(text)})
	first := w.search(w.lists, bank, "", anna()).Hits[0]
	assert.Equal(t, []string{"Minister, from 2023-07", "Mayor (PA), 2016 to 2023-06-30, ended"}, first.Offices, "offices")
	assert.Equal(t, []string{"Treasury (PA): Lighthouses, from 2024-01-02"}, first.Sanctions, "sanctions")

	l := w.activated(bank, "all", map[string][]byte{"entities.ftm.json": []byte(strings.Replace(text, "Minister", "President", 1))})
	assert.EqualValues(t, 1, l.Active.Changed, "entries that another office changes")
	second := w.search(w.service(), bank, "", anna()).Hits[0]
	assert.Equal(t, "President, from 2023-07", second.Offices[0], "office in the next version")
	assert.Equal(t, first.Sum, second.Sum, "hash, on which judgements depend")
}

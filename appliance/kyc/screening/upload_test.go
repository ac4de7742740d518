package screening_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
)

// OFAC's two lists must not replace each other because a file was renamed.
func TestOFACNameFromContent(t *testing.T) {
	enhanced := func(filter string, lists ...string) string {
		return `<sanctionsData><publicationInfo><filters><sanctionsLists><sanctionsList>` + filter + `</sanctionsList></sanctionsLists></filters>` +
			`</publicationInfo><entities><entity id="1"><sanctionsLists><sanctionsList>` + strings.Join(lists, "</sanctionsList><sanctionsList>") +
			`</sanctionsList></sanctionsLists><names><name><translations><translation><formattedFullName>A</formattedFullName></translation>` +
			`</translations></name></names></entity></entities></sanctionsData>`
	}
	advanced := func(name string) string {
		return `<Sanctions><List ID="7">` + name + `</List><Profile ID="1"><Identity><Alias><DocumentedName><DocumentedNamePart>` +
			`<NamePartValue>A</NamePartValue></DocumentedNamePart></DocumentedName></Alias></Identity></Profile>` +
			`<SanctionsEntry ProfileID="1" ListID="7"/></Sanctions>`
	}
	const sdn, cons = "ofac-sdn", "ofac-consolidated"
	w := founded(t)
	for i, c := range []struct{ file, content, want string }{
		{"a.xml", enhanced("Consolidated List", "SDN List", "Consolidated List"), cons},
		{"cons.xml", enhanced("SDN List", "SDN List", "Consolidated List"), sdn},
		{"a.xml", advanced("Consolidated List"), cons},
		{"cons.xml", advanced("SDN List"), sdn},
		{"a.xml", `<sdnList><sdnEntry><uid>1</uid><lastName>A</lastName><programList><program>NS-PLC</program></programList></sdnEntry></sdnList>`, cons},
		{"sdn.csv", strings.ReplaceAll(string(ofacSet(3)["sdn.csv"]), "-0- \r", "Subject to Directive 1\r"), cons},
		{"cons_prim.csv", string(ofacSet(100)["sdn.csv"]), sdn},
		{"ofac_consolidated.csv", string(ofacSet(3)["sdn.csv"]), cons}, // the content does not tell
	} {
		l, err := w.deliver(officer(bank, "a"), "", map[string][]byte{c.file: []byte(c.content)})
		must(t, err)
		if outdated := screening.Outdated(l.Waiting, w.Now().Add(100*day)) != ""; l.Name != c.want || outdated != (c.want == sdn) {
			t.Errorf("case %d: %s, outdated after 100 days: %v", i, l.Name, outdated)
		}
	}
}

// Every node drops the placeholders of a new version, but one that 0.3.0 imported keeps its entries.
func TestPlaceholders(t *testing.T) {
	files := map[string][]byte{"own.csv": []byte("id,type,name,aliases\n1,person,Anna Berg,none\n")}
	w := founded(t)
	l := w.activated(bank, "", files)
	var read []*list.Entry
	for _, l.Active.Tidied = range []bool{l.Active.Tidied, false} {
		stored, err := w.service().ReadVersion(t.Context(), bank, l.Active)
		must(t, err)
		read = append(read, &stored.Entries[0])
	}
	require.Len(t, read[0].Names, 1, "read[0].Names")
	require.Len(t, read[1].Names, 2, "read[1].Names")
	assert.NotEqual(t, read[1].Sum, read[0].Sum, "read[0].Sum")
	_, err := w.deliver(officer(bank, "a"), "", map[string][]byte{"own.csv": []byte("Name,DOB\nAnna Berg,soon\n")})
	p := (*problem.Problem)(nil)
	require.ErrorAs(t, err, &p)
	assert.Contains(t, p.Next, "correct the file")
}

func TestFourEyesCause(t *testing.T) {
	w, a := founded(t), officer(bank, "a")
	want := func(err error, cause string) {
		t.Helper()
		if p := (*problem.Problem)(nil); !errors.As(err, &p) || !strings.HasSuffix(p.Detail, "four eyes: "+cause) {
			t.Errorf("%v; want %q", err, cause)
		}
	}
	activate := func(files map[string][]byte) error {
		w.Advance(day)
		l, err := w.deliver(a, "ofac-sdn", files)
		must(t, err)
		_, err = w.lists.Activate(t.Context(), a, l.Name, l.Waiting.Id, nil)
		return err
	}
	l := w.activated(bank, "", ofacSet(50))
	_, err := w.lists.Undo(t.Context(), a, l.Name, l.Active.Id, nil)
	want(err, "no version of the list would be active")
	want(activate(ofacSet(50, 1, 2, 3, 4, 5, 6)), "the list would shrink from 50 to 44 entries, by more than a tenth")
	want(activate(ofacSet(47)), "the list would go back to older content")
	want(activate(ofacSet(56, 1, 2, 3, 4, 5, 6)), "6 of 50 entries, more than a tenth, would be gone or harder to match since the list "+
		"began or two people last approved it")
	must(t, activate(ofacSet(51)))
	l, err = w.deliver(a, "", ofacSet(52))
	must(t, err)
	w.Advance(day)
	_, err = w.lists.Undo(t.Context(), a, l.Name, l.Active.Id, nil)
	want(err, "the list would go back to older content")
	_, err = w.lists.Undo(t.Context(), officer(bank, "b"), l.Name, l.Active.Id, nil)
	must(t, err)
	_, err = w.lists.Activate(t.Context(), a, l.Name, l.Waiting.Id, nil)
	want(err, "the list was undone after this version was imported")
}

// Every node reads a mapped list alike.
func TestMappedList(t *testing.T) {
	names := map[string][]byte{"own.csv": []byte("Name,Reason\nUtopia Trading,Fraud\n")}
	w := founded(t)
	l, node := w.activated(bank, "", names), w.service()
	found, err := node.Search(t.Context(), bank, "", match.Query{Names: []string{"Utopia Trading"}, Kind: list.Organisation})
	require.NoError(t, err)
	assert.Equal(t, 1, found.Alerts(), "Alerts")
	assert.Equal(t, "Reason: Fraud", found.Hits[0].Remarks, "found.Hits[0].Remarks")
	if here, there := w.lists.Content(t.Context(), bank, l.Active), node.Content(t.Context(), bank, l.Active); here != there {
		t.Errorf("the content is %s and %s", here, there)
	}
	if l, err := w.deliver(officer(bank, "a"), "", names); err != nil || l.Waiting != nil {
		t.Errorf("the same file changes the list: %v, %v", l, err)
	}
}

func TestFormerIDsAreStored(t *testing.T) {
	const party = `{"id":"Q1","schema":"Person","properties":{"name":["Anna Berg"]}`
	w := founded(t)
	w.activated(bank, "plain", map[string][]byte{"a": []byte(party + "}")})
	w.activated(bank, "merged", map[string][]byte{"a": []byte(party + `,"referents":["ofac-7","Q1"]}` + "\n" + party + `,"referents":["NK-1","ofac-7"]}`)})
	node := w.service()
	plain, err := node.Entry(t.Context(), officer(bank, "a"), "plain", "Q1")
	require.NoError(t, err)
	merged, err := node.Entry(t.Context(), officer(bank, "a"), "merged", "Q1")
	require.NoError(t, err)
	assert.Equal(t, []string{"NK-1", "ofac-7"}, merged.FormerIDs, "former IDs on another node")
	assert.Equal(t, plain.Sum, merged.Sum, "the hash that judgements refer to")
}

// withoutMapping returns a version of a published list as releases up to 0.5.0 stored it.
func withoutMapping(v *command.ListVersion) *command.ListVersion {
	earlier := proto.CloneOf(v)
	earlier.Files = earlier.Files[:len(earlier.Files)-1]
	return earlier
}

// A stored version keeps its entries, or the judgements on them would stop applying.
func TestExtrasAreReadOnlyFromNewVersions(t *testing.T) {
	files := map[string][]byte{"a": []byte(`{"id":"1","schema":"Company","properties":{"name":["Utopia"],"abbreviation":["ZORVEX"],"brand":["Q"]}}`)}
	w := founded(t)
	l, node := w.activated(bank, "", files), w.service()
	found, err := node.Search(t.Context(), bank, "", match.Query{Names: []string{"Zorvex"}, Kind: list.Organisation})
	require.NoError(t, err)
	assert.Equal(t, 1, found.Alerts(), "alerts on another node")
	assert.Equal(t, []string{`the import ignored the field "brand" (1)`}, node.Warnings(t.Context(), bank, l.Active), "warnings on another node")

	stored, err := node.ReadVersion(t.Context(), bank, withoutMapping(l.Active))
	require.NoError(t, err)
	assert.Len(t, stored.Entries[0].Names, 1, "names in a version of an earlier release")
}

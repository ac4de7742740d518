package screening_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
)

// besideEarlierNodes returns a cluster that nodes of release 0.7.0 may still be part of.
func besideEarlierNodes(t *testing.T) *world {
	w := &world{Cluster: kyctest.NewAt(t, 8), t: t}
	w.lists = w.service()
	return w
}

func TestFinalisingRescreensWithTheNewMatcher(t *testing.T) {
	w := besideEarlierNodes(t)
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte("id,type,name\n1,person,\"SPECIMEN, Model Abdul\"\n2,person,\"ABDU, Testname\"\n")})
	require.NoError(t, w.lists.Rescreen(t.Context()))
	for i, name := range []string{"Model Abdul Specimen", "Testname Abdu", "Maria Mustermann", "Erika Mustermann", "Max Mustermann"} {
		w.customer(string(rune('a'+i)), called(name))
	}
	cleared := w.search(w.lists, bank, "sub_b", *called("Testname Abdu")).Hits[0]
	require.NoError(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_b", &cleared, screening.Other, nil))
	w.rescreenFully(screening.NotNeeded, allApproved)

	w.Finalise()
	due := w.rescreenFully(screening.Due, allApproved)
	assert.EqualValues(t, 1, due.Preview.Cases, "cases in the preview")
	w.Advance(state.RescreeningGrace)
	w.rescreenFully(screening.Finished, "review approved approved approved approved")
}

func TestPenaltyIsReadAnewAfterFinalising(t *testing.T) {
	fined := party("fined", "Person", "reg.action", adverse, adverse, `"authority":["Office of Foreign Assets Control"],"status":["Settled"]`)
	w := besideEarlierNodes(t)
	w.activated(bank, "all", map[string][]byte{"entities.ftm.json": []byte(fined.text)})
	w.person("a")
	before := w.search(w.lists, bank, "sub_a", *called("Specimen Fined")).Hits[0]
	assert.Equal(t, sanctions, before.Category, "category beside earlier nodes")
	require.NoError(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_a", &before, screening.Other, nil))

	w.Finalise()
	require.NoError(t, w.lists.Preload(t.Context()))
	for _, node := range []*screening.Service{w.lists, w.service()} {
		after := w.search(node, bank, "sub_a", *called("Specimen Fined")).Hits[0]
		assert.Equal(t, adverse, after.Category, "category")
		assert.Equal(t, []string{"reg.action"}, after.Programs, "programmes")
		assert.Equal(t, screening.Other, after.Judged, "judgement")
	}
}

func TestImportNamesTheEntriesThatCannotBeFound(t *testing.T) {
	const text = `{"id":"found","schema":"Person","properties":{"name":["ABDU, Testname"],"weakAlias":["***"]}}
{"id":"lost","schema":"Person","properties":{"name":["Otto Specimen"],"alias":["ъь ьъ"]}}
`
	for name, content := range map[string]string{"entities.ftm.json": text, "own.csv": "id,type,name\nfound,person,Otto Specimen\nlost,person,ъь ьъ\n"} {
		w := founded(t)
		l := w.activated(bank, "all", map[string][]byte{name: []byte(content)})
		want := []string{"these entries raise no alert under one of their own names, so check how it is written: lost"}
		assert.Equal(t, want, w.service().Warnings(t.Context(), bank, l.Active), "warnings about %s on another node", name)
	}
}

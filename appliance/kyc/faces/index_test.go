package faces_test

import (
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const indexedFaces = 30

// newIndexed returns a tenant with customers that has just enabled the HNSW index.
func newIndexed(t *testing.T) *migration {
	m := newMigration(t, 1)
	for range indexedFaces {
		m.enrolNew(state.FaceListSubjects, true, testPacks()[0])
	}
	m.setIndex(true)
	return m
}

func (m *migration) setIndex(enabled bool) {
	m.add(command.Type_SET_FACE_INDEX, home, "gallery.rebuild", &command.SetFaceIndex{Enabled: enabled})
	m.flush()
}

func (m *migration) keepIndexes() *faces.Stats {
	m.t.Helper()
	require.NoError(m.t, m.k.KeepIndexes(m.t.Context()))
	s, err := m.k.Stats(home)
	require.NoError(m.t, err)
	return s
}

// investigate asks for a person by the index, and returns the engine that answered.
func (m *migration) investigate(person uint64) (engine string, found bool) {
	m.t.Helper()
	packs, _ := m.packs()
	r, err := m.k.Search(m.t.Context(), home, templateBy(packs[0], person), faces.Query{K: 1, Engine: gallery.Graph})
	require.NoError(m.t, err)
	return r.Subjects.Engine, len(r.Subjects.Candidates) > 0 && r.Subjects.Candidates[0].ID == session(person)
}

func TestIndexReturns(t *testing.T) {
	for name, lose := range map[string]func(*migration){
		"restart": (*migration).restart,
		"seal": func(m *migration) {
			m.k.Drop()
			m.k.load(m.t)
		},
		"rebuild": func(m *migration) { require.NoError(m.t, m.k.RebuildNow(m.t.Context(), home, nil)) },
		"promotion": func(m *migration) {
			require.Empty(m.t, m.importPack(testPacks()[1]), "refusal of the import")
			require.Empty(m.t, m.step(state.StepShadow), "refusal of the shadow")
			for m.recompute(indexedFaces) {
			}
			require.Empty(m.t, m.step(state.StepCanary), "refusal of the canary")
			require.Empty(m.t, m.step(state.StepPromote), "refusal of the promotion")
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newIndexed(t)
			m.keepIndexes()
			lose(m)
			for _, want := range []string{"exact", "graph"} {
				engine, found := m.investigate(5)
				assert.Equal(t, want, engine, "engine")
				assert.True(t, found, "found by the engine %s", engine)
				assert.Equal(t, indexedFaces, m.keepIndexes().Subjects.Graph, "faces in the index")
			}
		})
	}
}

func TestIndexFollowsTheState(t *testing.T) {
	m := newIndexed(t)
	m.keepIndexes()
	for range 2 {
		m.enrolNew(state.FaceListSubjects, true, testPacks()[0])
	}
	m.remove(5)
	for _, when := range []string{"before the update", "after the update"} {
		_, found := m.investigate(m.next)
		assert.True(t, found, "the new customer is found %s", when)
		_, found = m.investigate(5)
		assert.False(t, found, "the erased customer is found %s", when)
		assert.Equal(t, indexedFaces+1, m.keepIndexes().Subjects.Graph, "faces in the index")
	}
	files, err := os.ReadDir(m.dir)
	require.NoError(t, err)
	assert.Empty(t, files, "files")

	m.setIndex(false)
	s := m.keepIndexes()
	assert.Zero(t, s.Subjects.GraphSize, "memory of a disabled index")
	assert.Nil(t, s.IndexTask, "upkeep of a disabled index")
}

func TestDecisionsIgnoreTheIndex(t *testing.T) {
	m := newIndexed(t)
	selfie := templateBy(testPacks()[0], 5)
	before, err := m.k.Identify(t.Context(), home, "sub_x", selfie)
	require.NoError(t, err)
	require.Equal(t, indexedFaces, m.keepIndexes().Subjects.Graph, "faces in the index")

	after, err := m.k.Identify(t.Context(), home, "sub_x", selfie)
	require.NoError(t, err)
	assert.Equal(t, before.SearchResult, after.SearchResult, "result")
	updated, err := m.k.UpdateSearch(t.Context(), home, "sub_x", selfie, after)
	require.NoError(t, err)
	followUp, err := m.k.Search(t.Context(), home, selfie, faces.Query{K: 1})
	require.NoError(t, err)
	for name, r := range map[string]*faces.Result{"a decision": after, "its last search": updated, "a finding's follow-up": followUp} {
		assert.Equal(t, "exact", r.Subjects.Engine, "engine of %s", name)
	}
}

func TestPausedIndexBuildHoldsNothingUp(t *testing.T) {
	m := newIndexed(t)
	paused, resume := make(chan struct{}), make(chan struct{})
	m.k.IsBusy = sync.OnceValue(func() bool {
		close(paused)
		<-resume
		return true
	})
	ended := make(chan error, 1)
	go func() { ended <- m.k.KeepIndexes(t.Context()) }()
	<-paused
	m.remove(5)
	_, err := m.k.Identify(t.Context(), home, "sub_x", templateBy(testPacks()[0], 6))
	assert.NoError(t, err, "a decision's search")
	assert.NoError(t, m.k.Start(home, false), "a requested rebuild")
	close(resume)
	m.k.Drop()
	assert.NoError(t, <-ended, "the build, after the node was sealed")
}

package gallery_test

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/gallery"
)

func TestGraphUpdate(t *testing.T) {
	g, people := graphGallery(t, 1000, 64, 1)
	update := func() (firstProgress int) {
		buildGraph(t, g, gallery.GraphConfig{M: 16, Construction: 64, Update: true, Progress: func(done, _ int) {
			firstProgress = cmp.Or(firstProgress, done)
		}})
		_, outdated := g.GraphStatus()
		assert.False(t, outdated, "outdated after an update")
		assert.Equal(t, g.Len(), g.Stats().Graph, "nodes")
		_, at10 := graphRecall(t, g, people, 50)
		assert.Greater(t, at10, 0.99, "recall@10")
		return firstProgress
	}
	assert.Equal(t, 64, update(), "first step without an index")

	for i := range uint64(500) { // into a new segment
		enrolPerson(t, g, people, 1001+i)
	}
	_, outdated := g.GraphStatus()
	assert.True(t, outdated, "outdated after enrolments")
	assert.Equal(t, 1024, update(), "first step after enrolments")

	for i := range uint64(150) {
		require.NoError(t, g.Remove(1+10*i))
	}
	_, outdated = g.GraphStatus()
	assert.True(t, outdated, "outdated after removals")
	assert.Equal(t, 1500, update(), "first step after a tenth was removed")

	require.NoError(t, g.Remove(2))
	assert.Equal(t, 64, update(), "first step after more was removed")
}

func TestDropGraphSparesARunningBuild(t *testing.T) {
	g, people := graphGallery(t, 200, 64, 2)
	buildGraph(t, g, gallery.GraphConfig{Progress: func(int, int) { g.DropGraph() }})
	at1, _ := graphRecall(t, g, people, 20)
	assert.Equal(t, 1.0, at1, "recall@1")
	g.DropGraph()
	enrolPerson(t, g, people, 201)
	assert.Zero(t, g.Stats().GraphSize, "memory of the index")
}

package gallery

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/specimen"
)

// With one worker, the HNSW build is deterministic, and every link points to a row.
func TestGraphIsTheSame(t *testing.T) {
	const nodes = 1000
	people := specimen.NewTemplateGenerator(5, 100)
	g, err := New(Config{Model: "face", Dimension: 100, Workers: 1, Vector: func(n uint64) ([]float32, error) { return people.Template(n-1, 0), nil }})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	for i := range uint64(nodes) {
		if err := g.Enrol(i+1, Template{"face", people.Template(i, 0)}); err != nil {
			t.Fatal(err)
		}
	}
	var before []uint32
	for round := range 2 {
		if err := g.BuildGraph(context.Background(), GraphConfig{M: 6}); err != nil {
			t.Fatal(err)
		}
		gr := g.graph.Load()
		var links []uint32
		for i := range gr.baseLinks {
			links = append(links, gr.baseLinks[i].Load())
		}
		for i := range gr.upperLinks {
			links = append(links, gr.upperLinks[i].Load())
		}
		linked := 0
		for i, n := range links {
			if n > nodes {
				t.Fatalf("link %d leads to node %d of %d", i, n-1, nodes)
			}
			if n > 0 {
				linked++
			}
			if round > 0 && n != before[i] {
				t.Fatalf("link %d led to %d and leads to %d", i, before[i], n)
			}
		}
		if linked < 6*nodes {
			t.Fatalf("%d links for %d nodes", linked, nodes)
		}
		before = links
	}
	if n := g.graph.Load().refs.Load(); n != 1 {
		t.Errorf("%d hold the graph", n)
	}
}

func TestUpdateLeavesNoLinkOfARemovedTemplate(t *testing.T) {
	people := specimen.NewTemplateGenerator(5, 32)
	g, err := New(Config{Model: "face", Dimension: 32, Workers: 1, Vector: func(n uint64) ([]float32, error) { return people.Template(n, 0), nil }})
	require.NoError(t, err)
	defer g.Close()
	for n := uint64(1); n <= 100; n++ {
		require.NoError(t, g.Enrol(n, Template{"face", people.Template(n, 0)}))
	}
	require.NoError(t, g.BuildGraph(t.Context(), GraphConfig{M: 4}))
	for _, link := range []uint32{7, uint32(g.graph.Load().entry.Load())} { // here a link equals its template's number
		require.NoError(t, g.Remove(uint64(link)))
		require.NoError(t, g.BuildGraph(t.Context(), GraphConfig{M: 4, Update: true}))
		gr := g.graph.Load()
		assert.Zero(t, gr.links(link-1, 0)[0].Load(), "its first link")
		for _, links := range [][]atomic.Uint32{gr.baseLinks, gr.upperLinks} {
			for i := range links {
				require.NotEqual(t, link, links[i].Load(), "link %d", i)
			}
		}
	}
}

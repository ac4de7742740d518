package gallery_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/gallery"
)

// A search reads few vectors. It leaves out those that their source has lost before the gallery learns of it, and fails
// if the source does.
func TestVectorsConfirmTheResult(t *testing.T) {
	const rows, dimension = 5000, 320
	r := rand.New(rand.NewPCG(1, 1))
	draw := kinds(1, dimension)[1].make
	g := open(t, gallery.Config{Dimension: dimension, Workers: 1})
	var m naive
	for n := uint64(1); n <= rows; n++ {
		m.enrol(n, draw(r))
		enrol(t, g, n, m.vectors[n-1])
	}
	buildGraph(t, g, gallery.GraphConfig{M: 8, Construction: 40})
	probe, read := m.vectors[7], 0
	var failure error
	g.Vector = func(number uint64) ([]float32, error) {
		read++
		v, _ := g.vector(number)
		return v, failure
	}
	if found := search(t, g, probe, gallery.Query{K: 10, Min: 0.5}); len(found) != 1 || read != 1 {
		t.Errorf("%d vectors were read for %v", read, found)
	}
	all, q := m.all(probe), gallery.Query{K: 10, Min: -1}
	for _, c := range all[:30] {
		g.vectors.Delete(c.Number)
	}
	assert.Empty(t, differ(search(t, g, probe, q), answer(all[30:], q)), "differ")
	q.Engine = gallery.Graph
	found := search(t, g, probe, q)
	if len(found) != q.K || slices.ContainsFunc(found, func(c gallery.Candidate) bool { return slices.Contains(all[:30], c) }) {
		t.Errorf("the graph finds %v", found)
	}
	failure = errors.New("sealed")
	for _, q.Engine = range []gallery.Engine{gallery.Exact, gallery.Graph} {
		_, err := g.Search(t.Context(), template(probe), q)
		assert.ErrorIs(t, err, failure, "%s", q.Engine)
	}
}

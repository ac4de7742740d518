package accuracy

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/gallery"
)

// heldGallery is a gallery with its vectors, whose numbers count from 1.
type heldGallery struct {
	*gallery.Gallery
	vectors [][]float32
}

func (o *identification) newGallery() (_ *heldGallery, err error) {
	g := &heldGallery{}
	g.Gallery, err = gallery.New(gallery.Config{Model: o.match.EmbeddingID, Dimension: o.pictures.Dim, Workers: runtime.GOMAXPROCS(0),
		Vector: func(number uint64) ([]float32, error) { return g.vectors[number-1], nil }})
	return g, err
}

func (g *heldGallery) add(vector []float32) error {
	g.vectors = append(g.vectors, slices.Clone(vector))
	return g.Enrol(uint64(len(g.vectors)), gallery.Template{Model: g.Model, Vector: vector})
}

// enrol enrols the split's pictures, numbered from 1.
func (o *identification) enrol(g *heldGallery, s *split) error {
	for i, t := range o.templates(s.enrolled) {
		if err := g.add(t.Vector); err != nil {
			return fmt.Errorf("%s: %w", o.pictures.Names[s.enrolled[i]], err)
		}
	}
	return nil
}

// search searches for all probes of a split with both engines.
func (o *identification) search(ctx context.Context, s *split) (*searchResults, error) {
	g, err := o.newGallery()
	if err != nil {
		return nil, err
	}
	defer g.Close()
	if err := o.enrol(g, s); err != nil {
		return nil, err
	}
	if err := g.BuildGraph(ctx, gallery.GraphConfig{}); err != nil {
		return nil, err
	}
	r := &searchResults{split: s}
	found, walked, err := o.searchBoth(ctx, g, r.probes())
	if err != nil {
		return nil, err
	}
	r.exact, r.graph = attempts(found, r.mates()), attempts(walked, r.mates())
	for i := range found {
		r.found = append(r.found, found[i].Number)
		if found[i].Number == walked[i].Number {
			r.same++
		}
	}
	return r, nil
}

// searchBoth returns both engines' top candidates. The number is 0 if the HNSW index found nobody.
func (o *identification) searchBoth(ctx context.Context, g *heldGallery, pictures []int) (exact, graph []gallery.Candidate, err error) {
	if exact, err = firsts(ctx, g, o.templates(pictures), gallery.Exact, nil); err == nil {
		graph, err = firsts(ctx, g, o.templates(pictures), gallery.Graph, nil)
	}
	return exact, graph, err
}

func firsts(ctx context.Context, g *heldGallery, probes []gallery.Template, engine gallery.Engine, p *figure.Progress) ([]gallery.Candidate, error) {
	q := gallery.Query{K: 1, Min: -1, Engine: engine} // the most similar, with no threshold
	all := make([]gallery.Candidate, 0, len(probes))
	for part := range slices.Chunk(probes, 64) {
		found, err := g.SearchBatch(ctx, part, q)
		if err != nil {
			return nil, err
		}
		for _, f := range found {
			all = append(all, append(f, gallery.Candidate{Similarity: -1})[0])
			if p != nil {
				p.Step()
			}
		}
	}
	return all, nil
}

// attempts converts candidates to attempts. The i-th mated search should find number i+1.
func attempts(found []gallery.Candidate, mated int) []attempt {
	all := make([]attempt, len(found))
	for i, c := range found {
		all[i] = attempt{c.Similarity, i < mated && c.Number == uint64(i+1)}
	}
	return all
}

// searchSynthetic searches for every split's probes among growing numbers of synthetic faces. The exact
// engine misses nothing, so the best match in a mixed gallery is the better of the best real and the best
// synthetic match. The synthetic faces are therefore searched once for all splits.
func (o *identification) searchSynthetic(ctx context.Context, sizes []int, done func(invented int, tops []float64)) error {
	g, err := o.newGallery()
	if err != nil {
		return err
	}
	defer g.Close()
	var pictures []int
	for _, s := range o.splits {
		pictures = append(pictures, s.probes()...)
	}
	slices.Sort(pictures)
	pictures = slices.Compact(pictures)
	probes := o.templates(pictures)
	tops := make([]float64, len(o.pictures.Names))
	for _, n := range sizes {
		if err := o.enrolSynthetic(ctx, g, n, 0); err != nil {
			return err
		}
		p := figure.NewProgress(o.Progress, fmt.Sprintf("searched %s invented faces", figure.Size(n)), len(probes))
		found, err := firsts(ctx, g, probes, gallery.Exact, p)
		p.End()
		if err != nil {
			return err
		}
		for i, c := range found {
			tops[pictures[i]] = c.Similarity
		}
		done(n, tops)
	}
	return nil
}

// enrolSynthetic enrols synthetic faces until there are n. Their numbers begin after base.
func (o *identification) enrolSynthetic(ctx context.Context, g *heldGallery, n, base int) error {
	p, there := figure.NewProgress(o.Progress, "invented faces", n), g.Len()-base
	for range there {
		p.Step()
	}
	rows := newRows(4096, o.pictures.Dim)
	for at := there; at < n; at += len(rows) {
		if err := ctx.Err(); err != nil {
			return err
		}
		rows = rows[:min(len(rows), n-at)]
		o.generator.generate(at, rows)
		for _, v := range rows {
			if err := g.add(v); err != nil {
				return err
			}
			p.Step()
		}
	}
	p.End()
	return nil
}

// hnswResults compares the HNSW index's results with the exact engine's, with synthetic faces added.
type hnswResults struct {
	recall, recallMated float64
	exact, graph        []attempt
	enrolled, mates     int
}

// compareEngines searches for the first split's probes with both engines, in a gallery that also holds
// synthetic faces.
func (o *identification) compareEngines(ctx context.Context, invented int) (*hnswResults, error) {
	g, err := o.newGallery()
	if err != nil {
		return nil, err
	}
	defer g.Close()
	s := o.splits[0]
	if err := o.enrol(g, s.split); err != nil {
		return nil, err
	}
	if err := o.enrolSynthetic(ctx, g, invented, len(s.enrolled)); err != nil {
		return nil, err
	}
	fmt.Fprintf(o.Progress, "building an HNSW index of %d\n", g.Len())
	if err := g.BuildGraph(ctx, gallery.GraphConfig{}); err != nil {
		return nil, err
	}
	found, graph, err := o.searchBoth(ctx, g, s.probes())
	if err != nil {
		return nil, err
	}
	w := &hnswResults{exact: attempts(found, s.mates()), graph: attempts(graph, s.mates()), enrolled: g.Len(), mates: s.mates()}
	for i := range found {
		if found[i].Number == graph[i].Number {
			w.recall += 1 / float64(len(found))
			if i < s.mates() {
				w.recallMated += 1 / float64(s.mates())
			}
		}
	}
	return w, nil
}

// faceGenerator generates synthetic faces that are distributed like real ones. Each is drawn from a normal
// distribution with the mean and covariance of one real face's nearest neighbours, and is
// scaled to unit length. A single distribution over all faces would give similarities with too thin a tail,
// because real people are more alike within a group.
type faceGenerator struct {
	seed  uint64
	faces [][]float32
	near  [][]int32   // each face's nearest neighbours, including itself
	mean  [][]float32 // their mean
}

// newFaceGenerator returns a generator that uses sight neighbours of each face.
func newFaceGenerator(seed uint64, faces [][]float32, sight int) *faceGenerator {
	c := &faceGenerator{seed: seed, faces: faces, near: make([][]int32, len(faces)), mean: make([][]float32, len(faces))}
	parallelFor(len(faces), func(i int) { c.findNeighbours(i, min(sight, len(faces))) })
	return c
}

// findNeighbours finds the faces most similar to face i.
func (c *faceGenerator) findNeighbours(i, sight int) {
	all := make([]int32, len(c.faces))
	like := make([]float32, len(c.faces))
	for j := range all {
		all[j], like[j] = int32(j), dot4(c.faces[i], c.faces[j], c.faces[j], c.faces[j], c.faces[j])[0]
	}
	slices.SortFunc(all, func(a, b int32) int { return cmp.Or(cmp.Compare(like[b], like[a]), cmp.Compare(a, b)) })
	c.near[i] = slices.Clone(all[:sight])
	c.mean[i] = make([]float32, len(c.faces[i]))
	for _, j := range c.near[i] {
		for k, x := range c.faces[j] {
			c.mean[i][k] += x / float32(sight)
		}
	}
}

// face writes face number n, which is deterministic.
func (c *faceGenerator) face(n uint64, v []float32) {
	r := rand.New(rand.NewPCG(c.seed, n))
	at := r.IntN(len(c.faces))
	near := c.near[at]
	// mean + Σ g·(face − mean)/√(n−1), with normal g, has their covariance.
	scale, rest := 1/math.Sqrt(float64(max(1, len(near)-1))), 1.0
	for k := range v {
		v[k] = 0
	}
	for four := range slices.Chunk(near, 4) {
		var w [4]float32
		f := [4][]float32{c.mean[at], c.mean[at], c.mean[at], c.mean[at]}
		for j, from := range four {
			g := r.NormFloat64() * scale
			w[j], f[j] = float32(g), c.faces[from]
			rest -= g
		}
		add4(v, w, f)
	}
	add4(v, [4]float32{float32(rest)}, [4][]float32{c.mean[at], c.mean[at], c.mean[at], c.mean[at]})
	var squares float64
	for _, x := range v {
		squares += float64(x) * float64(x)
	}
	times := float32(1 / math.Sqrt(squares))
	for k := range v {
		v[k] *= times
	}
}

// add4 adds four multiples in one pass over v.
func add4(v []float32, w [4]float32, f [4][]float32) {
	a, b, c, d := f[0][:len(v)], f[1][:len(v)], f[2][:len(v)], f[3][:len(v)]
	for k := range v {
		v[k] += w[0]*a[k] + w[1]*b[k] + (w[2]*c[k] + w[3]*d[k])
	}
}

// generate writes the faces first, first+1 … into rows.
func (c *faceGenerator) generate(first int, rows [][]float32) {
	parallelFor(len(rows), func(i int) { c.face(uint64(first+i), rows[i]) })
}

// parallelFor runs do for 0 … n-1 on all cores.
func parallelFor(n int, do func(i int)) {
	var group sync.WaitGroup
	cores := runtime.GOMAXPROCS(0)
	for core := range cores {
		group.Go(func() {
			for i := core; i < n; i += cores {
				do(i)
			}
		})
	}
	group.Wait()
}

// newRows allocates n vectors in one block of memory.
func newRows(n, dimension int) [][]float32 {
	all, rows := make([]float32, n*dimension), make([][]float32, n)
	for i := range rows {
		rows[i] = all[i*dimension : (i+1)*dimension : (i+1)*dimension]
	}
	return rows
}

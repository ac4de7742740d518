package subsystem

import (
	"cmp"
	"context"
	"fmt"
	"math/rand"
	"slices"

	"github.com/coder/hnsw"
	"github.com/viterin/vek/vek32"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/gallery"
	"gatehouse/engine/specimen"
)

const (
	indexRows   = 100_000
	indexProbes = 500
	// Of six settings with 16 to 128 links, this gave coder/hnsw about the best recall for its time on 8,000 rows.
	// With 128 links it searched no better, and took 3.5 times as long to build.
	coderM  = 64
	coderMl = 0.03
)

// indexRun compares approximate searches with the exact one. Each probe is another picture of an enrolled person.
type indexRun struct {
	*figure.Report
	base, probes [][]float32
	truth        [][]int32
	table        figure.Table
}

// Index measures the recall and CPU time of the HNSW index, beside the exact search and github.com/coder/hnsw.
func Index(ctx context.Context, r *figure.Report, o rig.Options) error {
	rows := cmp.Or(o.Rows, indexRows)
	if rows < leastRows || rows > gallery.MaxRows {
		return fmt.Errorf("%w: --rows %d; %d to %d are possible", figure.ErrUsage, rows, leastRows, gallery.MaxRows)
	}
	s := &indexRun{Report: r}
	people := specimen.NewTemplateGenerator(faceSeed, rig.Dimension)
	for i := range rows {
		s.base = append(s.base, people.Template(uint64(i), 0))
	}
	for i := range indexProbes {
		s.probes = append(s.probes, people.Template(uint64(i*rows/indexProbes), 1))
	}
	s.table = figure.Table{
		Title: fmt.Sprintf("Search of %s rows of %d dimensions for the nearest %d", figure.Size(rows), rig.Dimension, neighbours),
		Head:  []string{"engine", "candidates", "recall@1", "recall@10", "CPU ms a probe", "build, CPU s"},
	}
	if err := s.measureOurs(ctx); err != nil {
		return err
	}
	if err := s.measureCoder(ctx); err != nil {
		return err
	}
	s.Table(s.table)
	return nil
}

// indexEngine is one engine of the table, ready to search.
type indexEngine struct {
	name, figure string
	buildMS      float64
	search       func(probe []float32, candidates int) ([]int32, error)
}

// measure adds a row for each number of candidates. The first engine's results are the truth.
func (s *indexRun) measure(e indexEngine, efforts ...int) error {
	record := func(name, unit string, digits int, value float64) string {
		name = "index_" + e.figure + "_" + name
		s.Declare(figure.Info(name, unit, digits))
		s.Measure(name, value)
		return fmt.Sprintf("%.*f", digits, value)
	}
	build := record("build_s", "s", 1, e.buildMS/1000)
	for _, effort := range efforts {
		found := make([][]int32, len(s.probes))
		ms, err := rig.Cost(func() (err error) {
			for i := 0; i < len(found) && err == nil; i++ {
				found[i], err = e.search(s.probes[i], effort)
			}
			return err
		})
		if err != nil {
			return err
		}
		if s.truth == nil {
			s.truth = found
		}
		at1, at10 := recall(found, s.truth)
		n := fmt.Sprint(effort)
		s.table.Add(e.name, n, record("recall1_"+n, "ratio", 3, at1), record("recall10_"+n, "ratio", 3, at10),
			record("ms_"+n, "ms", 2, ms/indexProbes), build)
	}
	return nil
}

func (s *indexRun) measureOurs(ctx context.Context) error {
	vector := func(number uint64) ([]float32, error) { return s.base[number-1], nil }
	g, err := gallery.New(gallery.Config{Model: faceName, Dimension: rig.Dimension, Workers: 1, Vector: vector})
	if err != nil {
		return err
	}
	defer g.Close()
	searchWith := func(engine gallery.Engine) func([]float32, int) ([]int32, error) {
		return func(probe []float32, effort int) ([]int32, error) {
			q := gallery.Query{K: neighbours, Min: -1, Engine: engine, Effort: effort}
			found, err := g.Search(ctx, gallery.Template{Model: faceName, Vector: probe}, q)
			return rowsOf(found), err
		}
	}
	ms, err := s.addRows(ctx, "enrolled", func(i int) error { return g.Enrol(uint64(i+1), gallery.Template{Model: faceName, Vector: s.base[i]}) })
	if err != nil {
		return err
	}
	if err := s.measure(indexEngine{"exact search", "exact", ms, searchWith(gallery.Exact)}, len(s.base)); err != nil {
		return err
	}
	fmt.Fprintln(s.Progress, "building the HNSW index")
	if ms, err = rig.Cost(func() error { return g.BuildGraph(ctx, gallery.GraphConfig{}) }); err != nil {
		return err
	}
	return s.measure(indexEngine{"HNSW index", "graph", ms, searchWith(gallery.Graph)}, 25, 50, 100, gallery.DefaultEffort, 400)
}

// measureCoder asks coder/hnsw for all candidates, and keeps the nearest. EfSearch alone does not widen its search,
// which ends at the first step without a gain once it has as many results as were asked for.
func (s *indexRun) measureCoder(ctx context.Context) error {
	distance := func(a, b []float32) float32 { return 1 - vek32.Dot(a, b) } // its own cosine also computes both norms
	g := &hnsw.Graph[int32]{M: coderM, Ml: coderMl, EfSearch: gallery.DefaultConstruction, Distance: distance, Rng: rand.New(rand.NewSource(faceSeed))}
	ms, err := s.addRows(ctx, "coder/hnsw", func(i int) error {
		g.Add(hnsw.MakeNode(int32(i), s.base[i]))
		return nil
	})
	if err != nil {
		return err
	}
	search := func(probe []float32, candidates int) ([]int32, error) {
		g.EfSearch = candidates
		var best []gallery.Candidate
		for _, n := range g.Search(probe, candidates) {
			c := gallery.Candidate{Number: uint64(n.Key + 1), Similarity: float64(vek32.Dot(probe, n.Value))}
			at, _ := slices.BinarySearchFunc(best, c, func(a, b gallery.Candidate) int { return cmp.Compare(b.Similarity, a.Similarity) })
			best = slices.Insert(best, at, c)[:min(len(best)+1, neighbours)]
		}
		return rowsOf(best), ctx.Err()
	}
	return s.measure(indexEngine{"coder/hnsw", "coder", ms, search}, 200, 2000, 10_000, 50_000)
}

// addRows calls add for each row in order, and returns the CPU time in milliseconds.
func (s *indexRun) addRows(ctx context.Context, what string, add func(i int) error) (float64, error) {
	return rig.Cost(func() error {
		return figure.Each(ctx, s.Progress, what, len(s.base), 1, func(_ context.Context, i int) error { return add(i) })
	})
}

package gallery

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine/gallery"
)

// contest is one way in which ours is compared with an engine.
type contest struct {
	name   string // the figure's name
	batch  int    // probes per call to ours
	theirs []queryMode
	goal   float64 // required speed-up
}

// exactEngine is another exact search engine, with its contests.
type exactEngine struct {
	engine, name string
	contests     []contest
}

// FAISS 1.15 uses matrix products if probes × dimensions in a call reach a threshold
// (distance_compute_blas_threshold, formerly a number of probes). These are its default and its minimum.
const (
	blasDefault = 128_000
	blasAlways  = 1
	batchOf     = 16
)

// exactEngines returns the engines to compare with. If one can be queried in two ways, the faster is used:
// FAISS's threads share probes, not rows, so on two cores it also gets two probes per call.
func exactEngines(cores int) []exactEngine {
	alone := []queryMode{{batch: 1, blas: blasDefault}}
	overFlat, overSQ8 := 4.0, 2.5
	if cores > 1 {
		alone = append(alone, queryMode{batch: cores, blas: blasDefault})
		overFlat, overSQ8 = 5, 3
	}
	return []exactEngine{
		{"faiss_flat", "FAISS IndexFlatIP", []contest{
			{"faiss_flat", 1, alone, overFlat},
			{"faiss_flat16", batchOf, []queryMode{{batch: batchOf, blas: blasDefault}, {batch: batchOf, blas: blasAlways}}, 1.5}}},
		{"faiss_sq8", "FAISS QT_8bit", []contest{{"faiss_sq8", 1, alone, overSQ8}}},
	}
}

func exactName(what string, rows, dimension, cores int) string {
	return "gallery_" + what + "_" + setName(rows, dimension) + coresName(cores)
}

// exactRun measures exact search of one set on a number of cores.
type exactRun struct {
	*comparison
	*faceSet
	ours  *ours
	cores int
	table *figure.Table
}

func (s *comparison) exact(ctx context.Context, rows, dimension int) error {
	f, err := s.faces(ctx, rows, dimension)
	if err != nil {
		return err
	}
	t := &figure.Table{Title: fmt.Sprintf("Exact search of %s rows of %d dimensions for the nearest %d", figure.Size(rows), dimension, neighbours),
		TerminalOnly: rows < 1_000_000,
		Head: []string{"engine", "cores", "probes in a call", "ms a probe", "probes/s", "ours is faster by", "by CPU",
			"recall@1", "recall@10", "bytes a vector", "build, s"},
		Note: fmt.Sprintf("Medians of %d alternating rounds, each engine pinned to the same cores. For a single probe Gatehouse splits the rows\n"+
			"across the cores; FAISS splits the probes, so on two cores it is also given two per call, and the faster result is used.\n"+
			"For %d probes, the faster of its two modes (with and without matrix products) is used. Recall is against numpy's float64 products. Bytes\n"+
			"are the growth of the process; ours include the float32 vectors, QT_8bit has none.\n"+
			"FAISS trains the ranges of QT_8bit on the first 50,000 rows.", s.rounds(), batchOf)}
	if s.kernel == avx2 {
		t.Note += " Both engines are held to AVX2."
	}
	for cores := 1; cores <= mostCores; cores++ {
		e := &exactRun{comparison: s, faceSet: f, cores: cores, table: t}
		e.Declare(e.figures()...)
		if cores > runtime.NumCPU() {
			s.Skip("one-core")
			continue
		}
		fmt.Fprintf(s.Progress, "measuring: exact, %s rows, %d dimensions, %d core(s)\n", figure.Size(rows), dimension, cores)
		if err := machine.Confine(cores, func() error { return e.run(ctx) }); err != nil {
			return err
		}
	}
	s.Table(*t)
	return nil
}

func (e *exactRun) name(what string) string { return exactName(what, e.rows, e.dimension, e.cores) }

func (e *exactRun) figures() []figure.Figure {
	all := []figure.Figure{figure.Info(e.name("ms_p50"), "ms", 2), figure.Info(e.name("ms_p99"), "ms", 2),
		figure.Info(e.name("qps"), "per_s", 0), figure.Info(e.name("qps16"), "per_s", 0), figure.Info(e.name("build_s"), "s", 2)}
	for _, other := range exactEngines(e.cores) {
		for _, c := range other.contests {
			all = append(all, figure.Goal(e.name("over_"+c.name), "ratio", 2, ">=", c.goal))
			if e.cores == 1 { // threads that wait for each other use CPU time too
				all = append(all, figure.Info(e.name("over_"+c.name)+"_by_cpu", "ratio", 2))
			}
		}
	}
	if e.rows >= 1_000_000 { // a smaller set may fit in the cache
		all = append(all, figure.Goal(e.name("bandwidth"), "ratio", 2, ">=", 0.8))
	} else {
		all = append(all, figure.Info(e.name("bandwidth"), "ratio", 2))
	}
	set := setName(e.rows, e.dimension)
	switch {
	case e.last() && e.rows >= 1_000_000 && e.dimension == perception.Dimension: // a million are ready in under 5 s (gallery.md)
		all = append(all, figure.Goal("gallery_load_s_"+set, "s", 2, "<", 5))
	case e.last():
		all = append(all, figure.Info("gallery_load_s_"+set, "s", 2))
	}
	if e.cores > 1 { // the rest does not depend on the cores
		return all
	}
	most := float64(115*(e.dimension+4*e.dimension)) / 100 // int8 and float32, plus 15 %
	return append(all, figure.Goal("gallery_recall1_"+set, "ratio", 4, ">=", 1), figure.Goal("gallery_recall10_"+set, "ratio", 4, ">=", 1),
		figure.Goal("gallery_vector_bytes_"+set, "B", 0, "<=", most), figure.Goal("gallery_vector_rss_"+set, "B", 0, "<=", most))
}

// last reports whether this is the run with the most cores.
func (e *exactRun) last() bool { return e.cores == min(mostCores, runtime.NumCPU()) }

func (e *exactRun) run(ctx context.Context) (err error) {
	if e.ours, err = e.enrol(ctx, e.faceSet, e.cores); err != nil {
		return err
	}
	defer func() { e.ours.Close() }()
	at1, at10 := "–", "–"
	var c *child
	if e.python != "" {
		if c, err = e.startChild(ctx, e.cores); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.close()) }()
		if e.truth == nil {
			if err := e.loadTruth(c, e.faceSet); err != nil {
				return err
			}
		}
		a, err := e.ours.search(ctx, e.faceSet, 0, len(e.truth), batchOf)
		if err != nil {
			return err
		}
		one, ten := recall(a.IDs, e.truth)
		at1, at10 = fmt.Sprintf("%.4f", one), fmt.Sprintf("%.4f", ten)
		if e.cores == 1 {
			e.Measure("gallery_recall1_"+setName(e.rows, e.dimension), one)
			e.Measure("gallery_recall10_"+setName(e.rows, e.dimension), ten)
		}
	}
	if err := e.measureOurs(ctx, at1, at10); err != nil {
		return err
	}
	for _, other := range exactEngines(e.cores) {
		if c == nil {
			break
		}
		if err := e.compareWith(ctx, c, other); errors.Is(err, errPeer) && ctx.Err() == nil {
			fmt.Fprintf(e.Progress, "%s is skipped: %v\n", other.name, err)
			for _, k := range other.contests {
				e.SkipFigure(e.name("over_"+k.name), "failed")
				if e.cores == 1 {
					e.SkipFigure(e.name("over_"+k.name)+"_by_cpu", "failed")
				}
			}
		} else if err != nil {
			return err
		}
	}
	if e.last() {
		if err := e.reload(ctx); err != nil {
			return err
		}
	}
	e.Skip(noPeer)
	return nil
}

// singles returns the number of single-probe calls per round, chosen so that every size takes about as long.
func (e *exactRun) singles() int { return min(100, max(16, 10_000_000/e.rows)) }

// firstProbe returns the first probe of a round.
func (e *exactRun) firstProbe(round, count int) int {
	return round * count % (probeCount - count + 1) / batchOf * batchOf
}

// measureOurs measures our search, alternating with a plain read of as many bytes.
func (e *exactRun) measureOurs(ctx context.Context, at1, at10 string) error {
	size := sketchBytes(e.rows, e.dimension)
	memory, err := newPlain(size)
	if err != nil {
		return err
	}
	defer memory.free()
	var all, ones, many, shares []float64
	for round := range e.rounds() {
		var reads []float64
		for range 5 {
			t, _ := memory.read(e.cores)
			reads = append(reads, t)
		}
		n := e.singles()
		a, err := e.ours.search(ctx, e.faceSet, e.firstProbe(round, n), n, 1)
		if err != nil {
			return err
		}
		b, err := e.ours.search(ctx, e.faceSet, e.firstProbe(round, 2*batchOf), 2*batchOf, batchOf)
		if err != nil {
			return err
		}
		all = append(all, a.Seconds...)
		ones, many = append(ones, a.total()/float64(n)), append(many, b.total()/(2*batchOf))
		shares = append(shares, figure.Median(reads)/figure.Median(a.Seconds))
	}
	e.Measure(e.name("ms_p50"), 1000*figure.Percentile(all, 50))
	e.Measure(e.name("ms_p99"), 1000*figure.Percentile(all, 99))
	e.Measure(e.name("qps"), 1/figure.Median(ones))
	e.Measure(e.name("qps16"), 1/figure.Median(many))
	e.Measure(e.name("build_s"), e.ours.buildS)
	e.Measure(e.name("bandwidth"), figure.Median(shares))
	set := setName(e.rows, e.dimension)
	if e.cores == 1 {
		e.Measure("gallery_vector_bytes_"+set, e.ours.vectorBytes)
		e.Measure("gallery_vector_rss_"+set, e.ours.vectorRSS)
	}
	e.add("gatehouse", 1, figure.Median(ones), "", "", at1, at10, e.ours.vectorRSS, e.ours.buildS)
	e.add("gatehouse", batchOf, figure.Median(many), "", "", at1, at10, e.ours.vectorRSS, e.ours.buildS)
	fmt.Fprintf(e.Out, "%s, %d core(s): a scan reads %.1f GB/s of its %.0f MB, %.2f of a plain reading.\n", set, e.cores,
		float64(size)/figure.Percentile(all, 50)/1e9, float64(size)/1e6, figure.Median(shares))
	return nil
}

func (e *exactRun) add(name string, batch int, seconds float64, ratio, byCPU, at1, at10 string, bytes, build float64) {
	e.table.Add(name, fmt.Sprint(e.cores), fmt.Sprint(batch), fmt.Sprintf("%.3f", 1000*seconds), fmt.Sprintf("%.0f", 1/seconds),
		ratio, byCPU, at1, at10, fmt.Sprintf("%.0f", bytes), fmt.Sprintf("%.1f", build))
}

// probeFactor is how many times more probes ours gets per round, so that both take about as long. Otherwise a
// short turn could escape interference from other programs that a long one suffers.
const probeFactor = 8

// compareWith compares ours with another engine, in alternation.
func (e *exactRun) compareWith(ctx context.Context, c *child, other exactEngine) error {
	o, err := c.open(other.engine, e.faceSet, graphM, "")
	if err != nil {
		return err
	}
	at1, at10 := "–", "–"
	if e.cores == mostCores && e.dimension == perception.Dimension { // recall is the same on fewer cores, but slower to measure
		n := min(len(e.truth), 40_000_000/e.rows)
		a, err := c.search(e.faceSet, 0, n, queryMode{batch: n, blas: blasDefault}, true)
		if err != nil {
			return err
		}
		one, ten := recall(a.IDs, e.truth)
		at1, at10 = fmt.Sprintf("%.4f", one), fmt.Sprintf("%.4f", ten)
	}
	for _, k := range other.contests {
		count := max(4, min(20, 2_000_000/e.rows)) // their probes per round; they are slower than ours
		if k.batch > 1 {
			count = k.batch
		}
		var times, ratios, byCPU []float64
		best := map[queryMode][]float64{}
		for round := range e.rounds() + 1 { // the first is a warm-up
			first := e.firstProbe(round, probeFactor*count)
			their, theirCPU := 0.0, 0.0
			for _, m := range k.theirs {
				a, err := c.search(e.faceSet, first, count, m, false)
				if err != nil {
					return err
				}
				if t := a.total() / float64(count); their == 0 || t < their {
					their, theirCPU = t, a.CPU/float64(count)
				}
				if round > 0 {
					best[m] = append(best[m], a.total()/float64(count))
				}
			}
			time.Sleep(5 * time.Millisecond) // until their threads have gone to sleep
			n := probeFactor * count
			a, err := e.ours.search(ctx, e.faceSet, first, n, k.batch)
			if err != nil {
				return err
			}
			if round > 0 {
				times, ratios, byCPU = append(times, their), append(ratios, their/(a.total()/float64(n))), append(byCPU, theirCPU/(a.CPU/float64(n)))
			}
		}
		e.Measure(e.name("over_"+k.name), figure.Median(ratios))
		cpu := "–"
		if e.cores == 1 {
			cpu = fmt.Sprintf("%.2f", figure.Median(byCPU))
			e.Measure(e.name("over_"+k.name)+"_by_cpu", figure.Median(byCPU))
		}
		e.add(other.name, k.fastest(best), figure.Median(times), fmt.Sprintf("%.2f", figure.Median(ratios)), cpu, at1, at10, o.VectorBytes, o.BuildS)
	}
	return nil
}

// fastest returns the batch size of the query mode with the lowest median time.
func (k *contest) fastest(times map[queryMode][]float64) int {
	best := k.theirs[0]
	for _, m := range k.theirs[1:] {
		if figure.Median(times[m]) < figure.Median(times[best]) {
			best = m
		}
	}
	return best.batch
}

// reload measures how long a gallery takes to load from a snapshot in the page cache.
func (e *exactRun) reload(ctx context.Context) (err error) {
	f, err := os.CreateTemp(e.faceSet.dir, "snapshot-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	w := bufio.NewWriterSize(f, 1<<20)
	if err := e.ours.WriteSnapshot(ctx, w, uint64(e.rows)); err != nil {
		return err
	}
	if err := w.Flush(); err != nil {
		return err
	}
	st, err := f.Stat()
	if err != nil {
		return err
	}
	e.ours.Close() // two would need twice the memory
	begin := time.Now()
	g, _, err := gallery.ReadSnapshot(ctx, gallery.Config{Model: faceName, Dimension: e.dimension, Workers: e.cores}, f, st.Size(), nil)
	if err != nil {
		return err
	}
	defer g.Close()
	took := time.Since(begin).Seconds()
	if g.Len() != e.rows {
		return fmt.Errorf("the snapshot gave %d templates of %d", g.Len(), e.rows)
	}
	e.Measure("gallery_load_s_"+setName(e.rows, e.dimension), took)
	return nil
}

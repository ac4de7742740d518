package gallery

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine/gallery"
)

// hnswEngine is another HNSW implementation.
type hnswEngine struct {
	engine, name string
	links        int
	program      string // the program that runs it; empty for Python
	slow         bool
	curve        []curvePoint
	opened       opened
}

func walkers() []*hnswEngine {
	return []*hnswEngine{
		{engine: "hnswlib", name: "hnswlib", links: graphM},
		{engine: "faiss_hnsw", name: "FAISS HNSWFlat", links: graphM},
		{engine: "usearch_f32", name: "usearch, float32", links: graphM},
		{engine: "usearch_i8", name: "usearch, int8", links: graphM},
		{engine: "coder_hnsw", name: "coder/hnsw", links: coderM, program: filepath.Join(figure.BuildDir, "bench", "hnswpeer"), slow: true},
	}
}

// coderM is the M for coder/hnsw. Of 16, 32 and 64, it gave the best recall for the time over 4,000 of these
// faces. EfSearch made no difference (20 or 200 while building, 20 to 4,096 while searching).
const coderM = 64

// probeLimit returns how many of the probes an engine is given.
func (w *hnswEngine) probeLimit(probes int) int {
	if w.slow {
		return probes / 20
	}
	return probes
}

// targetRecall is the recall@10 at which engines are compared.
const targetRecall = 0.95

// efforts returns the efSearch values of the recall curves.
func efforts() []int { return []int{10, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024} }

// efforts returns an engine's efSearch values for this size. A slow engine matches the others' recall only by
// visiting nearly every node.
func (w *hnswEngine) efforts(rows int) []int {
	all := efforts()
	for e := 2 * all[len(all)-1]; w.slow && e < 2*rows; e *= 2 {
		all = append(all, min(e, rows))
	}
	return all
}

// graphRun compares HNSW indexes over one set.
type graphRun struct {
	*comparison
	*faceSet
	ours    *ours
	curve   []curvePoint
	walkers []*hnswEngine
	table   *figure.Table
}

func (g *graphRun) name(what string, cores int) string {
	return "graph_" + what + "_" + figure.Size(g.rows) + coresName(cores)
}

// recallFigure returns the name of the figure for an engine's highest recall.
func (g *graphRun) recallFigure(w *hnswEngine) string {
	return "graph_recall10_" + w.engine + "_" + figure.Size(g.rows)
}

func (g *graphRun) figures() []figure.Figure {
	size := figure.Size(g.rows)
	all := []figure.Figure{figure.Info("graph_build_s_"+size, "s", 1), figure.Info("graph_vector_bytes_"+size, "B", 0),
		figure.Info("graph_recall1_default_"+size, "ratio", 4), figure.Info("graph_recall10_default_"+size, "ratio", 4)}
	for _, w := range g.walkers {
		all = append(all, figure.Info(g.recallFigure(w), "ratio", 4))
	}
	return all
}

func (g *graphRun) duels(cores int) []figure.Figure {
	all := []figure.Figure{figure.Info(g.name("qps", cores), "per_s", 0)}
	for _, w := range g.walkers {
		name := g.name("over_"+w.engine, cores)
		over := figure.Info(name, "ratio", 2)
		if w.engine == "hnswlib" {
			over = figure.Goal(name, "ratio", 2, ">=", 1.5)
		}
		all = append(all, over, figure.Info(g.name("over_"+w.engine+"_top", cores), "ratio", 2),
			figure.Info(g.name("qps_"+w.engine, cores), "per_s", 1), figure.Info(g.name("qps_"+w.engine+"_top", cores), "per_s", 1))
	}
	return all
}

func (s *comparison) graph(ctx context.Context, rows int) error {
	f, err := s.faces(ctx, rows, perception.Dimension)
	if err != nil {
		return err
	}
	g := &graphRun{comparison: s, faceSet: f, walkers: walkers(), table: &figure.Table{
		TerminalOnly: true,
		Title: fmt.Sprintf("HNSW indexes over %s rows of %d dimensions for the nearest %d, %d links, %d candidates while building (efConstruction)",
			figure.Size(rows), perception.Dimension, neighbours, graphM, graphConstruction),
		Head: []string{"engine", "cores", "recall@10", "efSearch", "ours", "searches/s", "ours", "ours is faster by", "bytes a vector", "build, s"},
		Note: fmt.Sprintf(
			"At a recall of %.2f, and at the highest that both reach: interpolated between the two nearest values of efSearch, which were measured in\n"+
				"%d alternating rounds. All probes are given at once, as many searches at a time as cores. Recall is against numpy's float64\n"+
				"products. Built on %d cores; 'kept' means that a cached index was reused, so its build was not timed. Ours include float32 and int8 "+
				"vectors; usearch's int8 has no float32,\n"+
				"and multiplies values by 127, which leaves few steps to those of unit vectors with many dimensions.\n"+
				"coder/hnsw has %d links, with which it is fastest at equal recall; one thread builds it, and it is asked for fewer probes.",
			targetRecall, s.graphRounds(), builders(), coderM)}}
	g.Declare(g.figures()...)
	fmt.Fprintf(s.Progress, "measuring: graph, %s rows\n", figure.Size(rows))
	if err := machine.Confine(builders(), func() error { return g.prepare(ctx) }); err != nil {
		return err
	}
	defer g.ours.Close()
	g.table.Add("gatehouse", "–", "–", "–", "–", "–", "–", "–", fmt.Sprintf("%.0f", g.ours.vectorBytes), fmt.Sprintf("%.0f", g.ours.buildS))
	for cores := 1; cores <= mostCores; cores++ {
		g.Declare(g.duels(cores)...)
		if s.python == "" {
			s.Skip(noPeer)
		} else if cores > runtime.NumCPU() {
			s.Skip("one-core")
		} else if err := machine.Confine(cores, func() error { return g.compare(ctx, cores) }); err != nil {
			return err
		}
	}
	s.Table(*g.table)
	s.Table(g.recallTable())
	return nil
}

// recallTable returns the table of each engine's recall by efSearch.
func (g *graphRun) recallTable() figure.Table {
	t := figure.Table{Title: "Recall@10 by efSearch", Head: []string{"engine", "links"},
		Note: "efSearch is the size of the candidate list. coder/hnsw ends its search by the number of results requested, so it was asked for " +
			"that many and\nthe nearest of them were taken. A dash: a lower efSearch had found nearly all."}
	shown := []int{10, 64, 256, 1024}
	for _, effort := range shown {
		t.Head = append(t.Head, fmt.Sprint(effort))
	}
	t.Head = append(t.Head, "at most")
	row := func(name string, links int, curve []curvePoint) {
		if curve == nil {
			return
		}
		cells := []string{name, fmt.Sprint(links)}
		for _, effort := range shown {
			cell := "–"
			if i := slices.IndexFunc(curve, func(p curvePoint) bool { return p.effort == effort }); i >= 0 {
				cell = fmt.Sprintf("%.4f", curve[i].at10)
			}
			cells = append(cells, cell)
		}
		t.Add(append(cells, fmt.Sprintf("%.4f", highest(curve)))...)
	}
	row("gatehouse", graphM, g.curve)
	for _, w := range g.walkers {
		row(w.name, w.links, w.curve)
	}
	return t
}

// builders returns the number of cores used for building.
func builders() int { return min(mostCores, runtime.NumCPU()) }

func (s *comparison) graphRounds() int { return min(5, s.rounds()) }

// prepare builds all indexes and measures their recall curves.
func (g *graphRun) prepare(ctx context.Context) (err error) {
	if g.ours, err = g.enrol(ctx, g.faceSet, builders()); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			g.ours.Close()
		}
	}()
	p := figure.NewProgress(g.Progress, "linked", g.rows)
	linked, begin := 0, time.Now()
	if err := g.ours.BuildGraph(ctx, gallery.GraphConfig{M: graphM, Construction: graphConstruction, Progress: func(done, _ int) {
		for ; linked < done; linked++ { // called by one goroutine at a time
			p.Step()
		}
	}}); err != nil {
		return err
	}
	g.ours.buildS += time.Since(begin).Seconds()
	stats := g.ours.Stats()
	size := figure.Size(g.rows)
	g.Measure("graph_build_s_"+size, g.ours.buildS)
	g.ours.vectorBytes = float64(stats.Bytes+stats.GraphSize) / float64(g.rows)
	g.Measure("graph_vector_bytes_"+size, g.ours.vectorBytes)
	if at1, at10, ok := g.ours.GraphRecall(); ok {
		g.Measure("graph_recall1_default_"+size, at1)
		g.Measure("graph_recall10_default_"+size, at10)
	} else {
		g.SkipFigure("graph_recall1_default_"+size, "not-measured")
		g.SkipFigure("graph_recall10_default_"+size, "not-measured")
	}
	if g.python == "" {
		return nil
	}
	c, err := g.startChild(ctx, builders())
	if err != nil {
		return err
	}
	if err := errors.Join(g.loadTruth(c, g.faceSet), c.close()); err != nil {
		return err
	}
	n := min(1000, len(g.truth))
	g.curve, err = measureCurve(efforts(), g.truth[:n], func(effort int) ([][]int32, error) {
		a, err := g.ours.searchHNSW(ctx, g.faceSet, 0, n, effort, builders())
		return a.IDs, err
	})
	for i := 0; i < len(g.walkers) && err == nil; i++ {
		w := g.walkers[i]
		err = g.withChild(ctx, w, builders(), func(c *child) error { return g.prepareOther(c, w, n) })
	}
	return err
}

// withChild starts an engine's program and calls do. If that fails, the run continues without the engine.
func (g *graphRun) withChild(ctx context.Context, w *hnswEngine, threads int, do func(*child) error) error {
	var c *child
	var err error
	if w.program == "" {
		c, err = g.startChild(ctx, threads)
	} else if c, err = g.startProgram(ctx, threads, w.program); errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: make bench-gallery builds it: %w", errPeer, err)
	}
	if err == nil {
		err = errors.Join(do(c), c.close())
	}
	if errors.Is(err, errPeer) && ctx.Err() == nil {
		fmt.Fprintf(g.Progress, "%s is skipped: %v\n", w.name, err)
		return nil
	}
	return err
}

func (g *graphRun) prepareOther(c *child, w *hnswEngine, n int) (err error) {
	fmt.Fprintf(g.Progress, "%s builds, or loads what it built\n", w.name)
	file, err := g.indexFile(w)
	if err != nil {
		return err
	}
	if w.opened, err = c.open(w.engine, g.faceSet, w.links, file); err != nil {
		return err
	}
	n = w.probeLimit(n)
	w.curve, err = measureCurve(w.efforts(g.rows), g.truth[:n], func(effort int) ([][]int32, error) {
		a, err := c.search(g.faceSet, 0, n, queryMode{batch: n, effort: effort}, true)
		return a.IDs, err
	})
	if err == nil {
		g.Measure(g.recallFigure(w), highest(w.curve))
	}
	return err
}

// indexFile returns the cache file of a built index. Indexes built by other packages, scripts or programs
// have other names, and are removed.
func (g *graphRun) indexFile(w *hnswEngine) (string, error) {
	builder := []byte(script + strings.Join(packages(), " "))
	if w.program != "" {
		var err error
		if builder, err = os.ReadFile(w.program); err != nil {
			return "", err
		}
	}
	by := sha256.Sum256(builder)
	name := fmt.Sprintf("%s-%d-%d-%d-", w.engine, g.rows, w.links, graphConstruction)
	file := filepath.Join(g.faceSet.dir, fmt.Sprintf("%s%x.index", name, by[:4]))
	all, err := filepath.Glob(filepath.Join(g.faceSet.dir, name+"*"))
	for _, other := range all {
		if other != file {
			err = errors.Join(err, os.Remove(other))
		}
	}
	return file, err
}

// measureCurve measures recall at rising efSearch until it hardly improves.
func measureCurve(efforts []int, truth [][]int32, search func(effort int) ([][]int32, error)) (curve []curvePoint, err error) {
	const enough = 0.995
	for _, effort := range efforts {
		found, err := search(effort)
		if err != nil {
			return nil, err
		}
		at1, at10 := recall(found, truth)
		if curve = append(curve, curvePoint{effort, at1, at10}); at10 >= enough {
			break
		}
	}
	return curve, nil
}

// compare compares search rates on the given number of cores.
func (g *graphRun) compare(ctx context.Context, cores int) error {
	for _, w := range g.walkers {
		if w.curve == nil { // it failed before
			continue
		}
		if err := g.withChild(ctx, w, cores, func(c *child) error { return g.compareWith(ctx, c, w, cores) }); err != nil {
			return err
		}
	}
	g.Skip("failed") // all figures still without a value
	return nil
}

// compareWith compares ours with another engine at two recalls, in alternation.
func (g *graphRun) compareWith(ctx context.Context, c *child, w *hnswEngine, cores int) error {
	file, err := g.indexFile(w)
	if err != nil {
		return err
	}
	o, err := c.open(w.engine, g.faceSet, w.links, file)
	if err != nil {
		return err
	}
	build := "kept"
	if w.opened.BuildS > 0 {
		build = fmt.Sprintf("%.0f", w.opened.BuildS)
	}
	for _, at := range []struct {
		figure string
		recall float64
	}{{"", targetRecall}, {"_top", min(highest(g.curve), highest(w.curve))}} {
		over, rate := g.name("over_"+w.engine+at.figure, cores), g.name("qps_"+w.engine+at.figure, cores)
		d := &duel{recall: at.recall}
		if !d.choose(g.curve, w.curve) {
			g.SkipFigure(over, "recall-not-reached")
			g.SkipFigure(rate, "recall-not-reached")
			continue
		}
		if err := g.fight(ctx, d, w, c, cores); err != nil {
			return err
		}
		g.Measure(over, figure.Median(d.ratios))
		g.Measure(rate, figure.Median(d.theirs.rates))
		if w == g.walkers[0] && at.figure == "" {
			g.Measure(g.name("qps", cores), figure.Median(d.ours.rates))
		}
		g.table.Add(w.name, fmt.Sprint(cores), fmt.Sprintf("%.4f", at.recall), d.theirs.efforts(), d.ours.efforts(),
			fmt.Sprintf("%.0f", figure.Median(d.theirs.rates)),
			fmt.Sprintf("%.0f", figure.Median(d.ours.rates)), fmt.Sprintf("%.2f", figure.Median(d.ratios)), fmt.Sprintf("%.0f", o.VectorBytes), build)
	}
	return nil
}

// duel compares ours with another engine at one recall.
type duel struct {
	recall       float64
	ours, theirs side
	ratios       []float64
}

// side holds the efSearch that an engine needs for the recall, and its rates there.
type side struct {
	below, above curvePoint
	rates        []float64 // per second, of each round
}

func (s *side) efforts() string {
	if s.below == s.above {
		return fmt.Sprint(s.above.effort)
	}
	return fmt.Sprintf("%d–%d", s.below.effort, s.above.effort)
}

func (d *duel) choose(ours, theirs []curvePoint) (ok bool) {
	var both bool
	d.ours.below, d.ours.above, ok = bracket(ours, d.recall)
	d.theirs.below, d.theirs.above, both = bracket(theirs, d.recall)
	return ok && both
}

// round measures the rate at the recall.
func (s *side) round(recall float64, search func(effort int) (perSecond float64, err error)) (float64, error) {
	above, err := search(s.above.effort)
	if err != nil {
		return 0, err
	}
	below := above
	if s.below != s.above {
		if below, err = search(s.below.effort); err != nil {
			return 0, err
		}
	}
	return interpolate(s.below, s.above, recall, below, above), nil
}

func (g *graphRun) fight(ctx context.Context, d *duel, w *hnswEngine, c *child, cores int) error {
	const n = 400 // probes in a round
	few := w.probeLimit(n)
	for round := range g.graphRounds() + 1 {
		first := round * n % (probeCount - n + 1)
		their, err := d.theirs.round(d.recall, func(effort int) (float64, error) {
			a, err := c.search(g.faceSet, first, few, queryMode{batch: few, effort: effort}, false)
			return float64(few) / a.total(), err
		})
		if err != nil {
			return err
		}
		time.Sleep(5 * time.Millisecond) // until their threads have gone to sleep
		our, err := d.ours.round(d.recall, func(effort int) (float64, error) {
			a, err := g.ours.searchHNSW(ctx, g.faceSet, first, n, effort, cores)
			return n / a.total(), err
		})
		if err != nil {
			return err
		}
		if round > 0 { // the first is a warm-up
			d.theirs.rates, d.ours.rates, d.ratios = append(d.theirs.rates, their), append(d.ours.rates, our), append(d.ratios, our/their)
		}
	}
	return nil
}

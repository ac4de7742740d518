package subsystem

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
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
func exactEngines(cores, rows int) []exactEngine {
	if rows >= gallery.MaxRows { // the flat index would need 13 GB, and twice that while it grows
		return nil
	}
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
	*galleryRun
	*faceSet
	ours  *ourGallery
	cores int
	table *figure.Table
}

func (s *galleryRun) exact(ctx context.Context, rows, dimension int) error {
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
			"are the growth of the process; ours reads the few float32 vectors that confirm a result from a file in the page cache.\n"+
			"FAISS trains the ranges of QT_8bit on the first 50,000 rows.", s.rounds, batchOf)}
	if s.kernel == avx2 {
		t.Note += " Both engines are held to AVX2."
	}
	if rows >= gallery.MaxRows {
		t.Note = "Measured in the same way, but without FAISS, whose flat index would need 13 GB of memory."
	}
	for cores := 1; cores <= mostCores; cores++ {
		e := &exactRun{galleryRun: s, faceSet: f, cores: cores, table: t}
		e.Declare(e.figures()...)
		if cores > runtime.NumCPU() {
			s.Skip("one-core")
			continue
		}
		fmt.Fprintf(s.Progress, "measuring: exact, %s rows, %d dimensions, %d core(s)\n", figure.Size(rows), dimension, cores)
		if err := rig.Confine(cores, func() error { return e.run(ctx) }); err != nil {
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
	if e.rows == gallery.MaxRows && e.cores == mostCores {
		all[1] = figure.Goal(e.name("ms_p99"), "ms", 2, "<", 250)
	}
	for _, other := range exactEngines(e.cores, e.rows) {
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
	if e.cores > 1 { // the rest does not depend on the cores
		return all
	}
	most := float64(500*e.dimension) / rig.Dimension
	return append(all, figure.Goal("gallery_recall1_"+set, "ratio", 4, ">=", 1), figure.Goal("gallery_recall10_"+set, "ratio", 4, ">=", 1),
		figure.Goal("gallery_vector_bytes_"+set, "B", 0, "<=", most), figure.Goal("gallery_vector_rss_"+set, "B", 0, "<=", most))
}

func (e *exactRun) run(ctx context.Context) (err error) {
	if e.ours, err = e.enrol(ctx, e.faceSet, e.cores); err != nil {
		return err
	}
	defer e.ours.Close()
	at1, at10 := "–", "–"
	var c *faiss
	if e.python != "" {
		if c, err = e.startFAISS(ctx, e.cores); err != nil {
			return err
		}
		defer c.Close()
		if e.truth == nil {
			if err := c.findTruth(e.faceSet); err != nil {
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
	for _, other := range exactEngines(e.cores, e.rows) {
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
	memory, err := newPlainMemory(size)
	if err != nil {
		return err
	}
	defer memory.free()
	var all, ones, many, shares []float64
	for round := range e.rounds {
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
func (e *exactRun) compareWith(ctx context.Context, c *faiss, other exactEngine) error {
	o, err := c.open(other.engine, e.faceSet)
	if err != nil {
		return err
	}
	at1, at10 := "–", "–"
	if e.cores == mostCores && e.dimension == rig.Dimension { // recall is the same on fewer cores, but slower to measure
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
		for round := range e.rounds + 1 { // the first is a warm-up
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

// sketchBytes is what a scan reads for one probe: half a byte a value, and two
// float32 a row.
func sketchBytes(rows, dimension int) int { return rows * (4*((dimension+7)/8) + 8) }

// plainMemory is a buffer for measuring raw memory read speed.
type plainMemory struct {
	bytes []byte
	words []uint64
}

// newPlainMemory allocates the buffer, with huge pages if available, as the gallery does.
func newPlainMemory(size int) (*plainMemory, error) {
	b, err := unix.Mmap(-1, 0, (size+63)/64*64, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, err
	}
	_ = unix.Madvise(b, unix.MADV_HUGEPAGE) // best effort; it is only slower without
	p := &plainMemory{bytes: b, words: unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/8)}
	for i := range p.words { // otherwise every page would map to the zero page
		p.words[i] = uint64(i)
	}
	return p, nil
}

func (p *plainMemory) free() error { return unix.Munmap(p.bytes) }

// read sums all words, one part per core, and returns the time in seconds.
func (p *plainMemory) read(cores int) (seconds float64, sum uint64) {
	var group sync.WaitGroup
	sums := make([]uint64, cores)
	step := len(p.words) / cores / 8 * 8
	begin := time.Now()
	for c := range cores {
		group.Go(func() {
			part := p.words[c*step:]
			if c < cores-1 {
				part = part[:step]
			}
			sums[c] = sumOf(part)
		})
	}
	group.Wait()
	seconds = time.Since(begin).Seconds()
	for _, s := range sums {
		sum += s
	}
	return seconds, sum
}

// sumOf uses four accumulators, so that no addition waits for the previous one.
func sumOf(words []uint64) uint64 {
	var a, b, c, d uint64
	for ; len(words) >= 8; words = words[8:] {
		w := words[:8:8]
		a += w[0] + w[4]
		b += w[1] + w[5]
		c += w[2] + w[6]
		d += w[3] + w[7]
	}
	for _, w := range words {
		a += w
	}
	return a + b + c + d
}

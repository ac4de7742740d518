package diagnostics

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/gallery"
)

func benchGalleryCommand() cli.Command {
	var o galleryBench
	return cli.Command{
		Name: "bench gallery", Args: "--base FILE --query FILE", Summary: "measure the 1:N search on your own vectors",
		Manual: `
Enrols the vectors in --base (.fvecs: each row is a 32-bit dimension followed by
32-bit floats), searches for each vector in --query, and prints the speed. All
vectors are first scaled to unit length, so the similarity is the cosine. It needs
neither models nor a node.

--out writes the results as .ivecs: for each query, the --k most similar rows of the
base, counted from 0, most similar first, padded with -1. --truth names a file of the
same format with the correct results (at least --k per query), from the exact engine or
another program. With --truth, the recall is printed too: recall_at_1 for the first
result, and recall_at_k for all results.

--engine exact compares every row and misses none. It splits each search over --threads.
--engine graph first builds an HNSW index (--m links, --construction candidates while
building). It compares only a few rows, so it misses some matches. A smaller --effort
(efSearch) misses more. It runs --threads searches at a time.

--batch sets the number of queries per call. The p50 and p99 latencies are per call, and
qps is queries per second. Up to 100 searches, or two seconds of them, run first as a
warm-up. To compare with a program on one core, run both under 'taskset -c 0' with
--threads 1.

Bytes per vector is what a node would hold in memory for each row, including the index.
This command also holds the vectors themselves, which a node reads from its state.

Example:
  gatehouse bench vectors --count 100000 --out base.fvecs
  gatehouse bench vectors --count 1000 --picture 1 --out query.fvecs
  gatehouse bench gallery --base base.fvecs --query query.fvecs --out truth.ivecs
  gatehouse bench gallery --base base.fvecs --query query.fvecs --engine graph --effort 200 --truth truth.ivecs --json`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.base, "base", "", "enrol the vectors of this `FILE`")
			fs.StringVar(&o.query, "query", "", "search for the vectors of this `FILE`")
			fs.StringVar(&o.out, "out", "", "write the rows found to this `FILE`")
			fs.StringVar(&o.truth, "truth", "", "`FILE` with the correct results")
			fs.IntVar(&o.K, "k", 10, "find `K` rows for each query")
			fs.StringVar(&o.Engine, "engine", string(gallery.Exact), "search with this `ENGINE`: exact or graph")
			fs.IntVar(&o.Threads, "threads", 0, "use `N` cores (default: all)")
			fs.IntVar(&o.Batch, "batch", 1, "search for `N` probes per call")
			fs.StringVar(&o.Kernel, "kernel", "", "use the kernel `NAME`: "+strings.Join(gallery.Kernels(), ", ")+" (default: the first)")
			fs.IntVar(&o.effort, "effort", 0, "keep `N` candidates while searching the HNSW index: efSearch (default: the engine's)")
			cli.AliasFlag(fs, "ef-search", "effort")
			fs.IntVar(&o.m, "m", 0, "`N` links per row of the HNSW index (default: the engine's)")
			fs.IntVar(&o.construction, "construction", 0, "keep `N` candidates while building the HNSW index (default: the engine's)")
		},
		Requires: "--base FILE and --query FILE", Run: o.run,
	}
}

// galleryBench holds the flags and results of 'bench gallery'.
type galleryBench struct {
	base, query, out, truth string
	effort, m, construction int

	Engine      string   `json:"engine"`
	Kernel      string   `json:"kernel"`
	Rows        int      `json:"rows"`
	Dimension   int      `json:"dimension"`
	Threads     int      `json:"threads"`
	Batch       int      `json:"batch"`
	K           int      `json:"k"`
	BuildS      float64  `json:"build_s"`
	Queries     int      `json:"queries"`
	QPS         float64  `json:"qps"`
	P50         float64  `json:"p50_ms"`
	P99         float64  `json:"p99_ms"`
	VectorBytes float64  `json:"vector_bytes"`
	RecallAt1   *float64 `json:"recall_at_1,omitempty"`
	RecallAtK   *float64 `json:"recall_at_k,omitempty"`
}

// benchModel is the model name given to benchmark vectors.
const benchModel = "bench"

func (b *galleryBench) check() error {
	switch {
	case b.K < 1 || b.K > gallery.MaxK:
		return cli.Usagef("--k must be 1 to %[2]d, not %[1]d", b.K, gallery.MaxK)
	case b.Engine != string(gallery.Exact) && b.Engine != string(gallery.Graph):
		return cli.Usagef("unknown engine %q; use exact or graph", b.Engine)
	case b.Kernel != "" && !slices.Contains(gallery.Kernels(), b.Kernel):
		return cli.Usagef("this CPU has no kernel %q; it has %s", b.Kernel, strings.Join(gallery.Kernels(), ", "))
	case b.Threads < 0 || b.Batch < 1:
		return cli.Usagef("--threads and --batch must be at least 1")
	case b.Engine == string(gallery.Exact) && (b.effort != 0 || b.m != 0 || b.construction != 0):
		return cli.Usagef("--effort, --m and --construction require --engine graph")
	}
	if b.Threads == 0 {
		b.Threads = cgroup.Cores()
	}
	return nil
}

func (b *galleryBench) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := b.check(); err != nil {
		return err
	}
	var out *atomicFile
	if b.out != "" {
		var err error
		if out, err = createAtomic(b.out); err != nil {
			return err
		}
		defer out.discard()
	}
	var queries []gallery.Template
	if err := forEachVector(ctx, b.query, b.checkQueries, func(v []float32) error {
		queries = append(queries, gallery.Template{Model: benchModel, Vector: slices.Clone(v)})
		return nil
	}); err != nil {
		return err
	}
	b.Queries = len(queries)
	g, err := b.build(ctx, c)
	if err != nil {
		return asUsageError(err)
	}
	defer g.Close()
	var truth [][]int32
	if b.truth != "" { // before the searches, which can take long
		if truth, err = b.readTruth(ctx); err != nil {
			return err
		}
	}
	found, err := b.search(ctx, c, g, queries)
	if err != nil {
		return asUsageError(err)
	}
	if truth != nil {
		b.computeRecall(found, truth)
	}
	if out != nil {
		if err := writeRows(out, found); err != nil {
			return err
		}
	}
	cli.Show(c, b, (*galleryBench).describe)
	return nil
}

// asUsageError turns the engine's range errors into usage errors, since the values came from flags.
func asUsageError(err error) error {
	if errors.Is(err, gallery.ErrConfig) || errors.Is(err, gallery.ErrQuery) {
		return cli.Usagef("%w", err)
	}
	return err
}

// maxQueries limits the queries held in memory: 290 MB with the built-in pack's dimension.
const maxQueries = 100_000

func (b *galleryBench) checkQueries(dimension, rows int) error {
	if rows > maxQueries {
		return fmt.Errorf("the file has %d queries, more than the limit of %d; use fewer", rows, maxQueries)
	}
	b.Dimension = dimension
	return nil
}

// build enrols the base vectors and, if requested, builds the HNSW index.
func (b *galleryBench) build(ctx context.Context, c *cli.Call) (*gallery.Gallery, error) {
	var base [][]float32
	g, err := gallery.New(gallery.Config{Model: benchModel, Dimension: b.Dimension, Workers: b.Threads, Kernel: b.Kernel,
		Vector: func(number uint64) ([]float32, error) { return base[number-1], nil }})
	if err != nil {
		return nil, err
	}
	done := false
	defer func() {
		if !done {
			g.Close()
		}
	}()
	show := c.Progress("enrolled")
	begin := time.Now()
	total := 0
	err = forEachVector(ctx, b.base, func(dimension, rows int) error {
		total = rows
		switch {
		case dimension != b.Dimension:
			return fmt.Errorf("the file's vectors have %d dimensions, those in %s have %d; both must come from the same model", dimension, b.query, b.Dimension)
		case rows > gallery.MaxRows:
			return fmt.Errorf("the file has %d vectors, more than the gallery's limit of %d", rows, gallery.MaxRows)
		}
		return nil
	}, func(v []float32) error {
		base = append(base, slices.Clone(v))
		show(len(base), total)
		return g.Enrol(uint64(len(base)), gallery.Template{Model: benchModel, Vector: v})
	})
	if err != nil {
		return nil, err
	}
	if b.Engine == string(gallery.Graph) {
		if err := g.BuildGraph(ctx, gallery.GraphConfig{M: b.m, Construction: b.construction, Progress: c.Progress("linked")}); err != nil {
			return nil, fmt.Errorf("cannot build the HNSW index: %w", err)
		}
	}
	b.BuildS = time.Since(begin).Seconds()
	s := g.Stats()
	b.Rows, b.Kernel, b.VectorBytes = s.Templates, s.Kernel, float64(s.Bytes+s.GraphSize)/float64(s.Templates)
	done = true
	return g, nil
}

// search runs all queries, --batch per call, and times the calls.
func (b *galleryBench) search(ctx context.Context, c *cli.Call, g *gallery.Gallery, queries []gallery.Template) ([][]int32, error) {
	q := gallery.Query{K: b.K, Min: -1, Engine: gallery.Engine(b.Engine), Effort: b.effort}
	const warmUps, warmUpTime = 100, 2 * time.Second // enough for page faults and CPU frequency to settle
	for i, begin := 0, time.Now(); i < min(warmUps, len(queries)) && time.Since(begin) < warmUpTime; i++ {
		if _, err := g.Search(ctx, queries[i], q); err != nil {
			return nil, err
		}
	}
	found := make([][]int32, len(queries))
	times := make([]float64, (len(queries)+b.Batch-1)/b.Batch)
	show := c.Progress("searched")
	callers := 1
	if q.Engine == gallery.Graph {
		callers = min(b.Threads, len(times))
	}
	var next, done atomic.Int64
	errs := make([]error, callers)
	var group sync.WaitGroup
	begin := time.Now()
	for caller := range callers {
		group.Go(func() {
			for {
				i := int(next.Add(1)) - 1
				if i >= len(times) {
					return
				}
				part := queries[i*b.Batch : min((i+1)*b.Batch, len(queries))]
				start := time.Now()
				answers, err := g.SearchBatch(ctx, part, q)
				times[i] = float64(time.Since(start)) / float64(time.Millisecond)
				if err != nil {
					errs[caller] = err
					return
				}
				for j, a := range answers {
					found[i*b.Batch+j] = candidateRows(a, b.K)
				}
				show(int(done.Add(int64(len(part)))), len(queries))
			}
		})
	}
	group.Wait()
	b.QPS = float64(len(queries)) / time.Since(begin).Seconds()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	slices.Sort(times)
	at := func(p float64) float64 { return times[max(0, int(math.Ceil(p*float64(len(times))))-1)] } // nearest rank
	b.P50, b.P99 = at(0.50), at(0.99)
	return found, nil
}

// candidateRows returns the zero-based rows of the candidates, padded to k with -1.
func candidateRows(all []gallery.Candidate, k int) []int32 {
	rows := make([]int32, k)
	for i := range rows {
		rows[i] = -1
		if i < len(all) {
			rows[i] = int32(all[i].Number - 1)
		}
	}
	return rows
}

// computeRecall compares the results with the ground truth.
func (b *galleryBench) computeRecall(found, truth [][]int32) {
	first, hits, all := 0, 0, 0
	for i, want := range truth {
		if want[0] == found[i][0] {
			first++
		}
		for _, n := range want {
			if n < 0 {
				continue
			}
			all++
			if slices.Contains(found[i], n) {
				hits++
			}
		}
	}
	share := func(n, of int) *float64 { v := float64(n) / float64(max(1, of)); return &v }
	b.RecallAt1, b.RecallAtK = share(first, len(truth)), share(hits, all)
}

func (b *galleryBench) describe() string {
	var w cli.Text
	w.Printf("base      %d rows of %d dimensions, %.0f bytes each, built in %.2f s\n", b.Rows, b.Dimension, b.VectorBytes, b.BuildS)
	w.Printf("engine    %s, kernel %s, %s\n", b.Engine, b.Kernel, cli.Plural(b.Threads, "thread"))
	w.Printf("searches  %d for the nearest %d, %d per call: %.1f per second\n", b.Queries, b.K, b.Batch, b.QPS)
	w.Printf("latency   p50 %.3f ms, p99 %.3f ms per call\n", b.P50, b.P99)
	if b.RecallAt1 != nil {
		w.Printf("recall    @1 %.4f, @%d %.4f\n", *b.RecallAt1, b.K, *b.RecallAtK)
	}
	return w.String()
}

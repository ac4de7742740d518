// Package subsystem measures one part of a node at a time, without the rest: the gallery beside FAISS, replicated writes
// beside etcd, the audit log, key rotation, storage tiers and the GPU path.
package subsystem

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/engine/gallery"
)

// galleryRun compares our search with other programs.
type galleryRun struct {
	*figure.Report
	python string // has the peers installed; empty if they are unavailable
	dir    string // caches what is slow to build
	kernel string // ours; avx2 also holds FAISS to AVX2
	log    string // for the messages of FAISS
	rounds int
}

const (
	mostCores  = 2
	neighbours = 10
	avx2       = "avx2" // the name of our kernel
)

// Gallery compares the exact search with FAISS, alternating between them on the same vectors and cores. It also measures
// how long a node takes to load its galleries.
func Gallery(ctx context.Context, r *figure.Report, o rig.Options) error {
	s := &galleryRun{Report: r, dir: filepath.Join(figure.BuildDir, "peers", "faces"), kernel: gallery.Kernels()[0], rounds: o.IfQuick(3, 7)}
	if !o.Native && slices.Contains(gallery.Kernels(), avx2) { // the goals are set for AVX2
		s.kernel = avx2
	}
	sizes := []int{100_000, 1_000_000}
	if o.Rows != 0 {
		sizes = []int{o.Rows}
	}
	if sizes[0] < leastRows || sizes[0] > gallery.MaxRows {
		return fmt.Errorf("%w: --rows %d; %d to %d are possible", figure.ErrUsage, o.Rows, leastRows, gallery.MaxRows)
	}
	largest := sizes[len(sizes)-1]
	if o.Long && o.Rows == 0 {
		sizes = append(sizes, gallery.MaxRows)
	}
	parts, err := figure.Choose([]figure.Part{
		{Name: "exact", Run: func(ctx context.Context) error { return s.compareSizes(ctx, sizes) }},
		{Name: "ready", Figures: readyFigures(largest), Run: func(ctx context.Context) error { return s.ready(ctx, largest) }},
	}, o.Only)
	if err != nil {
		return err
	}
	others, err := rig.WatchOthers()
	if err != nil {
		return err
	}
	if err := r.Run(ctx, parts); err != nil {
		return err
	}
	share, err := others()
	r.Declare(figure.Goal("gallery_others_busy", "%", 1, "<=", 5))
	reportOthers(r, "gallery_others_busy", share)
	return err
}

// reportOthers records the share of the cores that other programs have used, and warns if it spoils the run.
func reportOthers(r *figure.Report, name string, share float64) {
	if r.Measure(name, 100*share); share > 0.05 {
		fmt.Fprintf(r.Out, "Other programs used %.0f %% of the cores meanwhile: run it again when they are idle before you believe a time.\n\n", 100*share)
	}
}

// compareSizes compares galleries of each size. Other dimensions than the default pack's take minutes for each million,
// so they are left out above 100,000 rows.
func (s *galleryRun) compareSizes(ctx context.Context, sizes []int) error {
	dir, err := s.TempDir()
	if err != nil {
		return err
	}
	peers := &rig.Python{Name: "gallery", Packages: []string{"faiss-cpu==1.15.1", "numpy==2.4.6"}}
	python, why, err := peers.Install(ctx, s.Progress)
	if err != nil {
		fmt.Fprintf(s.Out, "The other programs cannot be had here (%s: %v), so only ours is measured.\n\n", why, err)
	}
	s.python, s.log = python, filepath.Join(dir, "faiss.log")
	for _, rows := range sizes {
		for _, dimension := range []int{rig.Dimension, 512, 128} {
			if dimension != rig.Dimension && rows > 100_000 {
				continue
			}
			if err := s.exact(ctx, rows, dimension); err != nil {
				return fmt.Errorf("%d rows with %d dimensions: %w", rows, dimension, err)
			}
		}
	}
	return nil
}

const noPeer = "no-peer"

// setName returns the name of a vector set, omitting the default pack's dimension.
func setName(rows, dimension int) string {
	if dimension == rig.Dimension {
		return figure.Size(rows)
	}
	return fmt.Sprintf("%dd_%s", dimension, figure.Size(rows))
}

func coresName(cores int) string { return fmt.Sprintf("_%dcore", cores) }

// ourGallery is our gallery over the base.
type ourGallery struct {
	*gallery.Gallery
	base        *os.File
	buildS      float64
	vectorBytes float64 // bytes reserved, by its own count
	vectorRSS   float64 // growth of the process's resident memory
}

// Close closes the gallery and the file of its vectors.
func (o *ourGallery) Close() {
	o.Gallery.Close()
	o.base.Close()
}

// enrol enrols the base vectors. The time includes reading the file, as it does for the other engines.
func (s *galleryRun) enrol(ctx context.Context, f *faceSet, workers int) (*ourGallery, error) {
	base, err := os.Open(f.base)
	if err != nil {
		return nil, err
	}
	g, err := gallery.New(gallery.Config{Model: faceName, Dimension: f.dimension, Workers: workers, Kernel: s.kernel,
		Vector: func(number uint64) ([]float32, error) { return readRow(base, int(number-1), f.dimension) }})
	if err != nil {
		return nil, errors.Join(err, base.Close())
	}
	before, err := anonymousMemory()
	if err != nil {
		return nil, err
	}
	p := figure.NewProgress(s.Progress, "enrolled", f.rows)
	begin := time.Now()
	err = f.eachRow(ctx, func(i int, v []float32) error {
		p.Step()
		return g.Enrol(uint64(i+1), gallery.Template{Model: faceName, Vector: v})
	})
	o := &ourGallery{Gallery: g, base: base, buildS: time.Since(begin).Seconds()}
	p.End()
	if err == nil {
		var after float64
		after, err = anonymousMemory()
		o.vectorRSS = (after - before) / float64(f.rows)
	}
	if err != nil {
		o.Close()
		return nil, err
	}
	o.vectorBytes = float64(g.Stats().Bytes) / float64(f.rows)
	return o, nil
}

// search returns the duration of each call in seconds, and the results. It uses no threshold, because the
// other engines have none.
func (o *ourGallery) search(ctx context.Context, f *faceSet, first, count, batch int) (a answered, err error) {
	before := rig.CPUTime()
	for at := first; at < first+count; at += batch {
		part := f.probes[at:min(at+batch, first+count)]
		begin := time.Now()
		found, err := o.SearchBatch(ctx, part, gallery.Query{K: neighbours, Min: -1})
		a.Seconds = append(a.Seconds, time.Since(begin).Seconds())
		if err != nil {
			return a, err
		}
		for _, c := range found {
			a.IDs = append(a.IDs, rowsOf(c))
		}
	}
	a.CPU = (rig.CPUTime() - before).Seconds()
	return a, nil
}

// rowsOf returns the candidates' base rows, which were enrolled from number 1.
func rowsOf(found []gallery.Candidate) []int32 {
	rows := make([]int32, len(found))
	for i, c := range found {
		rows[i] = int32(c.Number - 1)
	}
	return rows
}

// anonymousMemory returns the bytes that this process holds, without its garbage and mapped files.
func anonymousMemory() (float64, error) {
	debug.FreeOSMemory()
	m, err := process.MemoryOf(os.Getpid())
	return m.Anonymous, err
}

//go:embed gallery.py
var faissScript string

// faiss runs FAISS's engines, one at a time, and waits while ours runs.
type faiss struct{ *rig.Peer }

// startFAISS starts FAISS on the cores that this process is confined to. Each process has a fixed number of threads, so
// that no thread pool of an earlier setting remains.
func (s *galleryRun) startFAISS(ctx context.Context, threads int) (*faiss, error) {
	env := []string{fmt.Sprint("OMP_NUM_THREADS=", threads), fmt.Sprint("OPENBLAS_NUM_THREADS=", threads)}
	if s.kernel == avx2 { // FAISS selects its kernels by the first, and its matrix products by the second
		env = append(env, "FAISS_SIMD_LEVEL=AVX2", "OPENBLAS_CORETYPE=Haswell")
	}
	p, err := rig.StartPeer(ctx, s.log, env, s.python, "-c", faissScript, fmt.Sprint(threads))
	return &faiss{p}, err
}

// errPeer is the failure of another program: the run goes on without it.
var errPeer = errors.New("another program failed")

func (c *faiss) ask(question map[string]any, answer any) error {
	var raw json.RawMessage
	if err := c.Ask(question, &raw); err != nil {
		return fmt.Errorf("%w: %w", errPeer, err)
	}
	var failed struct{ Error string }
	if err := json.Unmarshal(raw, &failed); err == nil && failed.Error != "" {
		return fmt.Errorf("%w: %s", errPeer, failed.Error)
	}
	return json.Unmarshal(raw, answer)
}

// opened is the cost of building an index.
type opened struct {
	BuildS      float64 `json:"build_s"`
	VectorBytes float64 `json:"vector_bytes"`
}

// open builds an engine's index over the base vectors.
func (c *faiss) open(engine string, f *faceSet) (o opened, err error) {
	err = c.ask(map[string]any{"do": "open", "engine": engine, "base": f.base, "rows": f.rows}, &o)
	return o, err
}

// queryMode describes how another program is queried.
type queryMode struct {
	batch int // probes in a call
	blas  int // FAISS's threshold for matrix products; 0 for the default
}

type answered struct {
	Seconds []float64 `json:"seconds"` // of each call
	CPU     float64   `json:"cpu_s"`   // of all
	IDs     [][]int32 `json:"ids"`
}

func (a *answered) total() (seconds float64) {
	for _, t := range a.Seconds {
		seconds += t
	}
	return seconds
}

func (c *faiss) search(f *faceSet, first, count int, m queryMode, ids bool) (a answered, err error) {
	err = c.ask(map[string]any{"do": "search", "queries": f.queries, "first": first, "count": count, "batch": m.batch,
		"k": neighbours, "blas": m.blas, "ids": ids}, &a)
	if err == nil && (len(a.Seconds) != (count+m.batch-1)/m.batch || ids && len(a.IDs) != count) {
		err = fmt.Errorf("%w: %d calls and %d answers to %d probes", errPeer, len(a.Seconds), len(a.IDs), count)
	}
	return a, err
}

// truthCount returns the number of probes whose ground truth is computed: all, if that takes only seconds.
func truthCount(rows int) int { return min(probeCount, max(400, 200_000_000/rows/2*2)) }

// findTruth has numpy compute the nearest neighbours.
func (c *faiss) findTruth(f *faceSet) error {
	var a answered
	err := c.ask(map[string]any{"do": "truth", "base": f.base, "rows": f.rows, "queries": f.queries, "count": truthCount(f.rows), "k": neighbours}, &a)
	f.truth = a.IDs
	return err
}

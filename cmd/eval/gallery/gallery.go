// Package gallery compares the 1:N search with other programs, alternating between them on the same vectors
// and cores.
package gallery

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/cmd/eval/python"
	"gatehouse/engine/gallery"
)

// comparison compares our search with other programs.
type comparison struct {
	*figure.Report
	python string // has the peers installed; empty if they are unavailable
	dir    string // caches what is slow to build
	kernel string // ours; avx2 also holds FAISS to AVX2
	long   bool
	quick  bool
}

const (
	mostCores  = 2
	neighbours = 10
	avx2       = "avx2" // the name of our kernel
)

func usualSizes() []int { return []int{100_000, 1_000_000} }

// Options configures a run.
type Options struct {
	Only  string // exact or ready; "": all
	Rows  int    // 0: 100,000 and then 1,000,000
	Long  bool   // also other dimensions, and the HNSW index of 1,000,000
	Quick bool
	// Native lets the exact engines use all of the CPU's instructions. The goals are set for AVX2.
	Native bool
}

// Run measures the exact search, and how long a node takes to load its galleries.
func Run(ctx context.Context, r *figure.Report, o Options) error {
	if o.Only != "" && o.Only != "exact" && o.Only != "ready" {
		return fmt.Errorf("%w: --only %q; use exact or ready", figure.ErrUsage, o.Only)
	}
	kernel := gallery.Kernels()[0]
	if !o.Native && slices.Contains(gallery.Kernels(), avx2) {
		kernel = avx2
	}
	s, sizes, err := compare(r, o, kernel)
	if err != nil {
		return err
	}
	if o.Only == "ready" {
		if err := os.MkdirAll(s.dir, 0o755); err != nil {
			return err
		}
		return s.ready(ctx, sizes[len(sizes)-1])
	}
	return s.withPeers(ctx, "gallery_others_busy", func() error {
		for _, rows := range sizes {
			for _, dimension := range []int{perception.Dimension, 512, 128} {
				if dimension != perception.Dimension && !s.short(rows) {
					continue
				}
				if err := s.exact(ctx, rows, dimension); err != nil {
					return fmt.Errorf("exact search of %d rows with %d dimensions: %w", rows, dimension, err)
				}
			}
		}
		if o.Only == "" {
			if err := s.ready(ctx, sizes[len(sizes)-1]); err != nil {
				return fmt.Errorf("a node's galleries: %w", err)
			}
		}
		return nil
	})
}

// Graphs measures the approximate search.
func Graphs(ctx context.Context, r *figure.Report, o Options) error {
	s, sizes, err := compare(r, o, gallery.Kernels()[0])
	if err != nil {
		return err
	}
	return s.withPeers(ctx, "graph_others_busy", func() error {
		for _, rows := range sizes {
			if s.short(rows) {
				if err := s.graph(ctx, rows); err != nil {
					return fmt.Errorf("graph of %d rows: %w", rows, err)
				}
				continue
			}
			for cores := 1; cores <= mostCores; cores++ { // building the others' indexes takes hours
				name := fmt.Sprintf("graph_over_hnswlib_%s_%dcore", figure.Size(rows), cores)
				s.Declare(figure.Goal(name, "ratio", 2, ">=", 1.5))
				s.SkipFigure(name, "needs-the-flag-long")
			}
		}
		return nil
	})
}

// compare sets up a comparison, and returns the gallery sizes to use.
func compare(r *figure.Report, o Options, kernel string) (s *comparison, sizes []int, err error) {
	sizes = usualSizes()
	switch {
	case o.Rows < 0 || o.Rows > gallery.MaxRows || o.Rows > 0 && o.Rows < leastRows:
		return nil, nil, fmt.Errorf("%w: --rows %d; %d to %d are possible", figure.ErrUsage, o.Rows, leastRows, gallery.MaxRows)
	case o.Rows > 0:
		sizes = []int{o.Rows}
	}
	fmt.Fprintf(r.Out, "%s, %d cores; kernel %s.\n\n", machine.CPUModel(), runtime.NumCPU(), kernel)
	return &comparison{Report: r, dir: filepath.Join(figure.BuildDir, "peers", "faces"), kernel: kernel, long: o.Long, quick: o.Quick}, sizes, nil
}

// withPeers sets up the peers and calls measure. The figure named busy records other activity on the machine.
func (s *comparison) withPeers(ctx context.Context, busy string, measure func() error) error {
	if err := s.findPeers(ctx); err != nil {
		return err
	}
	s.Declare(figure.Goal(busy, "%", 1, "<=", 5))
	others, err := machine.WatchOthers()
	if err != nil {
		return err
	}
	if err := measure(); err != nil {
		return err
	}
	share, err := others()
	if err != nil {
		return err
	}
	s.Measure(busy, 100*share)
	if share > 0.05 {
		fmt.Fprintf(s.Out, "Other programs used %.0f %% of the cores meanwhile: run it again when they are idle before you believe a time.\n\n", 100*share)
	}
	return nil
}

// packages returns the pip names of the other engines and of the one that computes the ground truth.
func packages() []string {
	return []string{"faiss-cpu==1.15.1", "hnswlib==0.8.0", "usearch==2.26.6", "numpy==2.4.6"}
}

// findPeers installs the other engines' packages if necessary.
func (s *comparison) findPeers(ctx context.Context) error {
	p := &python.Environment{Name: "gallery", Packages: packages()}
	python, why, err := p.Install(ctx, s.Progress)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		fmt.Fprintf(s.Out, "The other programs cannot be had here (%s: %v), so only ours is measured.\n\n", why, err)
		return nil
	}
	if s.python, err = filepath.Abs(python); err != nil {
		return err
	}
	return os.MkdirAll(s.dir, 0o755)
}

// short reports whether HNSW indexes and other dimensions are also measured at this size. Each takes minutes,
// so larger sizes run only on request.
func (s *comparison) short(rows int) bool { return s.long || rows <= 100_000 }

const noPeer = "no-peer"

// rounds returns the number of rounds.
func (s *comparison) rounds() int {
	if s.quick {
		return 3
	}
	return 7
}

// setName returns the name of a vector set, omitting the default pack's dimension.
func setName(rows, dimension int) string {
	if dimension == perception.Dimension {
		return figure.Size(rows)
	}
	return fmt.Sprintf("%dd_%s", dimension, figure.Size(rows))
}

func coresName(cores int) string { return fmt.Sprintf("_%dcore", cores) }

package subsystem

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/gallery"
	"gatehouse/engine/gallery/vectors"
	"gatehouse/engine/specimen"
)

const (
	faceSeed = 7
	faceName = "faces" // the model that synthetic vectors follow
	// probeCount is the number of probes. Every second one is another picture of an enrolled person, and the
	// rest are strangers.
	probeCount = 2000
	// strangers is the first stranger's number, beyond every gallery.
	strangers = 1 << 40
	// leastRows is the smallest gallery with a thousand persons to search for.
	leastRows = 1000
)

// faceSet is a set of synthetic templates, in files that other programs read too. The base file may hold more
// rows than are used.
type faceSet struct {
	rows, dimension int
	dir             string
	base, queries   string
	probes          []gallery.Template
	truth           [][]int32 // for the first probes; nil if unknown
}

// faces generates the vectors, or reuses those of an earlier run.
func (s *galleryRun) faces(ctx context.Context, rows, dimension int) (*faceSet, error) {
	from := specimen.NewTemplateGenerator(faceSeed, dimension)
	dir := filepath.Join(s.dir, fmt.Sprintf("%d-%d", faceSeed, dimension))
	f := &faceSet{rows: rows, dimension: dimension, dir: dir, base: filepath.Join(dir, "base.fvecs"), queries: filepath.Join(dir, "queries.fvecs")}
	enrolled := func(i int) []float32 { return from.Template(uint64(i), 0) }
	if !sameRow(f.base, 0, enrolled) { // missing or from another generator, as is everything derived from it
		if err := os.RemoveAll(dir); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if !sameRow(f.base, rows-1, enrolled) {
		if err := s.writeVectors(ctx, f.base, rows, dimension, enrolled); err != nil {
			return nil, err
		}
	}
	probe := func(i int) []float32 {
		if i%2 == 0 {
			return from.Template(uint64(i*rows/probeCount), 1)
		}
		return from.Template(uint64(strangers+i), 1)
	}
	if err := s.writeVectors(ctx, f.queries, probeCount, dimension, probe); err != nil {
		return nil, err
	}
	for i := range probeCount {
		f.probes = append(f.probes, gallery.Template{Model: faceName, Vector: probe(i)})
	}
	return f, nil
}

// sameRow reports whether row i of a file equals the generated one.
func sameRow(file string, i int, made func(int) []float32) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	want := made(i)
	row, err := readRow(f, i, len(want))
	return err == nil && slices.Equal(row, want)
}

// readRow reads row i of an .fvecs file.
func readRow(f io.ReaderAt, i, dimension int) ([]float32, error) {
	b, row := make([]byte, 4+4*dimension), make([]float32, dimension) // a row begins with its dimension
	if _, err := f.ReadAt(b, int64(i)*int64(len(b))); err != nil {
		return nil, err
	}
	_, err := binary.Decode(b[4:], binary.LittleEndian, row)
	return row, err
}

// writeVectors writes a file atomically.
func (s *galleryRun) writeVectors(ctx context.Context, file string, rows, dimension int, made func(int) []float32) (err error) {
	f, err := os.CreateTemp(filepath.Dir(file), ".vectors-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			f.Close()
			os.Remove(f.Name())
		}
	}()
	w, err := vectors.NewWriter[float32](f, dimension)
	if err != nil {
		return err
	}
	p := figure.NewProgress(s.Progress, "inventing vectors", rows)
	part := make([][]float32, 1024)
	for at := 0; at < rows; at += len(part) {
		if err := ctx.Err(); err != nil {
			return err
		}
		part = part[:min(len(part), rows-at)]
		var group sync.WaitGroup
		for core := range runtime.NumCPU() {
			group.Go(func() {
				for i := core; i < len(part); i += runtime.NumCPU() {
					part[i] = made(at + i)
				}
			})
		}
		group.Wait()
		for _, row := range part {
			if err := w.Write(row); err != nil {
				return err
			}
			p.Step()
		}
	}
	p.End()
	if err := errors.Join(w.Flush(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), file)
}

// eachRow calls do for each base row, in order.
func (f *faceSet) eachRow(ctx context.Context, do func(i int, v []float32) error) error {
	file, err := os.Open(f.base)
	if err != nil {
		return err
	}
	defer file.Close()
	st, err := file.Stat()
	if err != nil {
		return err
	}
	r, err := vectors.NewReader[float32](file, st.Size())
	if err != nil {
		return fmt.Errorf("%s: %w; remove it", f.base, err)
	}
	row := make([]float32, r.Dimension())
	for i := range f.rows {
		if i%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err := r.Next(row); err != nil {
			return fmt.Errorf("%s: %w; remove it", f.base, err)
		}
		if err := do(i, row); err != nil {
			return err
		}
	}
	return nil
}

// recall returns recall@1 and recall@10 of the results.
func recall(found, truth [][]int32) (at1, at10 float64) {
	first, hits, all := 0, 0, 0
	for i, got := range found {
		if len(got) > 0 && got[0] == truth[i][0] {
			first++
		}
		all += len(truth[i])
		for _, n := range truth[i] {
			if slices.Contains(got, n) {
				hits++
			}
		}
	}
	return float64(first) / float64(max(1, len(found))), float64(hits) / float64(max(1, all))
}

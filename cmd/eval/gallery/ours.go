package gallery

import (
	"context"
	"errors"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine/gallery"
)

// ours is our gallery over the base.
type ours struct {
	*gallery.Gallery
	buildS      float64
	vectorBytes float64 // bytes reserved, by its own count
	vectorRSS   float64 // growth of the process's resident memory
}

// enrol enrols the base vectors. The time includes reading the file, as it does for the other engines.
func (s *comparison) enrol(ctx context.Context, f *faceSet, workers int) (*ours, error) {
	g, err := gallery.New(gallery.Config{Model: faceName, Dimension: f.dimension, Workers: workers, Kernel: s.kernel})
	if err != nil {
		return nil, err
	}
	debug.FreeOSMemory()
	before, err := machine.Anonymous()
	if err != nil {
		return nil, err
	}
	p := figure.NewProgress(s.Progress, "enrolled", f.rows)
	begin := time.Now()
	err = f.eachRow(ctx, func(i int, v []float32) error {
		p.Step()
		return g.Enrol(uint64(i+1), gallery.Template{Model: faceName, Vector: v})
	})
	o := &ours{Gallery: g, buildS: time.Since(begin).Seconds()}
	p.End()
	if err == nil {
		debug.FreeOSMemory()
		var after float64
		after, err = machine.Anonymous()
		o.vectorRSS = (after - before) / float64(f.rows)
	}
	if err != nil {
		g.Close()
		return nil, err
	}
	o.vectorBytes = float64(g.Stats().Bytes) / float64(f.rows)
	return o, nil
}

// search returns the duration of each call in seconds, and the results. It uses no threshold, because the
// other engines have none.
func (o *ours) search(ctx context.Context, f *faceSet, first, count, batch int) (a answered, err error) {
	before, err := machine.CPUTime()
	if err != nil {
		return a, err
	}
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
	after, err := machine.CPUTime()
	a.CPU = (after - before).Seconds()
	return a, err
}

// searchHNSW searches the HNSW index with concurrent callers, and returns the total time in seconds.
func (o *ours) searchHNSW(ctx context.Context, f *faceSet, first, count, effort, callers int) (a answered, err error) {
	a.IDs = make([][]int32, count)
	errs := make([]error, callers)
	var next atomic.Int64
	var group sync.WaitGroup
	begin := time.Now()
	for c := range callers {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < count && errs[c] == nil; i = int(next.Add(1)) - 1 {
				var found []gallery.Candidate
				found, errs[c] = o.Search(ctx, f.probes[first+i], gallery.Query{K: neighbours, Min: -1, Engine: gallery.Graph, Effort: effort})
				a.IDs[i] = rowsOf(found)
			}
		})
	}
	group.Wait()
	a.Seconds = []float64{time.Since(begin).Seconds()}
	return a, errors.Join(errs...)
}

// rowsOf returns the candidates' base rows, which were enrolled from number 1.
func rowsOf(found []gallery.Candidate) []int32 {
	rows := make([]int32, len(found))
	for i, c := range found {
		rows[i] = int32(c.Number - 1)
	}
	return rows
}

package gallery

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
)

const (
	// recallProbes is enough to measure a recall of 0.99 to about ±0.7 percent.
	recallProbes = 200
	recallK      = 10
	// recallCosine is a probe's similarity to its row, typical of two pictures of one person.
	recallCosine = 0.7
	// recallMix is the number of rows mixed to make noise that is distributed like faces but resembles none.
	recallMix = 32
)

// GraphRecall returns the HNSW index's recall@1 and recall@10 against the exact engine, at DefaultEffort.
// They are measured at build time, with probes about 0.7 similar to a template. ok is false if there is no
// index or no measurement.
func (g *Gallery) GraphRecall() (at1, at10 float64, ok bool) {
	if gr := g.graph.Load(); gr != nil {
		return gr.recallAt1, gr.recallAt10, gr.measured
	}
	return 0, 0, false
}

func (gr *graph) measureRecall(ctx context.Context) error {
	g, q := gr.gallery, Query{K: recallK, Min: -1, Effort: DefaultEffort}
	probes := gr.recallTestProbes()
	var first, of1, ten, of10 int
	for len(probes) > 0 {
		if gr.Progress != nil {
			gr.Progress(gr.rows, gr.rows)
		}
		part := probes[:min(passProbes, len(probes))]
		probes = probes[len(part):]
		exact, err := g.searchExact(ctx, part, q)
		if err != nil {
			return err
		}
		got, err := gr.searchAll(ctx, part, &q)
		if err != nil {
			return err
		}
		for i, want := range exact {
			want = slices.DeleteFunc(want, func(c Candidate) bool { return c.Number > gr.newest }) // enrolled meanwhile
			if len(want) > 0 && len(got[i]) > 0 && want[0].Number == got[i][0].Number {
				first++
			}
			of1 += min(1, len(want))
			of10 += len(want)
			for _, c := range want {
				if slices.ContainsFunc(got[i], func(f Candidate) bool { return f.Number == c.Number }) {
					ten++
				}
			}
		}
	}
	if of1 > 0 {
		gr.recallAt1, gr.recallAt10, gr.measured = float64(first)/float64(of1), float64(ten)/float64(of10), true
	}
	return nil
}

// recallTestProbes returns deterministic test probes that resemble rows of the graph.
func (gr *graph) recallTestProbes() []*probe {
	var all []*probe
	slots := len(gr.upperOffsets)
	r := rand.New(rand.NewPCG(recallProbes, uint64(slots)))
	n := min(recallProbes, slots)
	for i := range n {
		v := make([]float64, gr.gallery.dimension)
		for range recallMix {
			gr.addScaledRow(v, r.IntN(slots), float64(1-2*r.IntN(2)))
		}
		noise := l2Norm(v)
		if noise == 0 {
			continue
		}
		for j := range v {
			v[j] *= math.Sqrt(1-recallCosine*recallCosine) / noise
		}
		if !gr.addScaledRow(v, i*slots/n, recallCosine) {
			continue
		}
		size := l2Norm(v)
		unit := make([]float32, len(v))
		for j := range v {
			unit[j] = float32(v[j] / size)
		}
		if l, err := checkUnit(unit); err == nil {
			all = append(all, newProbe(gr.gallery.shape, unit, l))
		}
	}
	return all
}

// addScaledRow adds a multiple of a row to v. It returns false if the row is missing or removed.
func (gr *graph) addScaledRow(v []float64, id int, times float64) bool {
	b := &gr.blocks[id/blockRows]
	row := uint32(id % blockRows)
	if row >= b.rows || !b.isLive(row) {
		return false
	}
	var buffer rowBuffer
	r := b.segment.row(b.first+int(row), &buffer)
	for j, code := range r.code {
		v[j] += times * float64(r.scale) * float64(int(code)-zeroCode)
	}
	return true
}

func l2Norm(v []float64) float64 {
	var sum float64
	for _, x := range v {
		sum += x * x
	}
	return math.Sqrt(sum)
}

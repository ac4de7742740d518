package accuracy

import (
	"context"
	"io"
	"math"
	"sort"
	"sync"

	"gatehouse/cmd/eval/figure"
)

// block is the number of templates per block in a comparison. Two blocks of templates fit in a
// core's L2 cache.
const block = 128

// compareAll compares every template with every other. Impostor scores go into the histogram, and genuine
// scores into the list. vectors holds dim values for each person.
func compareAll(ctx context.Context, w io.Writer, vectors []float32, dim int, person []int, workers int) (impostors *histogram, genuine []float32, err error) {
	n := len(person)
	type job struct{ i, j int }
	var jobs []job
	for i := 0; i < n; i += block {
		for j := i; j < n; j += block {
			jobs = append(jobs, job{i, j})
		}
	}
	impostors = newHistogram()
	var mu sync.Mutex
	pool := sync.Pool{New: func() any { return newHistogram() }}
	err = figure.Each(ctx, w, "comparing all pairs, blocks", len(jobs), workers, func(_ context.Context, k int) error {
		h := pool.Get().(*histogram)
		defer pool.Put(h)
		clear(h.Bins)
		h.Total = 0
		var same []float32
		compareBlocks(vectors, dim, jobs[k].i, min(n, jobs[k].i+block), jobs[k].j, min(n, jobs[k].j+block), func(i, j int, score float32) {
			if person[i] == person[j] {
				same = append(same, score)
			} else {
				h.Add(score)
			}
		})
		mu.Lock()
		defer mu.Unlock()
		impostors.Merge(h)
		genuine = append(genuine, same...)
		return nil
	})
	return impostors, genuine, err
}

// compareBlocks emits each pair i < j of the rows [i0,i1) and [j0,j1) once.
func compareBlocks(v []float32, dim, i0, i1, j0, j1 int, emit func(i, j int, score float32)) {
	row := func(i int) []float32 { return v[i*dim : (i+1)*dim : (i+1)*dim] }
	for i := i0; i < i1; i++ {
		a := row(i)
		j := max(j0, i+1)
		for ; j+4 <= j1; j += 4 {
			s := dot4(a, row(j), row(j+1), row(j+2), row(j+3))
			for k, score := range s {
				emit(i, j+k, score)
			}
		}
		for ; j < j1; j++ {
			emit(i, j, dot4(a, row(j), a, a, a)[0])
		}
	}
}

// dot4 computes four dot products with separate accumulators, so that additions do not wait for each other.
func dot4(a, b0, b1, b2, b3 []float32) (s [4]float32) {
	b0, b1, b2, b3 = b0[:len(a)], b1[:len(a)], b2[:len(a)], b3[:len(a)]
	var s0, s1, s2, s3 float32
	for i, x := range a {
		s0 += x * b0[i]
		s1 += x * b1[i]
		s2 += x * b2[i]
		s3 += x * b3[i]
	}
	return [4]float32{s0, s1, s2, s3}
}

// pair is a comparison and its ground truth.
type pair struct {
	Fold  int
	Score float64
	Same  bool
}

// tenFold runs LFW's View 2 protocol. It returns each fold's accuracy at the threshold that is best on the
// other folds.
func tenFold(pairs []pair) []float64 {
	folds := 0
	for _, p := range pairs {
		folds = max(folds, p.Fold+1)
	}
	out := make([]float64, folds)
	for fold := range out {
		var training, test []pair
		for _, p := range pairs {
			if p.Fold == fold {
				test = append(test, p)
			} else {
				training = append(training, p)
			}
		}
		t := bestThreshold(training)
		right := 0
		for _, p := range test {
			if (p.Score >= t) == p.Same {
				right++
			}
		}
		out[fold] = float64(right) / float64(len(test))
	}
	return out
}

// bestThreshold returns the most accurate threshold, midway between two adjacent scores.
func bestThreshold(pairs []pair) float64 {
	pairs = append([]pair(nil), pairs...)
	sort.Slice(pairs, func(i, j int) bool { return pairs[i].Score > pairs[j].Score })
	right := 0 // at a threshold above all scores
	for _, p := range pairs {
		if !p.Same {
			right++
		}
	}
	best, at := right, math.Inf(1)
	for i, p := range pairs {
		if p.Same {
			right++
		} else {
			right--
		}
		if i+1 < len(pairs) && pairs[i+1].Score == p.Score || right <= best {
			continue
		}
		best, at = right, p.Score
		if i+1 < len(pairs) {
			at = (p.Score + pairs[i+1].Score) / 2
		}
	}
	return at
}

// areaUnderCurve returns the probability that a genuine pair scores above an impostor pair. Ties count half.
func areaUnderCurve(pairs []pair) float64 {
	pairs = append([]pair(nil), pairs...)
	sort.Slice(pairs, func(i, j int) bool { return pairs[i].Score < pairs[j].Score })
	var above, genuine, impostors float64
	for i := 0; i < len(pairs); {
		j, g, m := i, 0.0, 0.0
		for ; j < len(pairs) && pairs[j].Score == pairs[i].Score; j++ {
			if pairs[j].Same {
				g++
			} else {
				m++
			}
		}
		above += g * (impostors + m/2)
		genuine, impostors, i = genuine+g, impostors+m, j
	}
	return above / (genuine * impostors)
}

// binWidth is the resolution at which impostor scores are kept.
const binWidth = 1e-4

// histogram counts scores from -1 to 1, which are too many to keep in memory.
type histogram struct {
	Bins  []int64
	Total int64
}

// newHistogram returns an empty histogram.
func newHistogram() *histogram { return &histogram{Bins: make([]int64, int(2/binWidth)+1)} }

// Add counts a score.
func (h *histogram) Add(score float32) {
	i := int((float64(score) + 1) / binWidth)
	h.Bins[max(0, min(i, len(h.Bins)-1))]++
	h.Total++
}

// Merge adds the counts of o.
func (h *histogram) Merge(o *histogram) {
	for i, n := range o.Bins {
		h.Bins[i] += n
	}
	h.Total += o.Total
}

// Threshold returns the lowest bin edge that at most this share of the scores reaches.
func (h *histogram) Threshold(share float64) float64 {
	allowed := share * float64(h.Total)
	passing := int64(0)
	for i := len(h.Bins) - 1; i >= 0; i-- {
		if passing += h.Bins[i]; float64(passing) > allowed {
			return float64(i+1)*binWidth - 1
		}
	}
	return -1
}

// passing returns the share of scores at or above a threshold.
func passing(scores []float32, threshold float64) float64 {
	n := 0
	for _, s := range scores {
		if float64(s) >= threshold {
			n++
		}
	}
	return float64(n) / float64(len(scores))
}

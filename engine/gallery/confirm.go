package gallery

import (
	"cmp"
	"slices"
)

// contender is a template that its codes cannot rule out of a result.
type contender struct {
	number uint64
	high   float32 // upper bound of its similarity
}

// appendContenders names the rows of hits, so that they outlive the view.
func appendContenders(all []contender, hits []hit) []contender {
	for _, h := range hits {
		all = append(all, contender{h.segment.numbers[h.row], h.high})
	}
	return all
}

// confirm returns a probe's result, given its contenders. One that was removed meanwhile may have displaced another, so
// find is then asked for the contenders without it. The gallery itself may learn of that removal later than its source.
func (g *Gallery) confirm(p *probe, q Query, all []contender, find func(Query) ([]contender, error)) (probeResult, error) {
	for {
		best, gone, err := g.rank(p, &q, all)
		if err != nil || len(gone) == 0 {
			return best, err
		}
		skip := q.Skip
		q.Skip = func(number uint64) bool { return gone[number] || skip != nil && skip(number) }
		if all, err = find(q); err != nil {
			return nil, err
		}
	}
}

// rank compares the contenders by their vectors, the most promising first, until none of the rest can reach the best K.
// It also returns those that it found to be gone.
func (g *Gallery) rank(p *probe, q *Query, all []contender) (best probeResult, gone map[uint64]bool, err error) {
	slices.SortFunc(all, func(a, b contender) int { return cmp.Compare(b.high, a.high) })
	gone = map[uint64]bool{}
	for _, c := range all {
		if len(best) == q.K && max(-1, float64(c.high)) < best[q.K-1].Similarity {
			break
		}
		v, err := g.Vector(c.number)
		if err != nil {
			return nil, nil, err
		}
		if len(v) != g.Dimension {
			gone[c.number] = true
			continue
		}
		// Clamp, because templates have unit length only up to rounding.
		if one := (Candidate{c.number, max(-1, min(1, dot(v, p.vector)))}); one.Similarity >= q.Min {
			at, _ := slices.BinarySearchFunc(best, one, func(a, b Candidate) int {
				return cmp.Or(cmp.Compare(b.Similarity, a.Similarity), cmp.Compare(a.Number, b.Number))
			})
			best = slices.Insert(best, at, one)
			best = best[:min(len(best), q.K)]
		}
	}
	for _, c := range best {
		if there, _ := g.Contains(c.Number, nil); !there {
			gone[c.Number] = true
		}
	}
	return best, gone, nil
}

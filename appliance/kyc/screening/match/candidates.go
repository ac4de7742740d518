package match

import (
	"cmp"
	"slices"
)

const (
	// maxCandidates is the number of names compared word by word. Ten times as many found no further hits.
	maxCandidates = 300
	// maxPerEntry limits the candidates of one entry, so that its aliases do not displace other entries.
	maxPerEntry = 8
	// blockSize is the number of aliases whose evidence is summed at a time. Their sums fit into a core's cache.
	blockSize = 1 << 14
)

// credit is the evidence that a search term gives to the aliases that have one word.
type credit struct {
	aliases []int32 // ascending
	unit    int16   // the search term, counted from 1
	same    int16   // number of identical words
	bits    int32
}

// aliasMatch accumulates what an alias shares with the query name.
type aliasMatch struct {
	unit int16 // the last search term that matched; 0: none
	same int16
	bits int32
}

type candidate struct{ alias, bits int32 }

// findCandidates returns the listed names that share the most with the query name, given the credits of its terms.
func (ix *Index) findCandidates(s *scratch, asked *queryName, q *Query) []candidate {
	s.chosen = s.chosen[:0]
	if len(s.credits) == 0 {
		return nil
	}
	var many histogram
	least, years := int32(0), nearYears(q.Births)
	for first := int32(0); len(s.credits) > 0; first += blockSize {
		for _, at := range s.sumBlock(first) {
			f := s.found[at]
			s.found[at] = aliasMatch{}
			if f.bits < minNameBits && int(f.same) < asked.names {
				continue
			}
			bits, selected := ix.scoreTraits(s, asked, q, years, first+at)
			if bits += f.bits; selected && bits >= least {
				many[min(bits/oneBit, int32(len(many)-1))]++
				s.chosen = append(s.chosen, candidate{first + at, bits})
			}
		}
		least = many.cutOff()
	}

	all := slices.DeleteFunc(s.chosen, func(c candidate) bool { return c.bits < least })
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.bits, a.bits), cmp.Compare(a.alias, b.alias))
	})
	best, of := all[:0], map[alias]int{}
	for _, c := range all {
		if ix.aliases[c.alias].style&asked.style == 0 {
			continue
		}
		e := alias{entry: ix.aliases[c.alias].entry, style: ix.aliases[c.alias].style} // no reading displaces another
		if of[e]++; of[e] <= maxPerEntry {
			best = append(best, c)
		}
		if len(best) == maxCandidates {
			break
		}
	}
	return best
}

// sumBlock uses up the credits of the block of aliases that begins at first. It returns the positions in s.found that it has
// filled, which the caller must clear.
func (s *scratch) sumBlock(first int32) []int32 {
	touched, left := s.touched[:0], s.credits[:0]
	for _, c := range s.credits {
		n := 0
		for ; n < len(c.aliases) && c.aliases[n] < first+blockSize; n++ {
			at := c.aliases[n] - first
			f := &s.found[at]
			if f.unit == 0 {
				touched = append(touched, at)
			}
			if f.unit != c.unit { // else already matched by a more similar word
				*f = aliasMatch{c.unit, f.same + c.same, f.bits + c.bits}
			}
		}
		if c.aliases = c.aliases[n:]; len(c.aliases) > 0 {
			left = append(left, c)
		}
	}
	s.touched, s.credits = touched, left
	return touched
}

// histogram counts candidates by their whole bits.
type histogram [128]int32

// cutOff returns the evidence below which a candidate is not worth sorting. Further candidates can only raise it.
func (h *histogram) cutOff() int32 {
	least, n := int32(len(h)-1), int32(0)
	for ; least > 0 && n < 2*maxCandidates; least-- {
		n += h[least]
	}
	return least * oneBit
}

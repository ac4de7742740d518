package match

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match/word"
)

const (
	// maxCandidates is the number of names compared word by word. Ten times as many found no further hits.
	maxCandidates = 300
	// maxPerEntry limits the candidates of one entry, so that its aliases do not displace other entries.
	maxPerEntry = 8
)

// scratch holds the reusable buffers of one search.
type scratch struct {
	stamp   uint32
	found   []aliasMatch // indexed by alias
	rows    []row        // indexed by vocabulary word
	cells   []cell       // the rows' cells, one per search term
	touched []int32      // aliases that this search has matched
	chosen  []candidate
	edges   []wordPair
	counted []wordPair
	listed  []*word.Word // the words of the name being compared
	roles   []word.Kind  // and their roles
	parts   []Part       // score parts of the name being compared
}

// aliasMatch accumulates what an alias shares with the query name.
type aliasMatch struct {
	stamp uint32
	unit  int16 // the last search term that matched
	same  int16 // number of identical words
	bits  int32
}

// row locates a word's cells in this search.
type row struct{ stamp, at uint32 }

// cell holds the similarity of a listed word to a search term.
type cell struct {
	bits    int32
	entries int32 // entries with a word that is at least as similar
	word.Similarity
}

type candidate struct{ alias, bits int32 }

// Search returns the hits that reach the query's minimum score, are certain or fit, most likely first.
func (ix *Index) Search(ctx context.Context, q Query) ([]Hit, error) {
	least := q.Least
	if least == 0 {
		least = Note
	}
	s := ix.scratches.Get().(*scratch)
	defer ix.scratches.Put(s)
	best := map[int32]Hit{}
	for _, name := range q.Names {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for _, person := range ix.readings(q.Kind) {
			asked := ix.parseName(name, person)
			for _, c := range ix.findCandidates(s, &asked, &q) {
				of := ix.aliases[c.alias].entry
				h := ix.compare(s, &asked, c.alias, &q)
				if was, ok := best[of]; (h.Score >= least || h.Certain || h.Fits) && (!ok || isBetter(&h, &was)) {
					h.Parts = slices.Clone(h.Parts)
					best[of] = h
				}
			}
		}
	}
	ix.addDocumentHits(&q, best)
	hits := make([]Hit, 0, len(best))
	for _, h := range best {
		hits = append(hits, h)
	}
	slices.SortFunc(hits, func(a, b Hit) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.List, b.List), cmp.Compare(a.Entry, b.Entry))
	})
	return hits, nil
}

// isBetter reports whether a is the better of two hits on one entry. A name that alerts by itself is never
// hidden by a weak alias that scores higher. On a tie, the earlier alias wins.
func isBetter(a, b *Hit) bool {
	rank := func(h *Hit) int {
		switch {
		case !h.Weak && h.Certain:
			return 3
		case !h.Weak && h.Score >= Alert:
			return 2
		case h.Certain:
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Score, b.Score), cmp.Compare(b.Alias, a.Alias)) > 0
}

func (ix *Index) isSelected(q *Query, e *entry) bool {
	return (q.Kind == "" || q.Kind == e.Kind || e.Untyped) && (len(q.Lists) == 0 || slices.Contains(q.Lists, ix.lists[e.list].ID))
}

// findCandidates returns the listed names that share the most with the query name.
func (ix *Index) findCandidates(s *scratch, asked *queryName, q *Query) []candidate {
	s.stamp++
	s.cells, s.touched, s.chosen = s.cells[:0], s.touched[:0], s.chosen[:0]
	for u := range asked.units {
		ix.lookupTerm(s, asked, u)
		ix.lookupHalves(s, asked, u)
	}
	var many [128]int // histogram by whole bits
	for _, a := range s.touched {
		f := &s.found[a]
		if f.bits < minNameBits && int(f.same) < asked.names {
			continue
		}
		e := &ix.entries[ix.aliases[a].entry]
		if !ix.isSelected(q, e) || asked.person != (e.Kind == list.Person) {
			continue
		}
		c := candidate{a, f.bits + scoreFacts(q, e.Entry, nil).bits}
		many[min(max(0, c.bits/oneBit), int32(len(many)-1))]++
		s.chosen = append(s.chosen, c)
	}
	// Most candidates have too little in common with the query to be worth sorting.
	least, n := len(many)-1, 0
	for ; least > 0 && n < 2*maxCandidates; least-- {
		n += many[least]
	}
	all := slices.DeleteFunc(s.chosen, func(c candidate) bool { return c.bits < int32(least)*oneBit })
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.bits, a.bits), cmp.Compare(a.alias, b.alias))
	})
	of := map[int32]int{}
	all = slices.DeleteFunc(all, func(c candidate) bool {
		e := ix.aliases[c.alias].entry
		of[e]++
		return of[e] > maxPerEntry
	})
	return all[:min(len(all), maxCandidates)]
}

// lookupTerm finds the names that have a word similar to a search term.
func (ix *Index) lookupTerm(s *scratch, asked *queryName, u int) {
	unit := &asked.units[u]
	near := ix.vocabulary.FindSimilar(&unit.Word)
	names, counted := 0, 0
	for _, n := range near {
		for ; counted < len(near) && near[counted].Percent >= n.Percent; counted++ {
			names += int(ix.names[near[counted].ID])
		}
		c := cell{ix.rarity(names) - matchPenalty(n.Similarity), int32(min(names, ix.total)), n.Similarity}
		if unit.words == 2 {
			if c.bits -= rejoined; n.How == word.Typo {
				break
			}
		}
		if c.bits = limitBits(c.bits, unit.Kind); unit.Text == servant {
			c.bits = min(c.bits, sameInitial) // it only looks rare, because it is usually joined with the next word
		}
		if c.bits < -otherWord || n.How == word.Letter {
			continue // too different to be the same word; pairWords adds the initials
		}
		r := &s.rows[n.ID]
		if r.stamp != s.stamp {
			*r = row{s.stamp, uint32(len(s.cells))}
			s.cells = append(s.cells, make([]cell, len(asked.units))...)
		}
		s.cells[int(r.at)+u] = c
		if c.bits <= 0 {
			continue
		}
		same := 0
		if n.How == word.Same {
			same = unit.words
		}
		s.credit(ix.postings.lookup(n.ID), u, c.bits, same)
	}
}

// lookupHalves finds the names that may write a search term as two words: Deutschebank.
func (ix *Index) lookupHalves(s *scratch, asked *queryName, u int) {
	unit := &asked.units[u]
	if unit.words > 1 || unit.Loose || unit.Kind != word.Name {
		return
	}
	for i := 2; i < len(unit.Text)-1; i++ {
		a, ok := ix.vocabulary.Find(word.Text{Latin: unit.Text[:i]})
		if !ok {
			continue
		}
		b, ok := ix.vocabulary.Find(word.Text{Latin: unit.Text[i:]})
		if !ok {
			continue
		}
		rarer := a
		if ix.names[b] < ix.names[a] {
			rarer = b
		}
		for _, alias := range ix.postings.lookup(rarer) {
			words := ix.wordsOf(alias)
			if j := slices.Index(words, a); j >= 0 && j+1 < len(words) && words[j+1] == b {
				s.credit([]int32{alias}, u, ix.rarity(int(ix.names[rarer])), 1)
			}
		}
	}
}

// credit adds the evidence for search term u to the aliases, and the number of identical words.
func (s *scratch) credit(aliases []int32, u int, bits int32, same int) {
	for _, a := range aliases {
		f := &s.found[a]
		if f.stamp != s.stamp {
			*f = aliasMatch{stamp: s.stamp, unit: -1}
			s.touched = append(s.touched, a)
		}
		if f.unit != int16(u) { // else already matched by a more similar word
			f.unit = int16(u)
			f.bits += bits
			f.same += int16(same)
		}
	}
}

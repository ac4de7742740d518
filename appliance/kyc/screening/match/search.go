package match

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/screening/match/word"
)

// scratch holds the reusable buffers of one search.
type scratch struct {
	stamp   uint32
	found   []aliasMatch // indexed by alias within a block
	groups  []groupScore // indexed like Index.groups
	credits []credit     // those of a term are adjacent, most similar first
	rows    []row        // indexed by vocabulary word
	cells   []cell       // the rows' cells, one per search term
	touched []int32      // positions in found
	chosen  []candidate
	edges   []wordPair
	counted []wordPair
	listed  []*word.Word // the words of the name being compared
	roles   []word.Kind  // and their roles
	parts   []Part       // score parts of the name being compared
}

// row locates a word's cells in this search.
type row struct{ stamp, at uint32 }

// cell holds the similarity of a listed word to a search term.
type cell struct {
	bits    int32
	entries int32 // entries with a word that is at least as similar
	word.Similarity
}

// Search returns the hits that reach the query's minimum score, are certain or fit, most likely first.
func (ix *Index) Search(ctx context.Context, q Query) ([]Hit, error) {
	least := q.Least
	if least == 0 {
		least = Note
	}
	s := ix.scratches.Get().(*scratch)
	defer ix.scratches.Put(s)
	best := map[int32]Hit{}
	usual := map[int32]Hit{} // of the normalised readings alone
	known := similarWords{}
	for _, name := range q.Names {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for _, person := range [...]bool{true, false} {
			if !ix.needsReading(q.Kind, person) {
				continue
			}
			for _, read := range askedReadingsOf(ix.vocabulary.Reader, name, person) {
				asked := ix.parseName(name, read, person)
				ix.lookupName(s, &asked, known)
				ix.compareAll(s, &asked, &q, ix.findIdentical(&q, read.words, person), func(a alias, h Hit) {
					if h.Score >= least || h.Certain || h.Fits {
						keepBetter(best, a.entry, h)
					}
					if read.style&a.style&normalised != 0 && (h.Score >= min(least, Note) || h.Certain) {
						keepBetter(usual, a.entry, h)
					}
				})
			}
		}
	}
	for of, h := range best {
		if u, found := usual[of]; found && isBetter(&h, &u) {
			h.Usual = u.Parts
			best[of] = h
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

// compareAll compares a query name with its candidates, and with the aliases that have the same words. A hit's Parts are valid only
// during the call of do.
func (ix *Index) compareAll(s *scratch, asked *queryName, q *Query, identical []int32, do func(alias, Hit)) {
	for _, a := range identical {
		do(ix.aliases[a], ix.compare(s, asked, a, q, true))
	}
	for _, c := range ix.findCandidates(s, asked, q) {
		if _, done := slices.BinarySearch(identical, c.alias); !done {
			do(ix.aliases[c.alias], ix.compare(s, asked, c.alias, q, false))
		}
	}
}

// keepBetter stores a hit on an entry, unless there is one as good.
func keepBetter(best map[int32]Hit, entry int32, h Hit) {
	if was, found := best[entry]; !found || isBetter(&h, &was) {
		h.Parts = slices.Clone(h.Parts)
		best[entry] = h
	}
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

// lookupName finds the words that are similar to those of a query name. It fills the cells and the credits.
func (ix *Index) lookupName(s *scratch, asked *queryName, known similarWords) {
	s.stamp++
	s.cells, s.credits = s.cells[:0], s.credits[:0]
	for u := range asked.units {
		ix.lookupTerm(s, asked, u, known.find(ix.vocabulary, &asked.units[u].Word))
		ix.lookupHalves(s, asked, u)
	}
}

// similarWords remembers the similar words during one search, because the names of a query and their readings share most words.
type similarWords map[wordKey][]word.Neighbour

type wordKey struct {
	word.Text
	word.Kind
}

func (known similarWords) find(v *word.Vocabulary, w *word.Word) []word.Neighbour {
	key := wordKey{word.Text{Latin: w.Text, Loose: w.Loose}, w.Kind}
	near, found := known[key]
	if !found {
		near = v.FindSimilar(w)
		known[key] = near
	}
	return near
}

// lookupTerm credits the names that have one of the words near a search term.
func (ix *Index) lookupTerm(s *scratch, asked *queryName, u int, near []word.Neighbour) {
	unit := &asked.units[u]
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
		var both []int32
		for _, alias := range ix.postings.lookup(rarer) {
			words := ix.wordsOf(alias)
			if j := slices.Index(words, a); j >= 0 && j+1 < len(words) && words[j+1] == b {
				both = append(both, alias)
			}
		}
		s.credit(both, u, ix.rarity(int(ix.names[rarer])), 1)
	}
}

// credit records the evidence for search term u in the aliases, and the number of identical words.
func (s *scratch) credit(aliases []int32, u int, bits int32, same int) {
	s.credits = append(s.credits, credit{aliases, int16(u + 1), int16(same), bits})
}

package match

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/screening/match/word"
)

// Subindex searches a subset of an index's entries, such as the changed entries. It rules out most people in
// a fraction of the time of a full search. It is safe for concurrent searches.
type Subindex struct {
	all    *Index
	some   *Index // nil if the subset is too large for a first pass to pay
	wanted []bool // indexed like all.entries
}

// maxSubset is the most entries for which a Subindex has an index of its own, unless they are under a quarter
// of all. A larger one would nearly double the memory and the time of a search.
const maxSubset = 50_000

// Subindex returns a Subindex for the given entries, which must also be in the index.
func (ix *Index) Subindex(ctx context.Context, lists []List) (*Subindex, error) {
	w, n := &Subindex{all: ix, wanted: make([]bool, len(ix.entries))}, 0
	for _, l := range lists {
		n += len(l.Entries)
		for j := range l.Entries {
			if i, found := ix.findEntry(l.ID, l.Entries[j].ID); found {
				w.wanted[i] = true
			}
		}
	}
	if n > max(maxSubset, len(ix.entries)/4) {
		return w, nil
	}
	some, err := buildIndex(ctx, ix.vocabulary.Reader, lists)
	if err != nil {
		return nil, err
	}
	w.some = some
	// Use the list sizes and word frequencies of the full index.
	some.total = ix.total
	for i, l := range some.lists {
		if at := slices.IndexFunc(ix.lists, func(o List) bool { return o.ID == l.ID }); at >= 0 {
			some.sizes[i] = ix.sizes[at]
		}
	}
	for i := range some.vocabulary.Len() {
		of := some.vocabulary.At(int32(i))
		names := int32(0)
		if id, known := ix.vocabulary.Find(word.Text{Latin: of.Text, Loose: of.Loose}); known {
			names = ix.names[id]
		}
		some.names = append(some.names, names)
	}
	return w, nil
}

// prefilterMargin is how much lower the first pass may score than the full search, because word rarities and
// the order of pairs can differ.
const prefilterMargin = 0.1

// Search returns the hits of the full index on the subset's entries that reach the query's minimum score or are certain. It
// leaves out those that merely fit: they are no alerts, and each would cost a full search.
func (w *Subindex) Search(ctx context.Context, q Query) ([]Hit, error) {
	least := q.Least
	if least == 0 {
		least = Note
	}
	if w.some != nil {
		q.Least = least - prefilterMargin
		hits, err := w.some.Search(ctx, q)
		if err != nil || !slices.ContainsFunc(hits, func(h Hit) bool { return h.Score >= q.Least || h.Certain || h.fitsWholly() }) {
			return nil, err
		}
	}
	q.Least = least
	hits, err := w.all.Search(ctx, q)
	return slices.DeleteFunc(hits, func(h Hit) bool {
		i, _ := w.all.findEntry(h.List, h.Entry)
		return !w.wanted[i] || (h.Score < least && !h.Certain)
	}), err
}

// fitsWholly reports whether a name fits with no word left over. The full search may pair its words so that it is certain.
func (h *Hit) fitsWholly() bool {
	return h.Fits && !slices.ContainsFunc(h.Parts, func(p Part) bool { return p.How == Alone })
}

// findEntry returns the position of an entry in ix.entries, and whether it is there.
func (ix *Index) findEntry(list, id string) (int, bool) {
	return slices.BinarySearchFunc(ix.entries, id, func(e entry, id string) int {
		return cmp.Or(cmp.Compare(ix.lists[e.list].ID, list), cmp.Compare(e.ID, id))
	})
}

package match

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match/word"
)

// Index is an index of all names on a set of lists. It is safe for concurrent searches.
type Index struct {
	lists      []List // the lists, without their entries
	entries    []entry
	aliases    []alias
	words      []int32 // words of all aliases, concatenated
	vocabulary *word.Vocabulary
	postings   postings           // word → aliases
	wordSets   []wordSet          // sorted
	names      []int32            // entries per word; counted over all lists, also in a Subindex
	total      int                // number of entries
	sizes      []listSize         // indexed like lists
	documents  map[string][]int32 // number → entries
	traits     []traits           // indexed like aliases
	groups     []*entry           // one entry for each groupKey
	kinds      []entryKind        // those that some entry has
	scratches  sync.Pool
}

type entry struct {
	*list.Entry
	list int32
}

func (e *entry) isPerson() bool { return e.Kind == list.Person }

// alias is one reading of a name of an entry.
type alias struct {
	entry int32
	first uint32 // index of its first word
	name  uint16 // index into the entry's names, of which a list has at most 10,000
	style style
}

// postings maps each word to the aliases that contain it.
type postings struct {
	first   []uint32 // start offset per word, plus the end
	aliases []int32
}

func (p *postings) lookup(word int32) []int32 { return p.aliases[p.first[word]:p.first[word+1]] }

// New builds an index of the lists. It retains their entries.
func New(ctx context.Context, lists []List) (*Index, error) {
	r, err := word.NewReader()
	if err != nil {
		return nil, err
	}
	ix, err := buildIndex(ctx, r, lists)
	if err != nil {
		return nil, err
	}
	ix.countWords()
	return ix, nil
}

func buildIndex(ctx context.Context, r *word.Reader, lists []List) (*Index, error) {
	ix := &Index{vocabulary: word.NewVocabulary(r), documents: map[string][]int32{}}
	// Results must not depend on the order of lists and entries.
	lists = slices.SortedFunc(slices.Values(lists), func(a, b List) int { return cmp.Compare(a.ID, b.ID) })
	entries, names := 0, 0
	for _, l := range lists {
		entries += len(l.Entries)
		for j := range l.Entries {
			names += len(l.Entries[j].Names)
		}
	}
	ix.entries, ix.aliases = make([]entry, 0, entries), make([]alias, 0, names)
	for i, l := range lists {
		ix.lists = append(ix.lists, List{ID: l.ID, Version: l.Version})
		ix.sizes = append(ix.sizes, measureList(l.Entries))
		first := len(ix.entries)
		for j := range l.Entries {
			ix.entries = append(ix.entries, entry{list: int32(i), Entry: &l.Entries[j]})
		}
		slices.SortFunc(ix.entries[first:], func(a, b entry) int {
			if order := cmp.Compare(a.ID, b.ID); order != 0 {
				return order
			}
			return slices.Compare(a.Sum[:], b.Sum[:])
		})
	}
	for i := range ix.entries {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		e := &ix.entries[i]
		for _, d := range e.Documents {
			number := extractNumber(d.Number)
			for _, n := range []string{normaliseNumber(d.Number), normaliseNumber(number), normaliseNumber(trimLabel(number))} {
				if have := ix.documents[n]; n != "" && (len(have) == 0 || have[len(have)-1] != int32(i)) {
					ix.documents[n] = append(have, int32(i))
				}
			}
		}
		for j, n := range e.Names {
			for _, read := range listedReadingsOf(r, n.Text, e.isPerson()) {
				ix.aliases = append(ix.aliases, alias{int32(i), uint32(len(ix.words)), uint16(j), read.style})
				for _, t := range read.words {
					ix.words = append(ix.words, ix.vocabulary.Add(t))
				}
			}
		}
	}
	ix.buildPostings()
	ix.buildWordSets()
	ix.addTraits()
	ix.scratches.New = func() any {
		return &scratch{
			found:  make([]aliasMatch, min(len(ix.aliases), blockSize)),
			rows:   make([]row, ix.vocabulary.Len()),
			groups: make([]groupScore, len(ix.groups)),
		}
	}
	return ix, nil
}

// wordsOf returns the words of an alias.
func (ix *Index) wordsOf(a int32) []int32 {
	end := len(ix.words)
	if int(a)+1 < len(ix.aliases) {
		end = int(ix.aliases[a+1].first)
	}
	return ix.words[ix.aliases[a].first:end]
}

// buildPostings fills the postings. A name that repeats a word is listed once.
func (ix *Index) buildPostings() {
	p := &ix.postings
	p.first = make([]uint32, ix.vocabulary.Len()+1)
	each := func(do func(w, a int32)) {
		for a := range ix.aliases {
			words := ix.wordsOf(int32(a))
			for i, w := range words {
				if !slices.Contains(words[:i], w) {
					do(w, int32(a))
				}
			}
		}
	}
	each(func(w, _ int32) { p.first[w+1]++ })
	for i := range p.first[1:] {
		p.first[i+1] += p.first[i]
	}
	p.aliases = make([]int32, p.first[len(p.first)-1])
	next := slices.Clone(p.first)
	each(func(w, a int32) { p.aliases[next[w]] = a; next[w]++ })
}

package word

import (
	"cmp"
	"math/bits"
	"slices"
)

// Vocabulary holds the distinct words of many names. Once all words are added, it is safe for concurrent
// searches.
type Vocabulary struct {
	*Reader
	words    []Word
	ids      map[Text]int32
	keys     keyChains
	families map[int16][]int32
	text     lengthBuckets
}

// NewVocabulary returns an empty vocabulary.
func NewVocabulary(r *Reader) *Vocabulary {
	return &Vocabulary{Reader: r, ids: map[Text]int32{}, keys: newKeyChains(), families: map[int16][]int32{}}
}

// These prefixes distinguish the kinds of key in Vocabulary.keys.
const (
	bySound    = 's'
	bySkeleton = 'b'
	byReading  = 'm'
)

// Add adds a word if it is new, and returns its ID. IDs start at 0.
func (v *Vocabulary) Add(t Text) int32 {
	id, known := v.ids[t]
	if known {
		return id
	}
	id = int32(len(v.words))
	v.ids[t] = id
	w := v.Word(t)
	v.words = append(v.words, w)
	v.keys.add(bySound, w.Sound, id)
	v.keys.add(bySkeleton, w.Skeleton, id)
	for _, p := range w.readings {
		v.keys.add(byReading, p, id)
	}
	for _, f := range w.families {
		v.families[f] = append(v.families[f], id)
	}
	if !w.Loose {
		v.text.add(w.Text, id)
	}
	return id
}

// Find returns the ID of a word, and whether it is known.
func (v *Vocabulary) Find(t Text) (id int32, known bool) {
	id, known = v.ids[t]
	return id, known
}

// Len is the number of words.
func (v *Vocabulary) Len() int { return len(v.words) }

// At returns the word with the given ID.
func (v *Vocabulary) At(id int32) *Word { return &v.words[id] }

// Neighbour is a word that is similar to a searched word.
type Neighbour struct {
	ID int32
	Similarity
}

// FindSimilar returns all words similar to w, most similar first.
func (v *Vocabulary) FindSimilar(w *Word) []Neighbour {
	ids := v.keys.appendIDs(make([]int32, 0, 16), bySound, w.Sound)
	ids = v.keys.appendIDs(ids, bySkeleton, w.Skeleton)
	for _, p := range w.readings {
		ids = v.keys.appendIDs(ids, byReading, p)
	}
	for _, f := range w.families {
		ids = append(ids, v.families[f]...)
	}
	if !w.Loose {
		ids = v.text.appendSimilar(ids, w.Text)
	}
	slices.Sort(ids)

	var out []Neighbour
	for _, id := range slices.Compact(ids) {
		if l := w.Compare(&v.words[id]); l.Percent > 0 {
			out = append(out, Neighbour{id, l})
		}
	}
	slices.SortFunc(out, func(a, b Neighbour) int {
		return cmp.Or(cmp.Compare(b.Percent, a.Percent), cmp.Compare(a.ID, b.ID))
	})
	return out
}

// lengthBuckets groups words by length, which a typo rarely changes much.
type lengthBuckets [maxWordLen + 1]bucket

type bucket struct {
	letters []uint64 // letter set of each word
	ids     []int32
	text    []byte // all words, concatenated
}

func (s *lengthBuckets) add(text string, id int32) {
	f := &s[len(text)]
	f.letters, f.ids, f.text = append(f.letters, letterSet(text)), append(f.ids, id), append(f.text, text...)
}

// letterSet returns one bit for each letter of a word, and another for each repeated letter. An edit changes
// at most two bits.
func letterSet(text string) (set uint64) {
	for i := range len(text) {
		bit := uint64(1) << (text[i] & 31)
		if set&bit != 0 {
			bit <<= 32
		}
		set |= bit
	}
	return set
}

// maxEdits returns the number of edits tolerated in a word of the given length.
func maxEdits(length int) int {
	switch {
	case length < 3:
		return 0
	case length < 6:
		return 1
	case length < 9:
		return 2
	}
	return 3
}

// appendSimilar appends the words within maxEdits of text, including text itself.
func (s *lengthBuckets) appendSimilar(ids []int32, text string) []int32 {
	most := maxEdits(len(text))
	if most == 0 {
		return ids
	}
	p, letters := newPattern(text), letterSet(text)
	for n := max(1, len(text)-most); n <= min(maxWordLen, len(text)+most); n++ {
		f, differing := &s[n], 2*most-max(n-len(text), len(text)-n)
		for i := skipUnlike(f.letters, 0, letters, differing); i < len(f.letters); i = skipUnlike(f.letters, i+1, letters, differing) {
			if p.editDistance(f.text[i*n:(i+1)*n]) <= most {
				ids = append(ids, f.ids[i])
			}
		}
	}
	return ids
}

// skipUnlike returns the position, from i on, of the first set that differs from letters in at most the given number of bits.
// Inlined, its loop would spill registers.
//
//go:noinline
func skipUnlike(sets []uint64, i int, letters uint64, most int) int {
	for n, set := range sets[i:] {
		if bits.OnesCount64(set^letters) <= most {
			return i + n
		}
	}
	return len(sets)
}

package match

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/screening/match/word"
)

// A normalisation looks at a word's neighbours, so it can read two orders of one name differently. This file keeps that from losing a
// match: a name is also indexed and searched as its plain words, and a name with the same words is found without any scoring.

// style says how a name was read. Most names read alike in both styles. Only readings with a style in common are scored.
type style uint8

const (
	normalised style = 1 << iota
	plain
)

// reading is a name as words.
type reading struct {
	words []word.Text
	style style
}

// readingsOf returns the distinct ways to read a name as words.
func readingsOf(r *word.Reader, name string, person bool) []reading {
	words := r.SplitPlain(name)
	if usual := r.Normalise(words, person); !slices.Equal(usual, words) {
		return []reading{{usual, normalised}, {words, plain}}
	}
	return []reading{{words, normalised | plain}}
}

// askedReadingsOf adds to the readings of a doubled word that word alone, because a person with one name has it in both fields of a form.
func askedReadingsOf(r *word.Reader, name string, person bool) []reading {
	all := readingsOf(r, name, person)
	if words := all[0].words; person && len(words) == 2 && words[0] == words[1] {
		all = append(all, reading{words[:1], all[0].style})
	}
	return all
}

// listedReadingsOf adds to the readings of a person's name its spoken order, and those of an MRZ, which drops dots and digits, writes Ü
// as UE, and cuts a long name. An MRZ's readings have no style, so only the same words find them.
func listedReadingsOf(r *word.Reader, name string, person bool) []reading {
	all := readingsOf(r, name, person)
	if surname, given, found := strings.Cut(name, ","); found && person && slices.ContainsFunc(all[0].words, isServant) {
		// In MAJEED, Abdul, the two halves of one name meet only in the spoken order.
		spoken := r.Normalise(r.SplitPlain(given+" "+surname), person)
		if !haveSameWords(spoken, all[0].words) {
			all = append(all, reading{spoken, normalised})
		}
	}
	isChanged := func(c rune) bool {
		return c > unicode.MaxASCII || !(unicode.IsLetter(c) || strings.ContainsRune(" ,-'", c))
	}
	if !person || (len(name) < passportChars-1 && !strings.ContainsFunc(name, isChanged)) {
		return all
	}
	for _, h := range HoldersOf(name) {
		printed := h.passportName()
		words := r.SplitPlain(printed)
		if len(words) > 0 && !slices.ContainsFunc(all, func(o reading) bool { return haveSameWords(o.words, words) }) {
			all = append(all, reading{words: words})
		}
		if printed != "" && len(printed) < passportChars-len("<<") {
			break // It was not cut, so the other order has the same words.
		}
	}
	return all
}

func isServant(t word.Text) bool { return strings.HasPrefix(t.Latin, servant) }

func haveSameWords(a, b []word.Text) bool {
	byText := func(x, y word.Text) int { return cmp.Compare(x.Latin, y.Latin) }
	return len(a) == len(b) && slices.Equal(slices.SortedFunc(slices.Values(a), byText), slices.SortedFunc(slices.Values(b), byText))
}

// isLatin reports whether a name has no letter of another script.
func isLatin(name string) bool {
	return !strings.ContainsFunc(name, func(c rune) bool { return unicode.IsLetter(c) && !unicode.In(c, unicode.Latin, unicode.Common) })
}

// wordSet files an alias under a hash of its words.
type wordSet struct {
	hash  uint32
	alias int32
}

// hashWords returns the same hash for any order of the words.
func hashWords(ids []int32) (sum uint32) {
	const golden = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio
	for _, id := range ids {
		x := uint64(id+1) * golden
		sum += uint32((x ^ x>>32) * golden >> 32)
	}
	return sum
}

// buildWordSets fills the word sets of all aliases.
func (ix *Index) buildWordSets() {
	ix.wordSets = make([]wordSet, len(ix.aliases))
	for a := range ix.wordSets {
		ix.wordSets[a] = wordSet{hashWords(ix.wordsOf(int32(a))), int32(a)}
	}
	slices.SortFunc(ix.wordSets, func(a, b wordSet) int { return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.alias, b.alias)) })
}

// findIdentical returns the aliases that a query selects, and that have exactly these words in any order.
func (ix *Index) findIdentical(q *Query, words []word.Text, person bool) (all []int32) {
	if len(words) == 0 {
		return nil
	}
	ids := make([]int32, len(words))
	for i, t := range words {
		var known bool
		if ids[i], known = ix.vocabulary.Find(t); !known {
			return nil
		}
	}
	slices.Sort(ids)

	hash := hashWords(ids)
	at, _ := slices.BinarySearchFunc(ix.wordSets, hash, func(s wordSet, hash uint32) int { return cmp.Compare(s.hash, hash) })
	for _, s := range ix.wordSets[at:] {
		if s.hash != hash {
			break
		}
		e := &ix.entries[ix.aliases[s.alias].entry]
		if ix.isSelected(q, e) && e.isPerson() == person && slices.Equal(ids, slices.Sorted(slices.Values(ix.wordsOf(s.alias)))) {
			all = append(all, s.alias)
		}
	}
	return all
}

package match

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/screening/match/word"
)

// wordPair pairs query words with listed words.
type wordPair struct {
	cell
	at, asked     int
	listed, words int
}

// alignment is the comparison of a query name with a listed name, word by word.
type alignment struct {
	asked    *queryName
	listed   []*word.Word
	roles    []word.Kind        // of the listed words
	did, had [maxWords + 1]bool // query words and listed words that are already paired
	parts    []Part
	bits     int32
	common   int32 // number of entries from which a word is common

	pairs, initials       int        // pairs of identifying words, and those of them with an initial
	slips                 int        // pairs of short words that are not identical
	vague                 int        // pairs that many names would form: enough in a complete name, but not in a part
	typos                 int        // pairs with more than a slight typo
	listedInitials        int        // whole query words that are paired with an initial of the entry
	counted               []wordPair // the pairs of whole words
	inexact, doubtful     bool       // a pair is not identical; a pair may well be two names
	conflicts             int        // words that contradict each other
	otherNumber           bool       // Fund II and Fund III, junior and senior
	onlyAsked, onlyListed int        // identifying words without a counterpart
	onlyListedGeneric     int
	lacksFirst            bool // the entry has no counterpart for the query's first word
}

// compare scores a query name against a listed name. The hit's Parts are overwritten by the next call. sameWords says that both have
// the same words, which makes them identical however these are paired.
func (ix *Index) compare(s *scratch, asked *queryName, alias int32, q *Query, sameWords bool) Hit {
	e := &ix.entries[ix.aliases[alias].entry]
	ids := ix.wordsOf(alias)
	ids = ids[:min(len(ids), maxWords)]
	s.listed, s.roles = s.listed[:0], s.roles[:0]
	for _, id := range ids {
		w := ix.vocabulary.At(id)
		s.listed, s.roles = append(s.listed, w), append(s.roles, w.Kind)
	}
	assignRoles(s.roles, asked.person)
	ix.pairWords(s, asked, ids)
	a := alignment{asked: asked, listed: s.listed, roles: s.roles, parts: s.parts[:0], counted: s.counted[:0], common: ix.commonEntries()}
	for _, x := range s.edges {
		a.addPair(x)
	}
	a.addUnpaired()
	s.counted = a.counted

	h := Hit{List: ix.lists[e.list].ID, Version: ix.lists[e.list].Version, Matcher: Version, Entry: e.ID, Alias: int(ix.aliases[alias].name), Parts: a.parts}
	defer func() { s.parts = h.Parts[:0] }()
	h.Weak = e.Names[h.Alias].Weak
	identical := sameWords || (a.isComplete() && !a.inexact)
	inside := ix.isInside(&a, q.Kind, e.Kind)
	if a.bits < minNameBits && !identical && !inside {
		return Hit{Parts: h.Parts}
	}
	f := scoreFacts(q, e.Entry, &h)
	how, bits := a.judge(ix.fitBits(e), f)
	if inside && !f.otherBirth {
		how = Fits
		bits = a.judgeInside(ix.fitBits(e))
	}
	if how != "" {
		h.Parts = append(h.Parts, Part{What: Name, How: how, Listed: a.describeFrequency(how), Bits: float64(bits) / oneBit})
	}
	h.Score = score(a.bits + bits + f.bits)
	h.Certain = identical && f.birth >= 0
	h.Fits = how == Fits || how == OneWord
	return h
}

func (a *alignment) add(how MatchType, asked, listed string, bits int32) {
	a.bits += bits
	a.parts = append(a.parts, Part{What: Word, How: how, Asked: asked, Listed: listed, Bits: float64(bits) / oneBit})
}

// addPair adds a pair, unless one of its words is taken.
func (a *alignment) addPair(x wordPair) {
	lastAsked, lastListed := x.at+x.asked-1, x.listed+x.words-1
	if a.did[x.at] || a.did[lastAsked] || a.had[x.listed] || a.had[lastListed] {
		return
	}
	w, v := &a.asked.words[x.at], a.listed[x.listed]
	if x.asked == 1 && x.words == 1 && !identifies(w.Kind) && identifies(a.roles[x.listed]) && x.How != word.Same {
		return // a title or legal form does not stand for a name that resembles it
	}
	if !a.asked.person && w.Numeral && v.Numeral && x.How != word.Same {
		return
	}
	a.did[x.at], a.did[lastAsked], a.had[x.listed], a.had[lastListed] = true, true, true, true
	asked, listed := w.Text, v.Text
	if x.asked == 2 {
		asked += " " + a.asked.words[lastAsked].Text
	}
	if x.words == 2 {
		listed += " " + a.listed[lastListed].Text
	}
	if x.asked == 1 && !identifies(w.Kind) {
		a.add(matchTypes[x.How], asked, listed, 0)
		return
	}
	if a.pairs++; x.How == word.Letter {
		if a.initials++; v.Kind == word.Initial {
			a.listedInitials++
		}
	} else if a.pairs > 1 {
		x.bits -= together
	}
	if x.entries > 0 {
		a.counted = append(a.counted, x)
	}
	a.inexact = a.inexact || x.How != word.Same
	if x.How == word.Typo && x.Percent < slightPercent {
		a.typos++
	}
	single := x.asked+x.words == 2
	switch {
	case x.How == word.Same:
	case a.asked.person && x.How == word.Typo && word.DifferInGender(asked, listed):
		a.pairs, a.conflicts = a.pairs-1, a.conflicts+1
	case x.How != word.Letter && x.Percent < minFitPercent, x.How == word.Typo && a.asked.person && word.AreShortNames(w, v):
		a.doubtful = true
	case !a.asked.person && w.Loose == v.Loose && max(len(asked), len(listed)) < 4: // acronyms have no other spellings
		a.doubtful, x.bits = true, min(x.bits, looseWord)
	case x.How == word.Typo && max(len(asked), len(listed)) < 6:
		a.slips++
	case (x.How == word.Spelling || x.How == word.Nickname) && single && word.AreShortNames(w, v):
		a.slips, x.bits = a.slips+1, min(x.bits, looseWord)
	case single && word.MatchVaguely(w, v, x.How):
		a.vague, x.bits = a.vague+1, min(x.bits, looseWord)
	}
	a.add(matchTypes[x.How], asked, listed, x.bits)
}

// addUnpaired penalises the remaining words. Two different words cost more than a word that only one side has.
func (a *alignment) addUnpaired() {
	var restAsked, restListed [maxWords]int
	asked, listed := restAsked[:0], restListed[:0]
	for j, role := range a.roles {
		if !a.had[j] && identifies(role) {
			listed = append(listed, j)
		}
	}
	for i := range a.asked.words {
		w := &a.asked.words[i]
		if a.did[i] {
			continue
		}
		if j := a.findOtherGeneration(w); j >= 0 {
			a.conflicts, a.otherNumber = a.conflicts+1, true
			a.add(Different, w.Text, a.listed[j].Text, -otherWord)
		}
		if a.asked.spare[i] || !identifies(w.Kind) {
			continue
		}
		if k := slices.IndexFunc(listed, func(j int) bool { return word.Abbreviates(w, a.listed[j], a.asked.person) }); k >= 0 {
			a.addCut(w.Text, a.listed[listed[k]].Text)
			listed = slices.Delete(listed, k, k+1)
		} else {
			asked = append(asked, i)
		}
	}
	for _, i := range asked {
		w := &a.asked.words[i]
		if len(listed) == 0 {
			a.onlyAsked, a.lacksFirst = a.onlyAsked+1, a.lacksFirst || i == 0
			a.add(Alone, w.Text, "", -moreAsked)
			continue
		}
		k := max(0, slices.IndexFunc(listed, func(j int) bool { return a.roles[j] == w.Kind }))
		a.conflicts++
		a.otherNumber = a.otherNumber || (a.isNumber(w) && a.isNumber(a.listed[listed[k]]))
		a.add(Different, w.Text, a.listed[listed[k]].Text, -otherWord)
		listed = slices.Delete(listed, k, k+1)
	}
	for _, j := range listed {
		cost := int32(moreListed)
		if a.roles[j] == word.Generic || a.asked.person && a.onlyListed > 0 {
			cost = moreUsual
		}
		if a.onlyListed++; a.roles[j] == word.Generic {
			a.onlyListedGeneric++
		}
		a.add(Alone, "", a.listed[j].Text, -cost)
	}
}

// isNumber reports whether a word tells the members of a series apart.
func (a *alignment) isNumber(w *word.Word) bool {
	return w.Kind == word.Number || (!a.asked.person && (w.Kind == word.Initial || w.Numeral))
}

func (a *alignment) addCut(asked, listed string) {
	a.pairs, a.inexact = a.pairs+1, true
	a.doubtful = a.doubtful || a.asked.person && min(len(asked), len(listed)) < 4 && asked != servant // Ali is not Alisher
	a.add(Cut, asked, listed, cutWord)
}

// findOtherGeneration returns the unpaired listed word that contradicts a suffix such as Jr, or -1.
func (a *alignment) findOtherGeneration(w *word.Word) int {
	if w.Generation() == 0 {
		return -1
	}
	for j, v := range a.listed {
		if g := v.Generation(); !a.had[j] && g != 0 && g != w.Generation() {
			return j
		}
	}
	return -1
}

// isComplete reports whether every identifying word of both names has its counterpart.
func (a *alignment) isComplete() bool {
	return a.pairs > 0 && a.conflicts == 0 && a.onlyAsked == 0 && a.onlyListed == 0
}

// judge returns what the names say as a whole, beyond the sum of their words. Words alone cannot tell a person
// who omits a middle name from one who shares two words of three with an entry, but only the first is a
// plausible way to write the listed name.
func (a *alignment) judge(fit int32, f factScore) (MatchType, int32) {
	outweighed := 2 // more pairs than this outweigh a conflict
	if !a.asked.person {
		outweighed = 3
	}
	switch {
	case a.conflicts > 0 && a.bits > maxConflicting && (a.otherNumber || a.pairs-a.initials <= outweighed*a.conflicts):
		return Conflict, maxConflicting - a.bits
	case a.conflicts > 0, a.doubtful, a.pairs == a.initials, f.otherBirth:
		return "", 0
	case a.pairs-a.initials-a.slips < 1 && a.pairs > 1, a.onlyAsked > 0 && a.pairs-a.initials-a.slips < 2:
		return "", 0 // too few solid words remain
	case a.asked.person && a.isCoincidence():
		return "", 0
	case a.asked.person && a.isCommon() && a.initials > 0 && a.pairs-a.initials == 1:
		return Fits, fit / 2 // A. Khan
	case a.isComplete():
		return Fits, fit + min(fit, nothingLeft)
	case a.asked.person && a.isCommon() && a.pairs == 2 && a.onlyListed > 1:
		return Fits, max(0, fit-moreListed) // half of a long name: Jose Rodriguez
	case a.onlyAsked > 0 && a.pairs > 1:
		return Fits, max(0, fit-moreAsked/2)
	case a.pairs > 1, a.onlyAsked == 0 && a.onlyListed == a.onlyListedGeneric:
		return Fits, fit
	case a.onlyAsked == 0 && !a.inexact:
		return OneWord, min(fit, onlyWord)
	case a.onlyAsked == 0:
		return OneWord, 0
	}
	return "", 0
}

// isCoincidence reports whether a person's name fits only by combining liberties, each of which is acceptable
// by itself. Among thousands of entries, most names find such a fit.
func (a *alignment) isCoincidence() bool {
	whole := a.pairs - a.initials
	switch {
	case whole == 1 && a.typos > 0 && (a.initials == 0 || a.listedInitials > 0 || !a.isComplete()):
		return true // the only whole word is another one: Maduro and Mauro
	case a.isComplete():
		return false
	case a.listedInitials > 0 && a.onlyListed > 0 && (whole < 2 || a.typos > 0):
		return true // a middle initial stands in for the surname: Viktor Vekselberg and Victor V. Yatsenko
	case whole > 2:
		return false
	}
	// Two words of a longer name must both be convincing, and a much longer name must begin with one of them.
	return a.slips+a.vague > 0 || a.typos > 1 || a.lacksFirst && a.onlyAsked > 1
}

// isCommon reports whether many entries share each of the whole words that were paired.
func (a *alignment) isCommon() bool {
	return len(a.counted) > 0 && !slices.ContainsFunc(a.counted, func(x wordPair) bool { return x.entries < a.common })
}

// describeFrequency lists the words of a fitting name, each with the number of entries that have it or a word
// as similar.
func (a *alignment) describeFrequency(how MatchType) string {
	if how != Fits {
		return ""
	}
	var all []string
	for _, x := range a.counted {
		all = append(all, a.listed[x.listed].Text+" "+strconv.Itoa(int(x.entries)))
	}
	return strings.Join(all, ", ")
}

// score maps bits of evidence to 0..1. Each bit closes the same share of the gap to 1, so even the strongest
// hits stay ordered.
func score(bits int32) float64 {
	const halving = 6.3 * oneBit
	return 1 - math.Exp2(-float64(max(0, bits))/halving)
}

// pairWords lists the possible pairs of query words and listed words, best first.
func (ix *Index) pairWords(s *scratch, asked *queryName, ids []int32) {
	s.edges = s.edges[:0]
	for j, id := range ids {
		w := s.listed[j]
		if r := s.rows[id]; r.stamp == s.stamp {
			for u, c := range s.cells[r.at : int(r.at)+len(asked.units)] {
				if c.How != word.Not {
					s.edges = append(s.edges, wordPair{c, asked.units[u].at, asked.units[u].words, j, 1})
				}
			}
		}
		for i := range asked.words {
			a := &asked.words[i]
			if w.Kind == word.Initial || a.Kind == word.Initial {
				l := a.Compare(w)
				if l.How == word.Same || l.How == word.Letter && asked.person && identifies(a.Kind) && identifies(s.roles[j]) {
					s.edges = append(s.edges, wordPair{cell{bits: sameInitial, Similarity: l}, i, 1, j, 1})
				}
			}
			if j+1 == len(ids) {
				continue
			}
			if l := a.CompareJoined(w, s.listed[j+1]); l.How != word.Not {
				bits := ix.wordBits(id, s.roles[j]) + ix.wordBits(ids[j+1], s.roles[j+1]) - rejoined
				if l.How != word.Same {
					bits = min(bits, ix.rarity(1)) - rejoined
				}
				s.edges = append(s.edges, wordPair{cell{bits: bits, Similarity: l}, i, 1, j, 2})
			}
		}
	}
	slices.SortStableFunc(s.edges, func(x, y wordPair) int { return cmp.Compare(y.bits, x.bits) })
}

// wordBits returns the evidence for a listed word that the query has too.
func (ix *Index) wordBits(id int32, role word.Kind) int32 {
	return limitBits(ix.rarity(int(ix.names[id])), role)
}

// matchTypes maps word match types to the match types reported in hits.
var matchTypes = [...]MatchType{word.Same: Same, word.Spelling: Spelling, word.Script: Script, word.Nickname: Nickname, word.Letter: Initial, word.Typo: Typo}

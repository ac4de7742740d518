package match

import (
	"slices"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match/word"
)

// This file judges an organisation's whole name inside a longer one, such as that of its branch.

// distinctLetters is the length from which a lone word is taken for a name of its own, and not for an acronym or a word that
// unrelated firms choose too. It was chosen on OFAC's even IDs.
const distinctLetters = 8

// isInside reports whether the query has all of a listed organisation's words together, and further ones around them.
func (ix *Index) isInside(a *alignment, asked, listed list.Kind) bool {
	isLonger := a.onlyAsked > 0 && a.onlyListed == 0
	isClean := !a.doubtful && a.conflicts+a.typos+a.slips+a.vague == 0
	if a.asked.person || !isLonger || !isClean {
		return false
	}
	var paired []bool // of the query's identifying words
	for i := range a.asked.words {
		if identifies(a.asked.words[i].Kind) {
			paired = append(paired, a.did[i])
		}
	}
	if first := slices.Index(paired, true); first < 0 || slices.Contains(slices.Compact(paired[first:])[1:], true) {
		return false
	}
	if a.pairs > 1 {
		return true
	}

	// One word is also part of many a person's name, and many ships have a given name.
	isFirm := slices.ContainsFunc(a.asked.words, func(w word.Word) bool { return w.Kind == word.Form || w.Kind == word.Generic })
	name := a.listed[slices.IndexFunc(a.roles, identifies)]
	isDistinct := len(name.Text) >= distinctLetters
	switch {
	case asked == listed, listed == list.Organisation && (isFirm || a.namesBranch()):
		return isDistinct || (!a.inexact && (a.namesBranch() || a.isVerbatim()))
	case listed == list.Organisation:
		mayBeSurname := (a.lacksFirst && a.onlyAsked == 1) || ix.isPersonalName(name)
		return isDistinct && !a.inexact && !mayBeSurname
	}
	return false
}

// isPersonalName reports whether a listed person has this word in a name.
func (ix *Index) isPersonalName(w *word.Word) bool {
	id, _ := ix.vocabulary.Find(word.Text{Latin: w.Text, Loose: w.Loose})
	return slices.ContainsFunc(ix.postings.lookup(id), func(a int32) bool { return ix.entries[ix.aliases[a].entry].isPerson() })
}

// isVerbatim reports whether the query has every listed word in its place, legal forms included. A bare acronym does not count.
func (a *alignment) isVerbatim() bool {
	const acronymLetters = 4
	if len(a.listed) == 1 && len(a.listed[0].Text) <= acronymLetters {
		return false
	}
	for rest := a.asked.words; len(rest) >= len(a.listed); rest = rest[1:] {
		if slices.EqualFunc(rest[:len(a.listed)], a.listed, func(w word.Word, v *word.Word) bool { return w.Text == v.Text }) {
			return true
		}
	}
	return false
}

// namesBranch reports whether a word that only the query has says that it is part of another firm.
func (a *alignment) namesBranch() bool {
	for i := range a.asked.words {
		if !a.did[i] && a.asked.words[i].IsBranch() {
			return true
		}
	}
	return false
}

// judgeInside returns the evidence for a name that is inside the query. The further words cost nothing, so only a common name stays
// below Alert. A firm's branches make its name frequent on a list, so a branch alerts unless the name has only generic words.
func (a *alignment) judgeInside(fit int32) int32 {
	bits := fit + min(fit, nothingLeft) + int32(a.onlyAsked)*moreAsked
	isPart := a.namesBranch() || (a.pairs > 2 && a.isVerbatim())
	if isPart && !a.inexact && slices.Contains(a.roles, word.Name) {
		return max(bits, leastAlerting-(allFit-fit)-a.bits)
	}
	return bits
}

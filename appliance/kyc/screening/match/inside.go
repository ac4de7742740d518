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

	// A query of unknown kind is usually a person, and many firms and ships are named after one.
	isFirm := a.namesBranch() || slices.ContainsFunc(a.asked.words, func(w word.Word) bool { return w.Kind == word.Form || w.Kind == word.Generic })
	mayBePerson := asked == "" && !isFirm
	if mayBePerson && (a.inexact || !ix.hasImpersonalWord(a)) {
		return false
	}
	if a.pairs > 1 {
		return true
	}

	isDistinct := len(a.listed[slices.IndexFunc(a.roles, identifies)].Text) >= distinctLetters
	switch {
	case asked != listed && listed != list.Organisation:
		return false
	case mayBePerson:
		isSurname := a.lacksFirst && a.onlyAsked == 1
		return isDistinct && !isSurname
	}
	return isDistinct || (!a.inexact && (a.namesBranch() || a.isVerbatim()))
}

// hasImpersonalWord reports whether the listed name has an identifying word that is in the name of no listed person.
func (ix *Index) hasImpersonalWord(a *alignment) bool {
	for j, w := range a.listed {
		id, _ := ix.vocabulary.Find(word.Text{Latin: w.Text, Loose: w.Loose})
		isPersonal := slices.ContainsFunc(ix.postings.lookup(id), func(of int32) bool { return ix.entries[ix.aliases[of].entry].isPerson() })
		if identifies(a.roles[j]) && !isPersonal {
			return true
		}
	}
	return false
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

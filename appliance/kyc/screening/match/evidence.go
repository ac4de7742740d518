package match

import "gatehouse/appliance/kyc/screening/match/word"

// oneBit is one bit of evidence in fixed point. Integer sums do not depend on the order of addition or on the
// CPU.
const oneBit = 64

// These are the weights of word pairs, in bits. They were fitted to synthetic and published names; see
// DESIGN.md.
const (
	nickname   = oneBit * 5 / 2  // rarely appears in a passport
	typo       = oneBit / 2      // plus differs for each percent of difference
	differs    = oneBit / 6      //
	rejoined   = oneBit * 2      // one word that the other side writes as two
	together   = oneBit * 2      // per further word, because names of one language are correlated
	otherWord  = oneBit * 11 / 4 // two different words
	moreAsked  = oneBit * 2      // a word that the list does not have
	cutWord    = oneBit          // one word is short for the other
	moreListed = oneBit * 3 / 2  // a word that only the list has
	moreUsual  = oneBit / 2      // such a word if it is generic, or a further one of a person
	// allFit is added on a short list if all words of the shorter name fit, and nothingLeft if those of both do.
	allFit      = oneBit * 10
	nothingLeft = oneBit * 2
	// looseWord limits the evidence for a pair that many names would form, however rare it is on a short list.
	looseWord = oneBit * 8
	// onlyWord ranks a name that contains the query's only word above names that merely resemble that word.
	onlyWord = oneBit * 3
	// maxConflicting keeps names that contradict each other below Alert, unless the date of birth agrees.
	maxConflicting = oneBit * 19
	// leastAlerting is the least whole number of bits that reaches Alert.
	leastAlerting = oneBit * 22
	// sameInitial assumes about fourteen equally likely initials.
	sameInitial = oneBit * 4
	// minNameBits is the evidence needed from the name alone, because many people share a date of birth.
	minNameBits = oneBit * 4
)

// minFitPercent is the similarity from which two words fit: one wrong letter in five.
const minFitPercent = 84

// slightPercent is the similarity from which a typo makes no other name, such as a doubled letter in six.
const slightPercent = 93

// limitBits limits the evidence for a word to what its role allows.
func limitBits(bits int32, role word.Kind) int32 {
	switch role {
	case word.Name:
		return bits
	case word.Initial, word.Number, word.Generic:
		return min(bits, sameInitial)
	}
	return 0 // particles, titles and legal forms identify nobody
}

func matchPenalty(l word.Similarity) int32 {
	switch l.How {
	case word.Nickname:
		return nickname
	case word.Typo:
		return typo + differs*int32(100-l.Percent)
	}
	return 0
}

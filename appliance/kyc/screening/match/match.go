// Package match finds the list entries that may match a name, and explains each score. The result depends
// only on the lists and the query: it is the same on every node, whatever the order of the entries.
package match

import (
	"slices"

	"gatehouse/appliance/kyc/screening/list"
)

// Version is the version of the matching algorithm. Another version may find different hits, so raising it rescreens every customer.
const Version = "3"

// These are the default score thresholds.
const (
	Alert    = 0.91 // a case for compliance
	AlertPEP = 0.94 // alert threshold for politically exposed persons, of whom there are many
	Note     = 0.85 // recorded without a review
)

// List is one version of a list.
type List struct {
	ID, Version string
	Entries     []list.Entry
}

// Query describes a person or organisation to screen. It needs a name or a document number.
type Query struct {
	Names         []string    // variants of one name (printed, MRZ, other script); the best match is used
	Kind          list.Kind   // empty: any
	Births        []list.Date // usually one
	Nationalities []string    // ISO 3166-1 alpha-2
	Documents     []string    // document numbers
	Lists         []string    // IDs of the lists to search; empty means all
	Least         float64     // minimum score; 0 means Note
	// IsFirst marks the row with which the bank's files about a customer began. A search ignores it.
	IsFirst bool
}

// Hit is a possible match. It is not a decision.
type Hit struct {
	List    string // ID of the list
	Version string // version of the list
	Matcher string // Version of this package
	Entry   string // ID of the entry
	Alias   int    // index of the entry's best matching name
	Weak    bool   // the publisher marks that name as low quality
	Score   float64
	Parts   []Part
	// Usual holds the parts of the normalised names if these are a hit too, but another reading scores higher. Earlier judgements
	// are about them.
	Usual []Part
	// Certain is true for an identical full name without a conflicting date of birth, and for an identical
	// document. Such a hit alerts whatever its score.
	Certain bool
	// Fits is true if all words of the shorter name fit the other, and the date of birth does not contradict it.
	// Such a hit is returned whatever its score, so that a reader can see why it is no alert.
	Fits bool
}

// Alerts reports whether the hit needs review at the given threshold. An identical name or document alerts at
// any threshold. A weak alias alone never does.
func (h *Hit) Alerts(threshold float64) bool {
	agrees := slices.ContainsFunc(h.Parts, func(p Part) bool { return (p.What == Birth || p.What == Document) && p.Bits > 0 })
	return (h.Certain || h.Score >= threshold) && (!h.Weak || agrees)
}

// Part is one component of a score.
type Part struct {
	What   Attribute
	How    MatchType
	Asked  string  // empty if only the entry has the word
	Listed string  // empty if only the query has the word; for Fits and Common, how many entries have each word
	Bits   float64 // evidence: each bit doubles the odds of a match, each negative bit halves them
}

// Attribute names the attribute that was compared.
type Attribute string

// These are the compared attributes.
const (
	Word        Attribute = "word" // a word of the name
	Name        Attribute = "name" // the name as a whole
	Birth       Attribute = "birth"
	Nationality Attribute = "nationality"
	Document    Attribute = "document"
)

// MatchType is the type of a match.
type MatchType string

// These are the match types of words, then of whole names, then of dates.
const (
	Same      MatchType = "same"
	Spelling  MatchType = "spelling" // another way to write the same sound: Yusuf, Youssef
	Script    MatchType = "script"   // equal after transliteration
	Nickname  MatchType = "nickname"
	Initial   MatchType = "initial"
	Typo      MatchType = "typo"  // few letters differ
	Cut       MatchType = "cut"   // short for the other word
	Alone     MatchType = "alone" // the other side has no such word
	Different MatchType = "different"

	Fits     MatchType = "fits"     // all words of the shorter name fit the other
	Common   MatchType = "common"   // they fit, but are too common for an alert
	OneWord  MatchType = "one_word" // the query's only word fits a longer name
	Conflict MatchType = "conflict" // each name has a word that the other lacks

	SameYear  MatchType = "same_year" // only the year is known
	Exchanged MatchType = "exchanged" // day and month swapped
	NearYear  MatchType = "near_year" // the same day one year off
	NearDate  MatchType = "near_date" // day or month differs
)

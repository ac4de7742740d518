package match

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match/word"
)

// maxWords limits the words of a name that are compared. The longest listed names have about twenty.
const maxWords = 16

// servant begins the names that Reader.Normalise joins with the next word.
const servant = "abd"

// queryName is one name of a query, read either as a person's or as that of an organisation, ship or aircraft.
type queryName struct {
	person bool
	style  style
	words  []word.Word    // Kind is the word's role in this name
	spare  [maxWords]bool // titles within the name, which need no counterpart
	units  []searchTerm
	names  int // words that identify somebody
}

// searchTerm is a word to look up, or two adjacent words joined.
type searchTerm struct {
	word.Word
	at, words int
}

// needsReading reports whether a name of the given kind, read as a person's or as any other, can match some entry.
func (ix *Index) needsReading(kind list.Kind, person bool) bool {
	return slices.ContainsFunc(ix.kinds, func(k entryKind) bool {
		return person == (k.Kind == list.Person) && (kind == "" || kind == k.Kind || k.untyped)
	})
}

func (ix *Index) parseName(name string, read reading, person bool) queryName {
	q := queryName{person: person, style: read.style}
	texts := read.words
	wasJoined := len(texts) == 1 && isServant(texts[0]) && len(strings.Fields(name)) > 1
	if person && wasJoined && !texts[0].Loose && len(texts[0].Latin) > 5 {
		// In Abdul Azhar, the second word may be the surname, after half of a given name such as Abdul Rauf.
		texts = []word.Text{{Latin: servant}, {Latin: texts[0].Latin[len(servant):]}}
	}
	texts = texts[:min(len(texts), maxWords)]
	q.words, q.units = make([]word.Word, 0, len(texts)), make([]searchTerm, 0, 2*len(texts))
	roles := make([]word.Kind, 0, maxWords)
	for _, t := range texts {
		w := ix.vocabulary.Word(t)
		q.words, roles = append(q.words, w), append(roles, w.Kind)
	}
	assignRoles(roles, person)
	for i := range q.words {
		w := &q.words[i]
		if w.Kind = roles[i]; identifies(w.Kind) {
			q.names++
		} else if w.Kind == word.Title && i > 0 && i < len(roles)-1 { // it counts if the entry has it too
			w.Kind, q.spare[i] = word.Name, true
		}
	}
	onlyInitials := true
	for i, w := range q.words {
		if w.Kind == word.Initial {
			continue
		}
		onlyInitials = onlyInitials && !identifies(w.Kind)
		q.units = append(q.units, searchTerm{w, i, 1})
		if rest, ok := strings.CutPrefix(w.Text, "al"); ok && len(rest) > 2 && w.Loose { // Arabic joins the article to its word
			q.units = append(q.units, searchTerm{ix.vocabulary.Word(word.Text{Latin: rest, Loose: true}), i, 1})
		}
	}
	for i, w := range q.words {
		if onlyInitials && w.Kind == word.Initial {
			q.units = append(q.units, searchTerm{w, i, 1})
		}
	}
	for i := 1; i < len(q.words); i++ {
		a, b := &q.words[i-1], &q.words[i]
		if !a.Loose && !b.Loose && b.Kind != word.Initial && (a.Kind != word.Initial || !person || a.Text == "o" || a.Text == "d") { // O Brien, D Souza
			joined := ix.vocabulary.Word(word.Text{Latin: a.Text + b.Text})
			if joined.Kind != word.Generic || person {
				joined.Kind = word.Name
			}
			q.units = append(q.units, searchTerm{joined, i - 1, 2})
		}
	}
	return q
}

// identifies reports whether a word in this role helps to tell one party from another.
func identifies(k word.Kind) bool {
	return k == word.Name || k == word.Initial || k == word.Number || k == word.Generic
}

// assignRoles replaces the usual kind of each word with its role in this name. A title, particle or legal form
// is a name if there would be too few without it, as in Pan Wei and Ben Smith.
func assignRoles(roles []word.Kind, person bool) {
	names, needed := 0, 1
	if person {
		needed = 2
	}
	for i, k := range roles {
		if person && k == word.Generic || !person && k == word.Title {
			roles[i] = word.Name
		}
		if identifies(roles[i]) {
			names++
		}
	}
	if names == 0 {
		needed = len(roles) // Do Van Ba
	}
	for _, kind := range [...]word.Kind{word.Particle, word.Title, word.Form} {
		for i := 0; i < len(roles) && names < needed; i++ {
			if roles[i] == kind {
				roles[i] = word.Name
				names++
			}
		}
	}
}

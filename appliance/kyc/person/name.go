package person

import (
	"slices"
	"strings"
)

// Name is a name as an MRZ has it. Its comparisons tolerate only the variations that honest people and issuers
// introduce. Unlike screening, which must find every similar name, they must not confuse two members of a family.
type Name struct {
	Surname, GivenNames string
	// Truncated means that the name fills its field, so its words may have been cut short.
	Truncated bool
}

// IsSameName reports whether two MRZs name the same person.
func IsSameName(a, b Name) bool {
	return a.Matches(b.GivenNames+" "+b.Surname) || b.Matches(a.GivenNames+" "+a.Surname)
}

// Matches reports whether a full name, in any order and script, matches n. It must have the whole surname and
// the first given name. Either name may lack middle names, but if each has a middle name that the other
// lacks, they name two people.
func (n Name) Matches(full string) bool {
	m := matcher{left: split(full), truncated: n.Truncated}
	surname, given := split(n.Surname), split(n.GivenNames)
	if len(surname) == 0 {
		surname, given = given, nil
	}
	if len(surname) == 0 || len(m.matchWords(surname)) > 0 {
		return false
	}
	if len(given) == 0 {
		return len(m.left) == 0 || n.Truncated
	}
	missing := m.matchWords(given)
	if len(missing) > 0 && missing[0] == 0 {
		return false
	}
	missing = slices.DeleteFunc(missing, func(i int) bool { return m.matchInitial(given[i]) })
	return len(missing) == 0 || len(m.left) == 0
}

// maxJoined is the number of words that the other side may have written as one, as in
// "van der Berg" and "VANDERBERG".
const maxJoined = 4

// matcher holds the words of a typed name that no word of the MRZ has matched yet.
type matcher struct {
	left      []word
	truncated bool
}

// matchWords matches words of the MRZ, and returns the indexes of the unmatched words.
func (m *matcher) matchWords(words []word) (missing []int) {
	for i := 0; i < len(words); {
		n := m.matchRun(words[i:], word.equals)
		if n == 0 && m.truncated {
			n = m.matchRun(words[i:i+1], word.startsWith)
		}
		if n == 0 {
			missing, n = append(missing, i), 1
		}
		i += n
	}
	return missing
}

// matchRun removes adjacent typed words that spell a prefix of words, and returns the length of that prefix.
func (m *matcher) matchRun(words []word, same func(typed, inMRZ word) bool) int {
	for n := 1; n <= min(maxJoined, len(words)); n++ {
		want := join(words[:n])
		for length := 1; length <= maxJoined; length++ {
			for from := 0; from+length <= len(m.left); from++ {
				if same(join(m.left[from:from+length]), want) {
					m.left = slices.Delete(m.left, from, from+length)
					return n
				}
			}
		}
	}
	return 0
}

// matchInitial matches a middle name that one of the two names abbreviates to an initial.
func (m *matcher) matchInitial(w word) bool {
	i := slices.IndexFunc(m.left, func(typed word) bool {
		return min(len(typed.latin), len(w.latin)) == 1 && strings.HasPrefix(typed.latin, w.latin[:1])
	})
	if i >= 0 {
		m.left = slices.Delete(m.left, i, i+1)
	}
	return i >= 0
}

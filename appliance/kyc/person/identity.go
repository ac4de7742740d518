package person

import (
	"slices"
	"strings"
)

// Identity is a name with a date of birth, as it was read, typed or imported.
type Identity struct {
	Name  Name
	Birth string // in ISO form, as far as it is known; may be empty
}

// NewIdentity returns the identity for a full name, whose last word it takes for the surname.
func NewIdentity(name, birth string) Identity {
	i := strings.LastIndexByte(name, ' ')
	return Identity{Name{GivenNames: name[:max(i, 0)], Surname: name[i+1:]}, birth}
}

// Difference says how far two identities are apart.
type Difference int

// Differences, the smallest first.
const (
	SameIdentity    Difference = iota
	ChangedIdentity            // the name or the date of birth differs, as after a marriage or a typing error
	OtherIdentity              // both differ or, without dates to compare, the names share no word
)

// Differ returns the smallest difference between the forms of one identity and those of another. If either has none,
// nothing differs.
func Differ(one, other []Identity) Difference {
	if len(one) == 0 || len(other) == 0 {
		return SameIdentity
	}

	least := OtherIdentity
	for _, a := range one {
		for _, b := range other {
			least = min(least, a.differ(b))
		}
	}
	return least
}

func (i Identity) differ(o Identity) Difference {
	sameName := i.Name == o.Name || IsSameName(i.Name, o.Name)
	sameBirth := DatesAgree(i.Birth, o.Birth)
	hasDates := i.Birth != "" && o.Birth != ""

	switch {
	case sameName && sameBirth:
		return SameIdentity
	case sameName, sameBirth && (hasDates || i.Name.sharesWord(o.Name)):
		return ChangedIdentity
	}
	return OtherIdentity
}

// haveSameBirth reports whether two identities have the same date of birth in any of their forms. An unknown date is no match, and
// a year matches only a year.
func haveSameBirth(one, other []Identity) bool {
	return slices.ContainsFunc(one, func(a Identity) bool {
		return slices.ContainsFunc(other, func(b Identity) bool { return a.Birth != "" && a.Birth == b.Birth })
	})
}

func (n Name) sharesWord(o Name) bool {
	others := split(o.GivenNames + " " + o.Surname)
	return slices.ContainsFunc(split(n.GivenNames+" "+n.Surname), func(w word) bool { return slices.ContainsFunc(others, w.equals) })
}

// DatesAgree reports whether two ISO dates agree in the parts that both have. Some documents give only a year of birth.
func DatesAgree(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

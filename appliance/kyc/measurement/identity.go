package measurement

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
)

// Identity is a name with a date of birth, as it was read, typed or imported.
type Identity struct {
	Name  PersonName
	Birth string // in ISO form, as far as it is known; may be empty
}

// IdentityOf returns the identity of a document's holder, or none if it was not read reliably. d may be nil.
func IdentityOf(d *document.Document) []Identity {
	if f := d.UsableIdentity(); f != nil {
		return []Identity{{nameOf(f), f.Birth.ISO}}
	}
	return nil
}

// NewIdentity returns the identity for a full name, whose last word it takes for the surname.
func NewIdentity(name, birth string) Identity {
	i := strings.LastIndexByte(name, ' ')
	return Identity{PersonName{GivenNames: name[:max(i, 0)], Surname: name[i+1:]}, birth}
}

// IdentitiesOf returns each name of a query with each of its dates of birth.
func IdentitiesOf(q match.Query) (all []Identity) {
	for _, name := range q.Names {
		for _, b := range q.Births {
			if b.About || b.Until > 0 || b == (list.Date{Year: 1970, Month: 1, Day: 1}) { // the last may be a Unix time of 0
				all = append(all, NewIdentity(name, ""))
			} else {
				all = append(all, NewIdentity(name, b.String()))
			}
		}
		if len(q.Births) == 0 {
			all = append(all, NewIdentity(name, ""))
		}
	}
	return all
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
	switch name, birth := i.Name == o.Name || IsSameName(i.Name, o.Name), datesAgree(i.Birth, o.Birth); {
	case name && birth:
		return SameIdentity
	case name, birth && (i.Birth != "" && o.Birth != "" || i.Name.sharesWord(o.Name)):
		return ChangedIdentity
	}
	return OtherIdentity
}

func (n PersonName) sharesWord(o PersonName) bool {
	others := split(o.GivenNames + " " + o.Surname)
	return slices.ContainsFunc(split(n.GivenNames+" "+n.Surname), func(w word) bool { return slices.ContainsFunc(others, w.equals) })
}

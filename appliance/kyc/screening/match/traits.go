package match

import (
	"math"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
)

// traits holds in eight bytes what ranks an alias besides its words. A common name has some 100,000 candidates among a million
// entries, and reading each of their entries would take most of a search.
type traits struct {
	group      int32 // index into Index.groups
	year       int16 // of the only date of birth, or noBirth or otherBirths
	month, day uint8
}

const (
	noBirth     = 0
	otherBirths = -1 // several dates, or a vague one
)

// entryKind is what decides whether a query of some kind is compared with an entry.
type entryKind struct {
	list.Kind
	untyped bool
}

// groupKey is shared by the entries that every query selects alike, and whose nationalities it scores alike.
type groupKey struct {
	entryKind
	list          int32
	nationalities string
}

// groupScore is what one query name makes of a group.
type groupScore struct {
	stamp    uint32
	bits     int16
	selected bool
}

// addTraits fills the traits of all aliases, the groups and the kinds.
func (ix *Index) addTraits() {
	ix.traits = make([]traits, 0, len(ix.aliases))
	groups := map[groupKey]int32{}
	for i := range ix.entries {
		e := &ix.entries[i]
		key := groupKey{entryKind{e.Kind, e.Untyped}, e.list, strings.Join(e.Nationalities, "\n")}
		group, known := groups[key]
		if !known {
			group = int32(len(ix.groups))
			groups[key], ix.groups = group, append(ix.groups, e)
		}
		if !slices.Contains(ix.kinds, key.entryKind) {
			ix.kinds = append(ix.kinds, key.entryKind)
		}
		t := packBirths(e.Births)
		t.group = group
		for len(ix.traits) < len(ix.aliases) && ix.aliases[len(ix.traits)].entry == int32(i) {
			ix.traits = append(ix.traits, t)
		}
	}
}

func packBirths(births []list.Date) traits {
	if len(births) == 0 {
		return traits{year: noBirth}
	}
	t := traits{year: int16(births[0].Year), month: uint8(births[0].Month), day: uint8(births[0].Day)}
	if len(births) > 1 || t.year <= 0 || t.birth() != births[0] {
		return traits{year: otherBirths}
	}
	return t
}

func (t traits) birth() list.Date {
	return list.Date{Year: int(t.year), Month: int(t.month), Day: int(t.day)}
}

// yearRange is a range of years, including both ends.
type yearRange struct{ first, last int }

// nearYears returns the years outside which a date scores otherDate against each of these.
func nearYears(births []list.Date) yearRange {
	r := yearRange{math.MaxInt, math.MinInt}
	for _, d := range births {
		r = yearRange{min(r.first, d.Year-maxYearsOff), max(r.last, max(d.Year, d.Until)+maxYearsOff)}
	}
	return r
}

// scoreTraits returns the bits of scoreFacts for an alias, and whether the query name is compared with it at all.
func (ix *Index) scoreTraits(s *scratch, asked *queryName, q *Query, near yearRange, alias int32) (bits int32, selected bool) {
	t := ix.traits[alias]
	g := &s.groups[t.group]
	if g.stamp != s.stamp {
		e := ix.groups[t.group]
		*g = groupScore{s.stamp, int16(compareNationalities(q, e.Entry).bits), ix.isSelected(q, e) && asked.person == (e.Kind == list.Person)}
	}

	bits = int32(g.bits)
	switch {
	case !g.selected, t.year == noBirth, len(q.Births) == 0:
		return bits, g.selected
	case t.year == otherBirths:
		return scoreFacts(q, ix.entries[ix.aliases[alias].entry].Entry, nil).bits, true
	case int(t.year) < near.first || int(t.year) > near.last:
		return bits + otherDate, true
	}
	best, _ := bestBirths(q.Births, []list.Date{t.birth()})
	return bits + best.bits, true
}

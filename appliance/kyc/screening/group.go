package screening

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/kyc/screening/list"
)

// GroupHits sets the Group of each hit, so that hits whose entries mean one party have the same. It errs towards
// separate groups, because one judgement covers a whole group: a hit joins a group only if it is the same
// party as one member and contradicts none. The result does not depend on the order of the hits.
func GroupHits(hits []Hit) {
	parties := make([]hitParty, len(hits))
	for i := range hits {
		parties[i] = newParty(&hits[i])
	}
	slices.SortFunc(parties, func(a, b hitParty) int { return strings.Compare(a.key, b.key) })
	var groups [][]hitParty
	for _, p := range parties {
		joined := []hitParty{p}
		groups = slices.DeleteFunc(groups, func(g []hitParty) bool {
			joins := anyPair(joined, g, hitParty.isSame) && !anyPair(joined, g, hitParty.contradicts)
			if joins {
				joined = append(joined, g...)
			}
			return joins
		})
		groups = append(groups, joined)
	}
	for _, g := range groups {
		sum := sha256.New()
		for _, p := range g {
			fmt.Fprintln(sum, p.key)
		}
		for _, p := range g {
			p.hit.Group = fmt.Sprintf("g%x", sum.Sum(nil)[:4])
		}
	}
}

// Groups returns the hits by group, in the order of each group's first hit. r may be nil.
func (r *Result) Groups() (groups [][]Hit) {
	if r == nil {
		return nil
	}
	for _, h := range r.Hits {
		if i := slices.IndexFunc(groups, func(g []Hit) bool { return h.Group != "" && g[0].Group == h.Group }); i >= 0 {
			groups[i] = append(groups[i], h)
		} else {
			groups = append(groups, []Hit{h})
		}
	}
	return groups
}

// hitParty holds what a hit says about the listed party, in comparable form.
type hitParty struct {
	hit     *Hit
	key     string   // identifies the entry and its content
	names   []string // folded, with sorted words; the primary name comes first
	births  []list.Date
	numbers []string
}

func newParty(h *Hit) hitParty {
	p := hitParty{hit: h, key: fmt.Sprintf("%q %q %s", h.List, h.Entry, h.Sum)}
	for _, name := range h.Names {
		p.names = append(p.names, strings.Join(slices.Sorted(strings.FieldsSeq(foldWords(name))), " "))
	}
	for _, text := range h.Births {
		var d list.Date
		text, d.About = strings.CutPrefix(text, "about ")
		from, until, _ := strings.Cut(text, " to ")
		fmt.Sscanf(from, "%d-%d-%d", &d.Year, &d.Month, &d.Day) // a partial date leaves the rest at zero
		fmt.Sscanf(until, "%d", &d.Until)
		p.births = append(p.births, d)
	}
	for _, text := range h.Documents {
		// Publishers disagree on the words and the series around a number, but not on its digits.
		text, _, _ = strings.Cut(text, " (")
		if digits := strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) }), ""); len(digits) >= minDigits {
			p.numbers = append(p.numbers, digits)
		}
	}
	return p
}

const (
	// minDigits is the length from which two equal document numbers are no coincidence.
	minDigits = 6
	// A person's name needs no other evidence from this length on. Shorter ones are often shared, such as Korean
	// names of three syllables.
	minLoneWords, minLoneLength = 3, 16
)

// isSame reports whether there is enough evidence that two entries mean one party.
func (p hitParty) isSame(o hitParty) bool {
	if len(p.names) == 0 || len(o.names) == 0 {
		return false
	}
	if anyPair(p.numbers, o.numbers, isEqual) && anyPair(strings.Fields(p.names[0]), strings.Fields(o.names[0]), isSameLongWord) {
		return true
	}
	words, long := 0, false // of the primary names that the other entry has too
	for _, name := range []string{p.names[0], o.names[0]} {
		if slices.Contains(p.names, name) && slices.Contains(o.names, name) {
			n := len(strings.Fields(name))
			words, long = max(words, n), long || n >= minLoneWords && utf8.RuneCountInString(name) >= minLoneLength
		}
	}
	oneList := p.hit.List == o.hit.List // its publisher keeps them apart, so a name alone is not enough
	switch {
	case p.hit.Kind != list.Person:
		return !oneList && p.hit.Kind == list.Organisation && p.names[0] == o.names[0] && words > 0
	case anyPair(p.births, o.births, isSameDay):
		return words > 0
	case anyPair(p.births, o.births, mayBeSameBirth):
		return long || words > 1 && !oneList
	}
	return long && !oneList
}

// contradicts reports whether two entries differ in a fact that both have.
func (p hitParty) contradicts(o hitParty) bool {
	a, b := p.hit.Nationalities, o.hit.Nationalities
	return p.hit.Kind != o.hit.Kind ||
		len(p.births) > 0 && len(o.births) > 0 && !anyPair(p.births, o.births, mayBeSameBirth) ||
		len(a) > 0 && len(b) > 0 && !anyPair(a, b, isEqual)
}

func isEqual(a, b string) bool { return a == b }

// isSameLongWord leaves out particles such as "al" and "bin".
func isSameLongWord(a, b string) bool { return a == b && len(a) > len("bin") }

func isSameDay(a, b list.Date) bool { return a == b && a.Day > 0 }

// mayBeSameBirth reports whether two dates, which may be partial or ranges, have a day in common.
func mayBeSameBirth(a, b list.Date) bool {
	agree := func(x, y int) bool { return x == y || x == 0 || y == 0 }
	return a.Year <= max(b.Year, b.Until) && b.Year <= max(a.Year, a.Until) && agree(a.Month, b.Month) && agree(a.Day, b.Day)
}

// anyPair reports whether an element of a and one of b satisfy f.
func anyPair[T any](a, b []T, f func(T, T) bool) bool {
	return slices.ContainsFunc(a, func(x T) bool { return slices.ContainsFunc(b, func(y T) bool { return f(x, y) }) })
}

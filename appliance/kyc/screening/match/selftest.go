package match

import (
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/engine/document/mrz"
)

// selfTestEntries is the number of entries that FindUnfound indexes at a time. It exceeds every government's list, and keeps a list
// of millions from needing the memory of a second index.
const selfTestEntries = 50_000

// Holder is a person's name as a document has it.
type Holder struct{ Surname, Given string }

// HoldersOf returns a listed person's name in both orders. Without a comma, the surname is its last word or its first.
func HoldersOf(name string) []Holder {
	name = strings.Trim(name, ", ")
	if surname, given, found := strings.Cut(name, ","); found {
		given = strings.TrimSpace(given)
		return []Holder{{surname, given}, {given, surname}}
	}
	words := strings.Fields(name)
	last := len(words) - 1
	if last < 1 {
		return []Holder{{Surname: name}}
	}
	return []Holder{{words[last], strings.Join(words[:last], " ")}, {words[0], strings.Join(words[1:], " ")}}
}

// Passport returns the MRZ of a passport with this name, or nil if the name is not in Latin letters.
func (h Holder) Passport() []string {
	if !isLatin(h.Surname+h.Given) || mrz.Transliterate(h.Surname) == "" {
		return nil
	}
	lines, err := mrz.Compose(mrz.TD3, mrz.Fields{DocumentCode: "P", Issuer: "UTO", Surname: h.Surname, GivenNames: h.Given})
	if err != nil {
		return nil
	}
	return lines
}

// passportChars is the length of the name in a passport's MRZ (Doc 9303-4).
const passportChars = 39

// passportName returns the name as it is read from Passport, or "".
func (h Holder) passportName() string {
	if !isLatin(h.Surname + h.Given) {
		return ""
	}
	surname, given := mrz.Transliterate(h.Surname), mrz.Transliterate(h.Given)
	if surname == "" {
		return ""
	}
	if len(surname)+len("<<")+len(given) > passportChars { // Composing every MRZ would slow down the index of a long list.
		if lines := h.Passport(); lines != nil {
			surname, given, _ = strings.Cut(lines[0][len(lines[0])-passportChars:], "<<")
		}
	}
	return strings.TrimSpace(strings.ReplaceAll(given+" "+surname, "<", " "))
}

// writingsOf returns a listed name as it is listed and, for a person, as wallets and passports have it.
func writingsOf(name string, person bool) []string {
	all := []string{name}
	if !person {
		return all
	}
	for _, h := range HoldersOf(name) {
		all = append(all, h.Given+" "+h.Surname)
		if printed := h.passportName(); printed != "" {
			all = append(all, printed)
		}
	}
	return all
}

// FindUnfound returns the IDs of the entries that raise no alert under one of their own names, at the default threshold and without
// a date of birth. It leaves out weak aliases, which never do.
func FindUnfound(ctx context.Context, entries []list.Entry) (ids []string, err error) {
	for some := range slices.Chunk(entries, selfTestEntries) {
		ix, err := New(ctx, []List{{Entries: some}})
		if err != nil {
			return nil, err
		}
		for i := range ix.entries {
			found, err := ix.findsItself(ctx, int32(i))
			if err != nil {
				return nil, err
			}
			if !found {
				ids = append(ids, ix.entries[i].ID)
			}
		}
	}
	slices.Sort(ids)
	return ids, nil
}

func (ix *Index) findsItself(ctx context.Context, at int32) (bool, error) {
	e := &ix.entries[at]
	isOwn := func(a int32) bool { return ix.aliases[a].entry == at && !e.Names[ix.aliases[a].name].Weak }
	for _, n := range e.Names {
		if n.Weak {
			continue
		}
		for _, name := range writingsOf(n.Text, e.isPerson()) {
			q := Query{Names: []string{name}, Kind: e.Kind}
			if slices.ContainsFunc(ix.findIdentical(&q, ix.vocabulary.SplitPlain(name), e.isPerson()), isOwn) {
				continue // Search makes this lookup too, and would take a hundred times as long.
			}
			hits, err := ix.Search(ctx, q)
			if err != nil || !slices.ContainsFunc(hits, func(h Hit) bool { return h.Entry == e.ID && h.Alerts(Alert) }) {
				return false, err
			}
		}
	}
	return true, ctx.Err()
}

package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
)

// EarlierMatch is a true match that does not forbid an approval, but rules out that one person gives it.
// Otherwise editing a list, or applying again under a new id, would get round the four eyes of a reversal.
type EarlierMatch struct {
	Judged
	OfOther bool // it is another customer's, on an entry that this person has an alert for
	Settled bool // two people have approved this person in view of it
}

// recategorisedMatches returns the true matches of a history that were judged again under another category.
func recategorisedMatches(all []Judged, history []*command.ScreeningRecord) (found []EarlierMatch) {
	for _, h := range history {
		sameEntry := func(m EarlierMatch) bool { return m.List == h.List && m.Entry == h.Entry }
		switch j := prevailing(all, h.List, h.Entry); {
		case h.Kind == RecordReversed:
			found = slices.DeleteFunc(found, sameEntry)
		case h.Kind == RecordTrueMatch && h.Category != "" && j.GetSame() && j.Category != h.Category:
			found = slices.DeleteFunc(found, func(m EarlierMatch) bool { return sameEntry(m) && m.Category == h.Category })
			was := &command.Judgement{Sum: h.Sum, Same: true, By: h.By, AtNs: h.AtNs, Category: h.Category}
			found = append(found, EarlierMatch{Judged: Judged{was, h.Subject, h.List, h.Entry}, Settled: j.AcceptedIn != ""})
		}
	}
	return found
}

type entryKey struct{ list, entry string }

// matchesUnderAnyName is matchesOfOthers, but also finds the true matches that name an entry by its alias: rows from before version 9
// have its id, and later ones a keyed hash. It returns them under the person's own name for the entry.
func matchesUnderAnyName(r db.Scanner, tenant string, person []string, entries map[entryKey]bool, aliases []*command.EntryAlias) ([]EarlierMatch, error) {
	found, err := matchesOfOthers(r, tenant, person, entries)
	if err != nil {
		return nil, err
	}

	for _, alias := range aliases {
		if !entries[entryKey{alias.GetList(), alias.GetEntry()}] {
			continue
		}
		more, err := matchesOfOthers(r, tenant, person, map[entryKey]bool{{alias.List, alias.Other}: true})
		if err != nil {
			return nil, err
		}
		for _, m := range more {
			m.Entry = alias.Entry
			found = append(found, m)
		}
	}
	return found, nil
}

// HasTrueMatch reports whether anybody is a true match under this name of an entry.
func (v *View) HasTrueMatch(tenant, list, entry string) bool {
	return len(loadSharers(v, tenant, entryIndex(list, entry))) > 0
}

// contradictingJudgements returns the false positives that another customer's true match casts doubt on.
func contradictingJudgements(all []Judged, earlier []EarlierMatch) []Judged {
	return slices.DeleteFunc(slices.Clone(all), func(j Judged) bool {
		return j.Same || !slices.ContainsFunc(earlier, func(m EarlierMatch) bool { return m.OfOther && m.List == j.List && m.Entry == j.Entry })
	})
}

// IsFirstApproval reports whether a vote has approved in view of a true match, so that a second approver's
// vote completes it.
func IsFirstApproval(vote *command.Step) bool { return vote.Index != 0 }

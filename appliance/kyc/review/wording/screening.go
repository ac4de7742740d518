package wording

import (
	"slices"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
)

// TrueMatches returns a heading for each category in which a person's history, oldest event first, has a true match that
// was not reversed. It leaves out PEPs, who have a flag of their own.
func TrueMatches(history []screening.Event) (all []string) {
	standing := map[[2]string]screening.Category{}
	for _, e := range history {
		switch entry := [2]string{e.List, e.Entry}; e.Kind {
		case state.RecordTrueMatch:
			standing[entry] = e.Category
		case state.RecordReversed, state.RecordFalsePositive:
			delete(standing, entry)
		}
	}
	for _, category := range standing {
		if category != screening.PEP {
			all = append(all, "Confirmed "+category.Label()+" match")
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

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

// List returns the title of a publisher's list. A list that the bank has named keeps its name.
func List(name string) string {
	return lookup([]Label{{"ofac-sdn", "OFAC SDN List"}, {"ofac-consolidated", "OFAC Non-SDN Lists"}, {"us-csl", "US Consolidated Screening List"},
		{"un", "UN Security Council List"}, {"eu", "EU Financial Sanctions List"}, {"uk", "UK Sanctions List"}, {"uk-ofsi", "UK OFSI List"},
		{"seco", "Swiss SECO List"}, {"opensanctions", "OpenSanctions"}, {"opensanctions-peps", "OpenSanctions PEPs"}}, name)
}

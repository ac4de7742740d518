package list

import (
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// These are OFAC's two lists. They are published in the same formats.
const (
	SDN          = "sdn"
	Consolidated = "consolidated"
)

// These are the lists' names in the advanced and the enhanced XML.
const (
	sdnList          = "SDN List"
	consolidatedList = "Consolidated List"
)

// minSDNEntries is the size from which a list with hardly any non-SDN entry is taken for the SDN list. Such
// entries are most of the consolidated list, and a handful in the SDN list.
const minSDNEntries = 100

// nonSDNProgram matches the programs that are typical of the consolidated list.
var nonSDNProgram = regexp.MustCompile(`^(NS-|FSE-|CMIC-|CAPTA|561-)`)

// countListing records that the file puts an entry on one of OFAC's lists.
func (b *builder) countListing(name string) {
	if b.listed == nil {
		b.listed = map[string]int{}
	}
	if name = table.Clean(name); name == sdnList || name == consolidatedList {
		b.listed[name]++
	}
}

// ofacSeries returns which of OFAC's lists was read, or "" if the content does not tell. Some parties are on
// both, so the majority decides. The CSV files and the short XML do not name their list, but its programs and the
// directives of sectoral sanctions show it.
func (b *builder) ofacSeries() string {
	switch {
	case !slices.Contains([]Format{OFAC, OFACAdvanced, OFACShort, OFACEnhanced}, b.list.Format):
		return ""
	case b.listed[consolidatedList] > b.listed[sdnList]:
		return Consolidated
	case b.listed[consolidatedList] < b.listed[sdnList]:
		return SDN
	}
	all, nonSDN := len(b.list.Entries), 0
	for i := range b.list.Entries {
		if e := &b.list.Entries[i]; slices.ContainsFunc(e.Programs, nonSDNProgram.MatchString) || strings.Contains(e.Remarks, "Subject to Directive") {
			nonSDN++
		}
	}
	switch {
	case nonSDN*2 > all:
		return Consolidated
	case nonSDN*10 < all && all >= minSDNEntries:
		return SDN
	}
	return ""
}

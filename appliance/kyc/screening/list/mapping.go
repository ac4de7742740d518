package list

import (
	"gatehouse/appliance/kyc/table"
)

// Mapping holds what is needed to read a file as a bank has it: with headers of its own, without ids or types, with
// nationalities in words and with reasons. Such a list must be stored with its Mapping, because release 0.4.0 refused
// or ignored these, and a version's entries must never change.
type Mapping struct {
	table.Mapping
	// Salt keys the derived ids. They reach the audit log, whose readers could otherwise guess the names.
	Salt []byte `json:"salt"`
	// Extras reads the names and numbers of a published list that release 0.5.0 left out, and allows more entries.
	Extras bool `json:"extras,omitempty"`
	// Day is the day of the import, as 2027-12-31. With it, OpenSanctions' entries mean what the publisher states on that
	// day; without it, what release 0.6.0 took them for.
	Day string `json:"day,omitempty"`
	// Provisional reads fines and debarments as release 0.7.0 does, because its nodes must see the same entries. It is not stored: a
	// version is read anew once they are gone.
	Provisional bool `json:"-"`
}

// OwnFields returns what a column of a bank's own list can be read as.
func OwnFields() []string { return append(EntryFields(), "given_name", "middle_name", "surname") }

// columns returns the part of m that concerns a table's header. m may be nil.
func (m *Mapping) columns() *table.Mapping {
	if m == nil {
		return nil
	}
	return &m.Mapping
}

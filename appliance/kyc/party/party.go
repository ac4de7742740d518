// Package party reads the rows of a table that describe people and organisations, as a bank's own list and its files of
// customers do.
//
// Nodes parse stored lists again, so it must never read a row that it accepts differently.
package party

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// Kind is the type of party that a row or an entry names.
type Kind string

// These are the kinds of party.
const (
	Person       Kind = "person"
	Organisation Kind = "organisation"
	Vessel       Kind = "vessel"
	Aircraft     Kind = "aircraft"
)

// Party is what one row says. Its values are clean, and none is there twice.
type Party struct {
	Kind          Kind
	Untyped       bool     // the row does not say, so Kind is a guess
	Names         []string // the primary name comes first
	Births        []Date
	Nationalities []string // ISO 3166-1 alpha-2
	Documents     []string
	Until         string // last valid day, as 2027-12-31; empty if unlimited
}

// appendNew adds a text to values, unless it is empty or there already.
func appendNew(values []string, text string) []string {
	if text = table.Clean(text); text == "" || slices.Contains(values, text) {
		return values
	}
	return append(values, strings.Clone(text))
}

// IsUnloggable reports whether the audit log refuses r: a control character, a line separator or a
// bidirectional control. The ranges are fixed because all releases must derive the same ID.
func IsUnloggable(r rune) bool {
	return r < 0x20 || (0x7f <= r && r < 0xa0) || (0x2028 <= r && r <= 0x202e) || (0x2066 <= r && r <= 0x2069)
}

// Package list parses sanctions and PEP lists in their publishers' formats.
package list

import (
	"crypto/sha256"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/party"
)

// An entry is described in the same terms as a customer, with whom it is compared.
type (
	Kind = party.Kind
	Date = party.Date
)

// These are the kinds of entry.
const (
	Person       = party.Person
	Organisation = party.Organisation
	Vessel       = party.Vessel
	Aircraft     = party.Aircraft
)

// Entry is one listed party. Entries share their slices, so these must not be changed.
type Entry struct {
	ID            string // the publisher's ID
	Kind          Kind
	Names         []Name   // the primary name comes first
	Births        []Date   // possible dates of birth
	Nationalities []string // ISO 3166-1 alpha-2
	Documents     []Document
	Programs      []string // why it is listed: the publisher's codes
	Own           bool     // it is on a list of the bank, so Programs holds the free text of the category column
	Remarks       string
	Until         string            // last valid day, as 2027-12-31; empty if unlimited
	Sum           [sha256.Size]byte // hash of all published data, to detect changes

	// Untyped means that its list does not say what it is. Kind is then a guess, so it is compared with every kind of customer.
	Untyped bool `json:",omitzero"`
	// Adverse means that the publisher states another reason than a sanction that binds a bank, which Programs alone does not show.
	Adverse bool `json:",omitzero"`
	// FormerIDs holds the IDs that the publisher has merged into this entry, sorted. They are not part of Sum.
	FormerIDs []string `json:",omitzero"`
	// Terms is nil unless the publisher has records of the party's offices or sanctions. They are not part of Sum.
	Terms *Terms `json:",omitzero"`
}

// Terms describes a party's offices and sanctions with their periods. Those in force come first.
type Terms struct {
	Offices   []string
	Sanctions []string // each with its authority
}

// Equal reports whether t and o are the same. Either may be nil.
func (t *Terms) Equal(o *Terms) bool {
	if t == nil || o == nil {
		return t == o
	}
	return slices.Equal(t.Offices, o.Offices) && slices.Equal(t.Sanctions, o.Sanctions)
}

// Name is a name or alias of an entry, in any script and word order.
type Name struct {
	Text string
	Weak bool // the publisher marks it as low quality
}

// Document is a person's identity document or a ship's number.
type Document struct {
	Kind    string // document type, as the publisher calls it
	Number  string
	Country string // ISO 3166-1 alpha-2; empty: not known
}

// String formats the document for display.
func (d Document) String() string {
	text := strings.TrimSpace(d.Kind + " " + d.Number)
	if d.Country != "" {
		text += " (" + d.Country + ")"
	}
	return text
}

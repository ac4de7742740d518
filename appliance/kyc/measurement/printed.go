package measurement

import (
	"strings"

	"gatehouse/engine/document"
)

// PrintedField is the result of comparing one field of the MRZ with the printed text.
type PrintedField struct {
	Field  string `json:"field"`
	Status string `json:"status"`
	MRZ    string `json:"mrz"`
	// Printed is empty if the field was not found.
	Printed string `json:"printed,omitempty"`
	// AccentsUnconfirmed is true if the letters of a name agree with the MRZ, but an accent in Printed may be wrong or missing.
	AccentsUnconfirmed bool `json:"accents_unconfirmed,omitempty"`
}

// These are the statuses of a PrintedField.
const (
	Confirmed   = "confirmed"
	Conflicting = "conflicting"
	NotFound    = "not_found"
)

// printedFields returns the status of each compared field, or nil for a document without an MRZ.
func printedFields(d *document.Document) []PrintedField {
	if d.MRZ == nil {
		return nil
	}
	var all []PrintedField
	for _, name := range document.PrintedFields() {
		f := d.Fields[name]
		p := PrintedField{Field: name, Status: NotFound, MRZ: f.Value}
		switch {
		case f.Agreement == document.Conflicts:
			p.Status, p.Printed = Conflicting, f.Visual
		case f.Agreement.Agrees():
			p.Status, p.Printed, p.AccentsUnconfirmed = Confirmed, f.Visual, f.AccentsUnconfirmed
		}
		all = append(all, p)
	}
	return all
}

// withCertainNameFirst returns a holder's names, led by the spelling without unconfirmed accents. The first name of a
// query is the one that is shown, while the reading is still screened.
func withCertainNameFirst(names []string, d *document.Document) []string {
	if !d.Fields[document.FieldSurname].AccentsUnconfirmed && !d.Fields[document.FieldGiven].AccentsUnconfirmed {
		return names
	}
	return appendMissing([]string{strings.TrimSpace(d.SpellName(document.FieldGiven) + " " + d.SpellName(document.FieldSurname))}, names)
}

package wording

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document"
)

// Fields returns the fields of a document, in display order.
func Fields() []Label {
	return []Label{{"surname", "Surname"}, {"given_names", "Given names"}, {"birth", "Born"}, {"sex", "Sex"}, {"nationality", "Nationality"},
		{"number", "Number"}, {"issuer", "Issued by"}, {"issued", "Issued on"}, {"expiry", "Expires"}}
}

// Field is a field of a document as it was read from each source.
type Field struct {
	Name    string            `json:"name"`
	Label   string            `json:"label"`
	MRZ     string            `json:"mrz"`
	Printed string            `json:"printed,omitempty"`
	Barcode string            `json:"barcode,omitempty"`
	Chip    string            `json:"chip,omitempty"`
	Sources []document.Source `json:"sources"`
	// Status is measurement.Confirmed, Conflicting or NotFound, or empty if the sources were not compared.
	Status string `json:"status,omitempty"`
	// AccentsUnconfirmed is true if an accent in Printed may be wrong or missing.
	AccentsUnconfirmed bool `json:"accents_unconfirmed,omitempty"`
}

// CompareFields returns the fields that a document has, in display order.
func CompareFields(read map[string]document.Field, printed []measurement.PrintedField) (all []Field) {
	for _, name := range Fields() {
		v, found := read[name.Code]
		if !found || v.Has(document.FromWallet) { // Wallet describes those
			continue
		}
		in := func(s document.Source) string {
			if name.Code == "expiry" && strings.HasPrefix(v.ValueIn(s), "9999-") { // the document reader's value for "no expiry"
				return "never"
			}
			return v.ValueIn(s)
		}
		f := Field{Name: name.Code, Label: name.Text, MRZ: in(document.FromMRZ), Printed: in(document.FromPrint), Barcode: in(document.FromBarcode),
			Chip: in(document.FromChip), Sources: v.Sources, AccentsUnconfirmed: v.AccentsUnconfirmed}
		switch i := slices.IndexFunc(printed, func(p measurement.PrintedField) bool { return p.Field == name.Code }); {
		case len(v.Differing) > 0:
			f.Status = measurement.Conflicting
		case i >= 0:
			f.Printed, f.Status = printed[i].Printed, printed[i].Status
		case len(v.Sources) > 1:
			f.Status = measurement.Confirmed
		}
		all = append(all, f)
	}
	return all
}

// Comparison says how the sources relate.
func (f Field) Comparison() string {
	if f.AccentsUnconfirmed && f.Status != measurement.Conflicting {
		return "– accents unconfirmed"
	}
	return lookup([]Label{{measurement.Confirmed, "= confirmed"}, {measurement.Conflicting, "≠ conflicting"}, {measurement.NotFound, "– not found"},
		{"", "– not compared"}}, f.Status)
}

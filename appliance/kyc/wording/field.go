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

// Field is a field of a document as it was read from the MRZ and from the printed text.
type Field struct {
	Name    string `json:"name"`
	Label   string `json:"label"`
	MRZ     string `json:"mrz"`
	Printed string `json:"printed,omitempty"`
	// Status is measurement.Confirmed, Conflicting or NotFound, or empty if the two were not compared.
	Status string `json:"status,omitempty"`
}

// CompareFields returns the fields that a document has, in display order.
func CompareFields(read map[string]document.Field, printed []measurement.PrintedField) (all []Field) {
	for _, name := range Fields() {
		v, found := read[name.Code]
		if !found {
			continue
		}
		if name.Code == "expiry" && strings.HasPrefix(v.Value, "9999-") { // the document reader's value for "no expiry"
			v.Value = "never"
		}
		f := Field{Name: name.Code, Label: name.Text, MRZ: v.Value, Printed: v.Visual}
		if i := slices.IndexFunc(printed, func(p measurement.PrintedField) bool { return p.Field == name.Code }); i >= 0 {
			f.Printed, f.Status = printed[i].Printed, printed[i].Status
		} else if v.Agreement == document.Conflicts { // another field, or a result of an earlier release
			f.Status = measurement.Conflicting
		} else if v.Agreement != "" {
			f.Status = measurement.Confirmed
		}
		all = append(all, f)
	}
	return all
}

// Comparison says how the printed text relates to the MRZ.
func (f Field) Comparison() string {
	return lookup([]Label{{measurement.Confirmed, "= confirmed"}, {measurement.Conflicting, "≠ conflicting"}, {measurement.NotFound, "– not found"},
		{"", "– not compared"}}, f.Status)
}

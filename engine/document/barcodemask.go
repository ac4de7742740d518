package document

import (
	"regexp"
	"slices"
	"strings"

	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document/ocr"
)

var (
	// aadhaarWords matches the English words on an Aadhaar card or letter, in a line without spaces.
	aadhaarWords = regexp.MustCompile(`AADHA+R|UIDAI|UNIQUEIDENTIFICATION|GOVERNMENTOFINDIA|^VID\d`)
	// digitGroups matches a part of an Aadhaar number that the text detector has split at its wide spaces.
	digitGroups = regexp.MustCompile(`^(?:VID\W*)?[0-9OoIlSB]{4}(?: ?[0-9OoIlSB]{4})?$`)
)

// maskAadhaar reduces Aadhaar numbers and virtual IDs to their last four digits in all that was read, so that none is stored,
// shown or logged. If any side shows that the document may be an Aadhaar card, every long run of digits is masked: a misread
// number fails its check digit, but still gives the rest away.
func maskAadhaar(sides []*Document) {
	if !slices.ContainsFunc(sides, (*Document).mayBeAadhaar) {
		return
	}
	for _, d := range sides {
		if d.MRZ == nil {
			d.InvalidMRZ = nil
			d.maskText()
			d.maskFields()
		}
	}
}

func (d *Document) mayBeAadhaar() bool {
	if d.IsAadhaar() {
		return true
	}
	return slices.ContainsFunc(d.Text, func(t Text) bool {
		return aadhaarWords.MatchString(ocr.Alphanumeric(t.Text)) || aadhaar.HasNumber(t.Text)
	})
}

func (d *Document) maskText() {
	var parts []int
	for i, t := range d.Text {
		if d.Text[i].Text = aadhaar.Mask(t.Text); digitGroups.MatchString(t.Text) {
			parts = append(parts, i)
		}
	}
	for _, i := range parts {
		if text := &d.Text[i].Text; len(parts) > 1 || len(*text) > 4 { // The order of the parts is unknown, so none is kept.
			*text = strings.Repeat("X", len(*text))
		}
	}
}

func (d *Document) maskFields() {
	for name, f := range d.Fields {
		f.Value, f.Visual = maskValue(name, f.Value), maskValue(name, f.Visual)
		for source, value := range f.Differing {
			f.Differing[source] = maskValue(name, value)
		}
		d.Fields[name] = f
	}
	for name, value := range d.Uncertain {
		d.Uncertain[name] = maskValue(name, value)
	}
	for i, c := range d.Conflicts {
		d.Conflicts[i] = Conflict{c.Field, maskValue(c.Field, c.Zone), maskValue(c.Field, c.Visual)}
	}
}

// maskValue masks a field's value. It keeps the number of another Indian document, which begins with two letters.
func maskValue(field, value string) string {
	masked := aadhaar.Mask(value)
	switch {
	case field != FieldNumber || masked == value:
		return masked
	case ocr.DigitsOf(value[:2]) == "" && !strings.HasPrefix(value, "VID"):
		return value
	}
	return aadhaar.MaskNumber(value)
}

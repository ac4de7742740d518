package document

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"

	"gatehouse/engine/barcode"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// holdPrintTo lets a legible name or date of birth contradict the signed one, even if only its position says what it is. That is
// so on every Aadhaar card. If the signed value is printed too, the other line is something else, such as a parent's name.
func (d *Document) holdPrintTo(signed map[string]string) {
	const legible = 0.9 // a line's score
	isPrinted := func(field, value string, minScore float64) bool {
		return slices.ContainsFunc(d.Text, func(t Text) bool { return t.Score >= minScore && t.shows(field, value) })
	}
	contradicts := func(field string) bool {
		return (field == FieldSurname || field == FieldBirth) && isPrinted(field, d.Fields[field].Value, legible) && !isPrinted(field, signed[field], 0)
	}
	for i, r := range d.readings {
		d.readings[i].Unsure = slices.DeleteFunc(slices.Clone(r.Unsure), contradicts)
	}
}

// shows reports whether a line has all parts of a date, in any order, or is a name.
func (t Text) shows(field, value string) bool {
	if field != FieldBirth {
		return ocr.Alphanumeric(mrz.Transliterate(t.Text)) == ocr.Alphanumeric(mrz.Transliterate(value))
	}
	numbers := strings.FieldsFunc(t.Text, func(r rune) bool { return r < '0' || r > '9' })
	for part := range strings.SplitSeq(value, "-") {
		i := slices.Index(numbers, part)
		if i < 0 {
			return false
		}
		numbers = slices.Delete(numbers, i, i+1)
	}
	return true
}

// dropUnsigned makes the identity that of a signed code: the print adds no nationality, and no spelling of its own.
func (d *Document) dropUnsigned() {
	delete(d.Fields, FieldNationality)
	if f := d.Fields[FieldSurname]; f.Agreement.Agrees() {
		f.Visual = f.Value
		d.Fields[FieldSurname] = f
	}
}

// IsAadhaar reports whether the document is an Aadhaar card or letter, by its print or its code.
func (d *Document) IsAadhaar() bool {
	return d.Layout == standardAadhaar || d.Barcode != nil && d.Barcode.Standard == standardAadhaar
}

// FindSignedPortrait returns the picture file in a page's signed code, or nil if it has none.
func FindSignedPortrait(ctx context.Context, page *picture.Picture, uidai []*x509.Certificate) []byte {
	symbols, _ := barcode.Scan(ctx, page, isFinalSymbol) // A damaged code has no portrait.
	for _, symbol := range symbols {
		if b := parseBarcode(symbol, uidai); b != nil && b.Portrait != nil {
			return b.Portrait
		}
	}
	return nil
}

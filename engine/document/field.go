package document

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/printed"
)

// Source is a part of a document that holds field values.
type Source string

// These are the sources of a field.
const (
	FromMRZ     Source = "mrz"
	FromChip    Source = "chip"
	FromBarcode Source = "barcode"
	FromPrint   Source = "print"
	FromWallet  Source = "wallet" // the only source of its document
)

// precedence orders the sources. The first that has a field gives its value; print comes last because nothing
// detects an error in reading it.
var precedence = []Source{FromMRZ, FromChip, FromBarcode, FromPrint}

// These are the names of the fields. Dates are ISO 8601, countries have three letters, and sex is F, M or X.
const (
	FieldNumber      = "number"
	FieldSurname     = "surname" // the whole name, if the document does not divide it
	FieldGiven       = "given_names"
	FieldBirth       = "birth"
	FieldExpiry      = "expiry" // NoExpiry if the document says that it does not expire
	FieldIssued      = "issued"
	FieldIssuer      = "issuer"
	FieldNationality = "nationality"
	FieldSex         = "sex"
	FieldAddress     = "address"
	FieldBirthPlace  = "birth_place"
	// FieldNationalities has all of them, with spaces between. FieldNationality is the first.
	FieldNationalities = "nationalities"
)

// NoExpiry is the expiry of a document that is valid for life.
const NoExpiry = "9999-12-31"

// Field is one value of a document, and what each source says about it.
type Field struct {
	Value string `json:"value"`
	// Visual is the printed text that confirms or contradicts the value of another source.
	Visual string `json:"visual,omitempty"`
	// Agreement is empty if the value was not found in the printed text, was not searched for, or is itself from
	// the printed text.
	Agreement Agreement `json:"agreement,omitempty"`
	// AccentsUnconfirmed is true if a letter of a printed name may have been read with a wrong accent, or without its own.
	AccentsUnconfirmed bool `json:"accents_unconfirmed,omitempty"`
	// Sources lists the sources that have the field. The first gives Value.
	Sources []Source `json:"sources"`
	// Agree is true unless a source has another value.
	Agree bool `json:"agree"`
	// Differing holds the values of the sources that disagree.
	Differing map[Source]string `json:"differing,omitempty"`
}

// UnmarshalJSON decodes a field. Releases up to 0.3.0 stored no sources, as every value was the MRZ's.
func (f *Field) UnmarshalJSON(data []byte) error {
	type plain Field
	if err := json.Unmarshal(data, (*plain)(f)); err != nil {
		return err
	}
	if f.Sources == nil {
		*f = newField(FromMRZ, f.Value).withPrint(f.Visual, f.Agreement)
	}
	return nil
}

func newField(from Source, value string) Field {
	return Field{Value: value, Sources: []Source{from}, Agree: true}
}

// Has reports whether a source has the field.
func (f Field) Has(s Source) bool { return slices.Contains(f.Sources, s) }

// ValueIn returns the value that a source has, or "".
func (f Field) ValueIn(s Source) string {
	switch other, differs := f.Differing[s]; {
	case differs:
		return other
	case s == FromPrint && f.Visual != "":
		return f.Visual
	case f.Has(s):
		return f.Value
	}
	return ""
}

// CertainValue returns the value, without its accents if they are an unconfirmed reading. A missing accent is a spelling
// that every MRZ uses, whereas a wrong one makes another name.
func (f Field) CertainValue() string {
	if f.AccentsUnconfirmed && f.Sources[0] == FromPrint {
		return strings.Map(printed.BaseOf, f.Value)
	}
	return f.Value
}

// SpellName returns the surname or the given names as they are stored and shown: as printed if every letter of that is
// certain, or else as the MRZ spells them.
func (d *Document) SpellName(field string) string {
	switch f := d.Fields[field]; {
	case !f.Agreement.Agrees():
		return f.CertainValue()
	case !f.AccentsUnconfirmed:
		return f.Visual
	case d.MRZ != nil && d.MRZ.Fields.NameTruncated && printed.MatchName(f.Visual, f.Value, true) != "": // Only the print has all of it.
		return mrz.Transliterate(f.Visual)
	default:
		return f.Value
	}
}

// withPrint returns the field with the result of searching the printed text for it.
func (f Field) withPrint(visual string, a Agreement) Field {
	if f.Visual, f.Agreement = visual, a; a == "" {
		return f
	}
	return f.with(FromPrint, visual, a.Agrees())
}

// with returns the field with one more source.
func (f Field) with(s Source, value string, agrees bool) Field {
	f.Sources = slices.DeleteFunc(slices.Clone(precedence), func(other Source) bool { return other != s && !f.Has(other) })
	if !agrees {
		differing := map[Source]string{s: value}
		maps.Copy(differing, f.Differing)
		f.Agree, f.Differing = false, differing
	}
	return f
}

// Reading is what one source says about a document.
type Reading struct {
	Source Source
	// Type is the kind of document, or empty if the source does not tell.
	Type string
	// Values holds the values by field name. Names may have diacritics and small letters.
	Values map[string]string
	// Unsure names the values that may be misread. They fill gaps and confirm, but never contradict.
	Unsure []string
	// Signed is true if the issuer's signature of the values was verified.
	Signed bool
}

// Merge adds a source's values to the document, and returns the names of the fields that now disagree. Only a
// conflict with the print or a barcode is listed in Conflicts: the caller judges one with the chip.
func (d *Document) Merge(r Reading) (differing []string) {
	d.readings = append(d.readings, r)
	if r.Type != "" && r.Type != Unknown && (d.Type == Unknown || d.MRZ == nil && r.Source != FromPrint) {
		d.Type = r.Type
	}
	if r.Signed && !slices.Contains(d.Signed, r.Source) {
		d.Signed = append(d.Signed, r.Source)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Values)) {
		if value := r.Values[name]; value != "" && !d.mergeValue(name, value, r) {
			differing = append(differing, name)
		}
	}
	if d.Country == "" {
		d.Country = d.Fields[FieldIssuer].Value
	}
	return differing
}

// mergeValue adds one value, and reports whether it agrees with the field's.
func (d *Document) mergeValue(name, value string, r Reading) bool {
	f, ok := d.Fields[name]
	if !ok {
		d.Fields[name] = newField(r.Source, value)
		return true
	}
	from, unsure := r.Source, slices.Contains(r.Unsure, name)
	if slices.Index(precedence, from) < slices.Index(precedence, f.Sources[0]) { // The new source gives the value.
		old := f
		f, from, value, unsure = newField(from, value), old.Sources[0], old.Value, d.isUnsure(name, old.Sources[0])
		for _, s := range old.Sources[1:] {
			f = f.with(s, old.ValueIn(s), d.compareValues(name, f.Value, old.ValueIn(s), s).Agrees())
		}
		f.Visual, f.Agreement = old.Visual, old.Agreement
	}
	a := d.compareValues(name, f.Value, value, from)
	switch {
	case f.Has(from), a == Conflicts && unsure: // The second side repeats the field, or may be misread.
		d.Fields[name] = f
		return true
	case from == FromPrint:
		f = f.withPrint(value, a)
	default:
		f = f.with(from, value, a.Agrees())
	}
	d.Fields[name] = f
	if a == Conflicts && r.Source != FromChip {
		d.Conflicts, d.Trusted = append(d.Conflicts, Conflict{name, f.Value, value}), false
	}
	return a.Agrees()
}

func (d *Document) isUnsure(name string, from Source) bool {
	return slices.ContainsFunc(d.readings, func(r Reading) bool { return r.Source == from && slices.Contains(r.Unsure, name) })
}

// compareValues returns how the value of a lesser source relates to a field's.
func (d *Document) compareValues(name, value, other string, from Source) Agreement {
	switch name {
	case FieldSurname, FieldGiven:
		return compareNames(value, other, d.MRZ != nil && d.MRZ.Fields.NameTruncated, from == FromPrint)
	case FieldBirth, FieldExpiry, FieldIssued: // One source may have only the year.
		if strings.HasPrefix(value, other) || strings.HasPrefix(other, value) {
			return Confirmed
		}
		return Conflicts
	}
	a, b := ocr.Alphanumeric(value), ocr.Alphanumeric(other)
	if a == b {
		return Confirmed
	}
	if from == FromPrint && slices.EqualFunc([]byte(a), []byte(b), func(x, y byte) bool {
		return x == y || (x <= '9') != (y <= '9') && mrz.Confusable(x, y)
	}) {
		return Similar
	}
	return Conflicts
}

// compareNames compares two spellings of a name. Printed text may have more words than a machine-readable
// source has room for.
func compareNames(value, other string, cut, inPrint bool) Agreement {
	if strings.EqualFold(value, other) {
		return Confirmed
	}
	for _, v := range mrz.TransliterateAll(value) {
		if slices.Contains(mrz.TransliterateAll(other), v) && v != "" {
			return Confirmed
		}
		if a := printed.MatchName(other, v, cut); a != "" && v != "" && (inPrint || cut) {
			return a
		}
	}
	return Conflicts
}

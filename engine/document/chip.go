package document

import (
	"maps"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
)

// ChipAgreement is how a chip's DG1 relates to the pictured MRZ.
type ChipAgreement int

// These are the results of CompareChip.
const (
	ChipNotCompared ChipAgreement = iota // the picture is too poor to tell
	ChipAgrees
	ChipDiffers
)

const (
	// maxMisread is the number of visible characters that a chip may correct. The numbers and dates of one person's
	// two documents differ in far more.
	maxMisread = 3
	// whyChip is the reason of a repair that a chip made.
	whyChip = "chip"
)

// correctMRZ replaces a doubtful reading by the lines of an authentic DG1, if they differ only in hidden characters
// and typical OCR errors. It runs before the printed text is read, so that this is compared with the signed data.
func (d *Document) correctMRZ(signed []string) {
	if d.MRZ == nil || d.MRZ.Trusted || signed == nil {
		return
	}
	fields, err := mrz.Parse(d.MRZ.Format, signed, d.today)
	if err != nil { // The chip has another format, which CompareChip reports.
		return
	}
	r, misread := *d.MRZ, 0
	r.Repairs = slices.Clone(r.Repairs)
	for i, line := range r.Lines {
		for j := range len(line) {
			read, is := line[j], signed[i][j]
			if read == is {
				continue
			}
			if read != mrz.Unread {
				if misread++; misread > maxMisread || !mrz.Confusable(read, is) {
					return
				}
			}
			r.Repairs = append(r.Repairs, mrz.Repair{Line: i, Pos: j, From: string(read), To: string(is), Why: whyChip})
		}
	}
	r.Lines, r.Fields, r.Hidden, r.Checks = signed, fields, nil, mrz.VerifyCheckDigits(r.Format, signed)
	r.Valid = !slices.Contains(slices.Collect(maps.Values(r.Checks)), false)
	r.Trusted = r.Valid
	d.InvalidMRZ = nil
	before := d.Fields
	d.MRZ, d.Country, d.Type, d.Fields = &r, fields.Issuer, typeOf(r.Format, fields.DocumentCode), map[string]Field{}
	d.fillFields()
	d.Trusted = d.isTrusted()
	for _, name := range printed.Fields() {
		if before[name].Value != d.Fields[name].Value {
			d.corrected = append(d.corrected, name)
		}
	}
}

// CompareChip compares the MRZ with the lines of an authentic DG1, and adds the chip to the sources of the fields.
// A field that the chip has corrected must be printed exactly so; otherwise the MRZ may have been read correctly.
func (d *Document) CompareChip(signed []string) ChipAgreement {
	switch {
	case d.MRZ == nil, slices.ContainsFunc(d.corrected, func(name string) bool { return d.Fields[name].Agreement != Confirmed }):
		return ChipNotCompared
	case slices.Equal(d.MRZ.Lines, signed):
		d.Merge(Reading{Source: FromChip, Signed: true, Values: d.mrzValues()})
		return ChipAgrees
	case !d.MRZ.Valid || len(d.MRZ.Hidden) > 0:
		return ChipNotCompared
	}
	if other := d.OfChip(signed); other != nil {
		d.Merge(Reading{Source: FromChip, Values: other.mrzValues()})
	}
	return ChipDiffers
}

// OfChip returns the document that the lines of a DG1 describe, as of d's day, or nil if they are no MRZ.
func (d *Document) OfChip(signed []string) *Document {
	format, err := mrz.Detect(signed)
	if err != nil {
		return nil
	}
	fields, err := mrz.Parse(format, signed, d.today)
	if err != nil {
		return nil
	}
	other := &Document{MRZ: &mrz.Reading{Format: format, Lines: signed, Valid: true, Fields: fields}, Fields: map[string]Field{}, today: d.today}
	other.fillFields()
	return other
}

func (d *Document) mrzValues() map[string]string {
	values := map[string]string{}
	for name, f := range d.Fields {
		values[name] = f.ValueIn(FromMRZ)
	}
	return values
}

// RemoveChip removes what CompareChip has added.
func (d *Document) RemoveChip() {
	isChip := func(s Source) bool { return s == FromChip }
	d.Signed = slices.DeleteFunc(d.Signed, isChip)
	for name, f := range d.Fields {
		delete(f.Differing, FromChip)
		f.Sources, f.Agree = slices.DeleteFunc(f.Sources, isChip), len(f.Differing) == 0
		if d.Fields[name] = f; len(f.Sources) == 0 {
			delete(d.Fields, name)
		}
	}
}

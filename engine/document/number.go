package document

import "gatehouse/engine/document/printed"

// PersonalNumber returns the number by which a registry knows the holder, as the MRZ's optional data has it, or "". d may be nil.
func (d *Document) PersonalNumber() string {
	if d == nil || d.MRZ == nil {
		return ""
	}
	return d.MRZ.PersonalNumber()
}

// completeNumber gives the field the whole document number if the MRZ's is only a part of the printed one. The MRZ's own fields
// keep the part, by which documents on file are found whether or not their print was read.
func (d *Document) completeNumber(lines []printed.Text) {
	f := d.Fields[FieldNumber]
	if f.Agreement.Agrees() {
		f.Value = d.claim().PrintedNumber(lines)
		d.Fields[FieldNumber] = f
	}
}

// withdrawDoubtfulNumber makes the number of an untrusted MRZ uncertain if nothing confirms it. One that the print contradicts stays,
// because the field shows both.
func (d *Document) withdrawDoubtfulNumber() {
	f := d.Fields[FieldNumber]
	if d.MRZ == nil || !d.MRZ.NumberInDoubt || d.Trusted || d.MRZ.Trusted || f.Agreement == Confirmed || f.Agreement == Conflicts {
		return
	}
	d.suggest(FieldNumber, f.Value)
	delete(d.Fields, FieldNumber)
}

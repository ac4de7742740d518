package document

import (
	"cmp"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
)

// Conflict is a printed value that differs from the MRZ's value for the same field. A document with a
// conflict is not trusted.
type Conflict struct {
	Field  string `json:"field"`
	Zone   string `json:"zone"`
	Visual string `json:"visual"`
}

func (d *Document) fillFields() {
	f := &d.MRZ.Fields
	for name, value := range map[string]string{
		FieldNumber: f.Number, FieldSurname: f.Surname, FieldGiven: f.GivenNames, FieldBirth: f.Birth.ISO, FieldExpiry: f.Expiry.ISO,
		"issuer": f.Issuer, "nationality": f.Nationality, "sex": f.Sex, "issued": f.Issued, "optional": f.Optional, "optional2": f.Optional2,
	} {
		if value != "" {
			d.Fields[name] = newField(FromMRZ, value)
		}
	}
}

// comparePrinted checks all fields against the printed text, uses that text to resolve ambiguities in the
// MRZ, and recomputes Trusted. If poor is set, a slight difference is not a conflict.
func (d *Document) comparePrinted(lines []printed.Text, poor bool) {
	summary, verdicts := d.claim().Compare(lines, poor)
	d.Print, d.Conflicts = summary, []Conflict{}
	d.fillFields() // A date may have got its century.
	for _, v := range verdicts {
		f := d.Fields[v.Field].withPrint(v.Visual, v.Agreement)
		if v.Respelled && v.Agreement.Agrees() {
			f.AccentsUnconfirmed, d.respelled = !v.Certain, append(d.respelled, v.Visual)
		}
		if d.Fields[v.Field] = f; v.Agreement == Conflicts {
			d.Conflicts = append(d.Conflicts, Conflict{v.Field, f.Value, v.Visual})
		}
	}
	d.checkAccents()
	d.Trusted = d.isTrusted()
}

// isTrusted reports whether the MRZ is reliable, on its own or confirmed by the printed text, and has no
// ambiguous dates or conflicts.
func (d *Document) isTrusted() bool {
	f := &d.MRZ.Fields
	if f.Birth.Uncertain || f.Expiry.Uncertain || len(d.Conflicts) > 0 {
		return false
	}
	return d.MRZ.Trusted || d.isConfirmable() && d.isConfirmed()
}

// isConfirmable reports whether the printed text can make the MRZ trusted. It cannot if the MRZ is invalid,
// partly hidden, corrected by check digits, or has an unknown country code or an irregular character.
func (d *Document) isConfirmable() bool {
	return d.MRZ.Valid && len(d.MRZ.Hidden) == 0 && !d.MRZ.MayBeCutOff() && d.MRZ.Listed && !d.MRZ.Irregular && d.MRZ.CheckDigitRepairs() == 0
}

// isConfirmed reports whether the printed text confirms the names and the number. Check digits are not enough
// for these: the names have no check digit, and two errors in the number may cancel out. A letter whose accent is in doubt may as well be
// another letter, as Č may be Ğ, so its name confirms nothing.
func (d *Document) isConfirmed() bool {
	for _, name := range []string{FieldNumber, FieldSurname, FieldGiven} {
		if f, ok := d.Fields[name]; ok && (f.Agreement != Confirmed || f.AccentsUnconfirmed) {
			return false
		}
	}
	return d.Fields[FieldSurname].Agreement == Confirmed
}

func (d *Document) claim() printed.Claim {
	return printed.Claim{MRZ: d.MRZ, Visa: d.Type == Visa, Today: d.today}
}

// typeOf returns the document type for a document code of Doc 9303 parts 4 to 7. The issuer chooses the
// second letter of a card's code: residence permits have AR in Germany, IR in the United Kingdom, and C1 or
// C2 in the United States.
func typeOf(f mrz.Format, code string) string {
	switch {
	case f == mrz.MRVA || f == mrz.MRVB:
		return Visa
	case code == "DL":
		return DrivingLicence
	case strings.HasPrefix(code, "R"):
		return ResidencePermit
	case code != "" && !strings.ContainsAny(code[:1], "ACIP"): // The issuer's own code says nothing.
		return Unknown
	case f == mrz.TD3, strings.HasPrefix(code, "P"), code == "IP": // IP: passport card
		return Passport
	case code == "AC":
		return CrewCard
	case code == "AR", code == "IR", code == "C1", code == "C2":
		return ResidencePermit
	}
	return IdentityCard
}

// TypeByCode returns the type that the MRZ's code gives, or without an MRZ the document's. Unlike Type, it is the same whether or not
// a title was read.
func (d *Document) TypeByCode() string {
	if d.MRZ == nil {
		return d.Type
	}
	return typeOf(d.MRZ.Format, d.MRZ.Fields.DocumentCode)
}

// takeTypeFromTitle lets the print say what a document is if its code is the issuer's own.
func (s *side) takeTypeFromTitle(sides []*side) {
	var texts []string
	for _, one := range sides {
		for _, t := range one.Text {
			texts = append(texts, t.Text)
		}
	}
	isUsual := slices.Contains([]string{"I", "ID"}, s.MRZ.Fields.DocumentCode)
	if s.Type != Unknown && (s.Type != IdentityCard || isUsual) {
		return
	}

	title := cmp.Or(s.layouts.TypeByTitle(texts), printed.TypeByWords(texts...))
	isCard := title == ResidencePermit || title == IdentityCard || title == DrivingLicence
	if isCard || (title == Passport && s.MRZ.Format == mrz.TD3) { // A card may name the holder's passport.
		s.Type = title
	}
}

// IsIrregular reports whether the MRZ is untrusted for what it says, and not for how it was read: every character is clear and the print
// agrees, but a check digit, a code or a character departs from the standard. Another picture would show the same.
func (d *Document) IsIrregular() bool {
	m := d.MRZ
	return m != nil && m.Clear && (!m.Valid || !m.Listed || m.Irregular) && !m.Trusted && !d.Unfinished && d.Print != nil && d.Print.Sufficient
}

// checkAccents corrects the printed names that agree with the other sources or are the only source, and marks those
// with an uncertain letter. It leaves Agreement alone: an accent is never a conflict.
func (d *Document) checkAccents() {
	issuer := d.Fields[FieldIssuer].Value
	if issuer == "" {
		return
	}
	o := printed.OrthographyOf(issuer, d.Fields[FieldNationality].Value)
	for _, name := range []string{FieldSurname, FieldGiven} {
		f, certain := d.Fields[name], true
		switch {
		case slices.Contains(d.respelled, f.ValueIn(FromPrint)):
			continue
		case f.Agreement.Agrees():
			f.Visual, certain = o.Check(f.Visual, f.ValueIn(FromMRZ), d.MRZ != nil && d.MRZ.Fields.NameTruncated)
		case slices.Equal(f.Sources, []Source{FromPrint}):
			f.Value, certain = o.Check(f.Value, "", false)
		default:
			continue
		}
		f.AccentsUnconfirmed = !certain
		d.Fields[name] = f
	}
}

// PrintedFields returns the names of the fields that are compared with the printed text.
func PrintedFields() []string { return printed.Fields() }

package document

import (
	"cmp"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// Identity returns the holder's data for any kind of document, or nil if there is neither an MRZ nor a name. Given
// names that the MRZ truncates are completed from the print. Names from another source keep their diacritics.
func (d *Document) Identity() *mrz.Fields {
	switch {
	case d == nil:
		return nil
	case d.MRZ != nil:
		f, given := d.MRZ.Fields, d.Fields[FieldGiven]
		if printed := mrz.Transliterate(given.Visual); f.NameTruncated && given.Agreement.Agrees() && strings.HasPrefix(printed, f.GivenNames) {
			f.GivenNames = printed
		}
		f.Number = cmp.Or(d.Fields[FieldNumber].Value, f.Number)
		return &f
	}
	value := func(name string) string { return d.Fields[name].Value }
	if !d.isNameRead() {
		return nil
	}
	date := func(name string) mrz.Date {
		iso := value(name)
		return mrz.Date{ISO: iso, Possible: iso != "", Unlimited: iso == NoExpiry}
	}
	return &mrz.Fields{Issuer: value(FieldIssuer), Surname: value(FieldSurname), GivenNames: value(FieldGiven), Number: value(FieldNumber),
		Nationality: value(FieldNationality), Birth: date(FieldBirth), Sex: value(FieldSex), Expiry: date(FieldExpiry), Issued: value(FieldIssued)}
}

// isNameRead reports whether a document without an MRZ has a surname or an undivided name, from a barcode or from
// print that a layout has understood. Anything else may be another script misread as Latin letters, and screening
// it would clear anybody.
func (d *Document) isNameRead() bool {
	surname := d.Fields[FieldSurname]
	return surname.Value != "" && (d.Outcome == layout.Found || surname.Has(FromWallet) || surname.Has(FromBarcode) || d.Fields[FieldBirth].Has(FromBarcode))
}

// dropDoubtfulName removes the printed parts of a name that does not count as read, so that they name no customer.
// If it counts, its accents are checked.
func (d *Document) dropDoubtfulName() {
	if d.isNameRead() {
		d.checkAccents()
		return
	}
	for _, name := range []string{FieldSurname, FieldGiven} {
		if !d.Fields[name].Has(FromMRZ) {
			d.suggest(name, d.Fields[name].Value)
			delete(d.Fields, name)
		}
	}
}

// UsableIdentity is like Identity, but returns nil if a check digit shows that the MRZ was misread, or a part of it was not seen.
func (d *Document) UsableIdentity() *mrz.Fields {
	if d != nil && d.MRZ != nil && !d.MRZ.IsUsable() {
		return nil
	}
	return d.Identity()
}

// Values returns the value of each field, with the given names of Identity.
func (d *Document) Values() map[string]string {
	all := map[string]string{}
	for name, f := range d.Fields {
		all[name] = f.CertainValue()
	}
	if id := d.Identity(); d.MRZ != nil && id.GivenNames != "" {
		all[FieldGiven] = id.GivenNames
	}
	return all
}

// ShouldHaveMRZ reports whether a document in which no MRZ was found is known to have one: it is a passport or a
// visa, or a part of the MRZ is in the picture. The one line of a licence is not needed.
func (d *Document) ShouldHaveMRZ() bool {
	return shouldHaveMRZ(d.Type, d.fragment)
}

func shouldHaveMRZ(kind string, fragment bool) bool {
	return kind == Passport || kind == Visa || fragment && kind != DrivingLicence
}

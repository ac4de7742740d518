package measurement

import (
	"strings"
	"time"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
)

// Attributes returns the facts about a document and its holder that rules may use, as of day. It returns none
// if the check digits fail, so that no rule decides on a misreading.
func Attributes(d *document.Document, day time.Time) ruleset.Attributes {
	f := d.UsableIdentity()
	switch {
	case f == nil && d.IsPID():
		return ruleset.Attributes{DocumentType: d.Type}
	case f == nil:
		return ruleset.Attributes{}
	}
	a := ruleset.Attributes{
		Age:         Age(f.Birth.ISO, day),
		Nationality: string(country.FromDocument(f.Nationality)),
		Issuer:      string(country.FromDocument(f.Issuer)),
	}
	if hidesNationality(d) {
		a.Nationality = ""
	}
	if d.Type != document.Unknown || d.MRZ != nil { // A document that can be approved must pass the tenant's list of types.
		a.DocumentType = d.Type
	}
	if d.Barcode.IsSigned() && !d.Barcode.Created.IsZero() {
		a.CodeAge = new(max(0, int(day.Sub(d.Barcode.Created).Hours()/24)))
	}
	return a
}

// Nationalities returns all that a document names, in three letters. d may be nil.
func Nationalities(d *document.Document) []string {
	f := d.UsableIdentity()
	switch {
	case f == nil || f.Nationality == "":
		return nil
	case d.IsPID():
		return strings.Fields(d.Fields[document.FieldNationalities].Value)
	}
	return []string{string(country.FromDocument(f.Nationality))}
}

// Age returns the full years between a date of birth and a day, or nil if the year is unknown.
// An unknown month or day counts as the latest possible one, so that nobody passes as older.
func Age(birth string, day time.Time) *int {
	const yearLength = len("2006")
	year, err := time.Parse("2006", birth[:min(len(birth), yearLength)])
	if err != nil {
		return nil
	}
	birthday := birth[yearLength:]
	birthday += "-12-31"[len(birthday):]
	years := day.Year() - year.Year()
	if day.Format("-01-02") < birthday {
		years = max(0, years-1)
	}
	return &years
}

package measurement_test

import (
	"testing"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
)

func TestAttributes(t *testing.T) {
	born := func(iso string) *document.Document {
		return &document.Document{Type: document.Passport,
			MRZ: &mrz.Reading{Valid: true, Fields: mrz.Fields{Issuer: "D", Nationality: "AUT", Birth: mrz.Date{ISO: iso}}}}
	}
	// Today is 2026-11-24.
	for iso, want := range map[string]int{"2008-11-24": 18, "2008-11-25": 17, "2008-02-29": 18, "2008-10": 18, "2008-11": 17, "2008": 17, "2026": 0} {
		a := measurement.Attributes(born(iso), today)
		if a.Age == nil || *a.Age != want || a.Issuer != "DEU" || a.Nationality != "AUT" || a.DocumentType != document.Passport {
			t.Errorf("born %s: %+v, want age %d", iso, a, want)
		}
	}
	if a := measurement.Attributes(born(""), today); a.Age != nil {
		t.Errorf("without a date of birth the age is %d", *a.Age)
	}
	misread := born("1974-08-12")
	misread.MRZ.Valid = false
	if a := measurement.Attributes(misread, today); a.Age != nil || a.Issuer != "" {
		t.Errorf("misread: %+v", a)
	}
}

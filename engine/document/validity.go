package document

import (
	"time"

	"gatehouse/engine/document/issuer"
)

// Longest validity periods in years. Each has a year to spare: some issuers add the remainder of
// the old document, or round up to the next birthday.
const (
	longestPassport = 11 // Doc 9303 and ICAO Annex 9 recommend at most ten years
	longestCard     = 16 // France and Argentina issue cards for fifteen
	// seniorAge is the age from which some states issue cards for decades or for life.
	seniorAge = 45
)

// MayShowMinor reports whether the portrait may have been taken before the holder was 18. Without a printed date of issue,
// it assumes the usual longest validity.
func (d *Document) MayShowMinor(today time.Time) bool {
	const usualValidity, oldestPortraitMonths = 10, 6 // years; issuers ask for a picture of the last six months
	f := d.Identity()
	if f == nil || d.MRZ != nil && !d.MRZ.Valid {
		return false
	}
	birth, known := parseDay(f.Birth.ISO)
	if expiry, ok := parseDay(f.Expiry.ISO); ok {
		today = expiry
	}
	issued := today.AddDate(-usualValidity, 0, 0)
	if d.Print != nil {
		if day, ok := parseDay(d.Print.Issued); ok {
			issued = day
		}
	}
	return known && issued.Before(birth.AddDate(18, oldestPortraitMonths, 0))
}

// PlausibleValidity reports whether the validity period is plausible for the document type and the holder's
// age. known is false if the dates are missing or ambiguous.
func (d *Document) PlausibleValidity(today time.Time) (plausible, known bool) {
	if d.MRZ == nil {
		return false, false
	}
	f := &d.MRZ.Fields
	birth, ok := parseDay(f.Birth.ISO)
	expiry, ends := parseDay(f.Expiry.ISO)
	if !ok || !ends || f.Birth.Uncertain {
		return false, false
	}
	// The period began today at the latest.
	from := today.UTC().Truncate(24 * time.Hour)
	if d.Print != nil {
		if issued, ok := parseDay(d.Print.Issued); ok && issued.Before(from) {
			from = issued
		}
	}
	longest := longestCard
	switch senior := !today.Before(birth.AddDate(seniorAge, 0, 0)); {
	case !birth.Before(expiry):
		return false, true
	case d.Type == Passport && !(senior && issuer.Of(f.Issuer).SeniorPassports), d.Type == Visa:
		longest = longestPassport
	case senior:
		return true, true
	case today.Before(birth.AddDate(18, 0, 0)):
		longest = longestPassport
	}
	return !expiry.After(from.AddDate(longest, 0, 0)), true
}

func parseDay(iso string) (time.Time, bool) {
	day, err := time.Parse(time.DateOnly, iso)
	return day, err == nil
}

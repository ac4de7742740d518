package mrz

import "time"

// French cards of format FRID are valid for ten years. Those issued to adults since 2004 are valid for fifteen,
// even if ten are printed on them (décret 2013-1188).
const (
	firstFrenchYear, lastFrenchYear = 1988, 2021
	frenchExtensionFrom             = 2004
	frenchYears, frenchLongYears    = 10, 15
	// frenchDelay allows for a card that was issued some months after the month in its number.
	frenchDelay = 6
)

// DeriveFrenchExpiry sets the expiry of a card of format FRID to the month that follows from its month of issue
// and the holder's age. It is the earliest possible month while that has not passed, and the latest possible
// month once the card has certainly expired. In between the expiry is absent, so that a card that may still be
// valid is neither accepted nor rejected.
func (f *Fields) DeriveFrenchExpiry(today time.Time) {
	const month = "2006-01"
	f.Expiry = Date{Possible: true, Absent: true}
	issued, err := time.Parse(month, f.Issued)
	if err != nil || issued.Year() < firstFrenchYear || issued.Year() > lastFrenchYear {
		return
	}
	shortest, longest := frenchYears, frenchLongYears
	latestIssue := issued.AddDate(0, frenchDelay+1, 0)
	birth, err := time.Parse(time.DateOnly, f.Birth.ISO)
	if birth.After(latestIssue) {
		birth = birth.AddDate(-100, 0, 0)
	}
	switch adult := birth.AddDate(18, 0, 0); {
	case latestIssue.Year() < frenchExtensionFrom, err == nil && adult.After(latestIssue) && !f.Birth.Uncertain:
		longest = frenchYears
	case issued.Year() >= frenchExtensionFrom && err == nil && !adult.After(issued):
		shortest = frenchLongYears
	}
	after := func(years, months int) Date {
		return Date{ISO: issued.AddDate(years, months, 0).Format(month), Possible: true, Derived: true}
	}
	switch {
	case !after(shortest, 0).Before(today):
		f.Expiry = after(shortest, 0)
	case after(longest, frenchDelay).Before(today):
		f.Expiry = after(longest, 0)
	}
}

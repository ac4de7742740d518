// Package issuer holds what is known about the documents of each state, for every part of the reader. What is true of only one design
// belongs to its layout.
package issuer

// Order is the order of day and month in a date that has only digits and ends with the year.
type Order int

// These are the orders of a date.
const (
	DayFirst Order = iota
	MonthFirst
	Either // its authorities differ
)

// Facts are those of one issuer. The zero value stands for one of which nothing is known.
type Facts struct {
	Dates Order
	// CardNumber and LicenceNumber are the forms in which its identity cards and driving licences print their numbers, as regular expressions.
	CardNumber, LicenceNumber string
	// CardsForLife means that its identity cards stay valid, whatever expiry they print.
	CardsForLife bool
	// NoExpiry is the date in a card's MRZ that stands for validity for life.
	NoExpiry string
	// SeniorPassports means that the passport of an older holder may be valid for decades.
	SeniorPassports bool
	// BirthYear means that a card may print a year in place of the date of birth.
	BirthYear bool
	// TwoSurnames means that a card has a field for each of two surnames.
	TwoSurnames bool
}

// Of returns the facts of a state, given its code of Doc 9303.
func Of(state string) Facts {
	switch state {
	case "ARE":
		return Facts{CardNumber: `784-?\d{4}-?\d{7}-?\d`}
	case "ALB", "CZE", "FIN", "HRV", "SRB", "UKR":
		return Facts{CardNumber: `\d{9}`}
	case "BEL":
		return Facts{CardNumber: `\d{3}-\d{7}-\d\d`}
	case "BLR": // until the holder is 100
		return Facts{SeniorPassports: true}
	case "BLZ", "FSM", "MHL", "PLW", "USA":
		return Facts{Dates: MonthFirst}
	case "BRA":
		return Facts{LicenceNumber: `\d{11}`}
	case "CAN":
		return Facts{Dates: Either}
	case "CHE": // It has neither I nor O.
		return Facts{CardNumber: `[A-HJ-NP-Z]\d[0-9A-HJ-NP-Z]{6}`}
	case "DEU": // It has no letter O.
		return Facts{CardNumber: `[LMNPRTVWXY][0-9CFGHJKLMNPRTVWXYZ]{8}`}
	case "ESP": // The number that the MRZ repeats is the card's own, not the DNI. For life from 70: Real Decreto 1553/2005, article 6, and 255/2025.
		return Facts{CardNumber: `([A-Z] ?){3}\d{6}`, NoExpiry: "990101", TwoSurnames: true}
	case "EST", "LVA", "SVN":
		return Facts{CardNumber: `[A-Z]{2}\d{7}`}
	case "GBR": // The issue number follows, and is no part of it.
		return Facts{LicenceNumber: `[A-Z][A-Z9]{4}\d{6}[A-Z][A-Z9]\d[A-Z0-9]{2}`}
	case "HUN":
		return Facts{CardNumber: `\d{6}[A-Z]{2}`}
	case "IDN": // Law 24/2013, article 101 c
		return Facts{CardNumber: `\d{16}`, CardsForLife: true}
	case "IND":
		return Facts{BirthYear: true}
	case "ITA": // For life from 70: circular 60/2026 of the ministry of the interior. No card with an MRZ had expired by 1999.
		return Facts{CardNumber: `C[A-Z]\d{5}[A-Z]{2}`, NoExpiry: "990101"}
	case "LIE":
		return Facts{CardNumber: `ID\d{8}`}
	case "LTU":
		return Facts{CardNumber: `\d{8}`}
	case "MYS":
		return Facts{CardNumber: `\d{6}-\d\d-\d{4}`}
	case "NLD": // It has no letter O.
		return Facts{CardNumber: `[A-NP-Z]{2}[A-NP-Z0-9]{6}\d`, LicenceNumber: `\d{10}`}
	case "PAK":
		return Facts{CardNumber: `\d{5}-\d{7}-\d`}
	case "PHL":
		return Facts{Dates: MonthFirst, CardNumber: `\d{4}-\d{4}-\d{4}-\d{4}`}
	case "POL":
		return Facts{CardNumber: `[A-Z]{3} ?\d{6}`}
	case "SVK":
		return Facts{CardNumber: `[A-Z]{2}\d{6}`}
	case "TUR":
		return Facts{CardNumber: `[A-Z]\d\d[A-Z]\d{5}`}
	case "VNM":
		return Facts{CardNumber: `\d{12}`}
	}
	return Facts{}
}

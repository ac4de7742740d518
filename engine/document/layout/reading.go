package layout

// Line is one printed line. Its box is in any unit, with the document upright.
type Line struct {
	Text       string
	Score      float64 // mean probability of its characters
	X, Y, W, H float64
}

// Outcome says how much of a picture could be read.
type Outcome string

const (
	Found             Outcome = "found"              // a name, and a date of birth or a number
	UnknownLayout     Outcome = "unknown_layout"     // a legible document whose fields were not found
	UnsupportedScript Outcome = "unsupported_script" // a document that is not in Latin script
	Illegible         Outcome = "illegible"          // text that is too blurred or too small
	NoDocument        Outcome = "no_document"        // hardly any text, or text that no document has
)

// Value is one field as it was read.
type Value struct {
	// Value is a name in capitals with its diacritics, an ISO date, M, F or X, or a number without spaces and punctuation.
	Value string
	// Printed is the text that Value was read from.
	Printed string
}

// Reading is what the print of one side says.
type Reading struct {
	Outcome Outcome
	// Layout is the name of the layout that found the fields.
	Layout string
	// Type and Issuer are empty if the print does not say them.
	Type, Issuer string
	// Fields may hold some values even if Outcome is not Found, as on the back of a card. A name that is
	// printed in one field and cannot be split is the surname.
	Fields map[string]Value
	// Lifelong is true if the document says that it does not expire, or is of a kind that never does.
	Lifelong bool
	// Script names the script if Outcome is UnsupportedScript and it is known, such as Han.
	Script string
}

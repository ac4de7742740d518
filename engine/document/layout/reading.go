package layout

import "regexp"

// Line is one printed line. Its box is in any unit, with the document upright.
type Line struct {
	Text        string
	Places      []float64 // of the bytes of Text, from 0 at the left to 1 at the right; nil if they are unknown
	Slope       float64   // by how much Y grows with X along the line
	Score       float64   // mean probability of its characters
	Rivals      []string  // other readings of the line that may be the right one
	Foreign     bool      // one recogniser saw letters of another script
	Hidden      bool      // glare or a finger may hide a character
	CutOff      bool      // it reaches the picture's edge, beyond which it may go on
	HiddenBelow bool      // glare may hide the next line
	isJoined    bool      // it joins other lines, while a layout is learned
	Small       bool      // its letters are a caption's, however large blur has made its box
	X, Y, W, H  float64
}

func (l *Line) isUnsure() bool { return len(l.Rivals) > 0 || l.Score < sureScore }

// Outcome says how much of a picture could be read.
type Outcome string

const (
	Found             Outcome = "found"              // the whole name, and a date of birth or a number
	UnknownLayout     Outcome = "unknown_layout"     // a legible document whose fields were not found
	UnsupportedScript Outcome = "unsupported_script" // a document that is not in Latin script
	Illegible         Outcome = "illegible"          // text that is blurred, too small or cut off
	NoDocument        Outcome = "no_document"        // hardly any text, or text that no document has
)

// Value is one field as it was read.
type Value struct {
	// Value is a name in capitals with its diacritics, an ISO date, M, F or X, or a number without spaces and punctuation.
	Value string
	// Printed is the text that Value was read from.
	Printed string
	// Unsure is true if the text may be misread, or the field was recognised by its position or form alone.
	Unsure bool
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
	// Uncertain holds the likeliest value of a field that has none. Only a person may take it.
	Uncertain map[string]Value
	// Lifelong is true if the document says that it does not expire, or is of a kind that never does.
	Lifelong bool
	// LifelongText is the text that says so, if any.
	LifelongText string
	// Script names the script if Outcome is UnsupportedScript and the recogniser knows it, such as Han.
	Script string
	// OneSided is true if this kind of document has no MRZ on its back.
	OneSided bool

	masked *regexp.Regexp
}

// Mask returns text with the digits of the document's number replaced by X, except in its last four places,
// if the layout says that the number must not be kept.
func (r Reading) Mask(text string) string {
	if r.masked == nil {
		return text
	}
	out := []byte(text)
	for _, m := range r.masked.FindAllSubmatchIndex(out, -1) {
		const shown = 4
		places := fold(text[m[2]:m[3]]).from
		for _, at := range places[:max(0, len(places)-shown)] {
			if isDigit(out[m[2]+at]) {
				out[m[2]+at] = 'X'
			}
		}
	}
	return string(out)
}

// Package document reads identity documents. Reader.ReadScans has the stages, and each has a package: outline locates and rectifies,
// mrzscan reads the machine-readable zone (MRZ), ocr detects and recognises text, and printed and layout interpret it. This package
// checks the sources against each other.
//
// It must never trust a reading on check digits alone, and never guess the document type.
package document

import (
	"time"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
)

// Document is the data read from one picture.
type Document struct {
	// Type is passport, visa, identity_card, crew_card, driving_licence,
	// residence_permit or unknown.
	Type    string       `json:"type"`
	Country string       `json:"country"`
	MRZ     *mrz.Reading `json:"mrz"`
	// InvalidMRZ is set if clear lines look like an MRZ, but fit no format. MRZ is then nil, or has hidden characters.
	InvalidMRZ *mrz.Invalid `json:"invalid_mrz,omitempty"`
	// Trusted is true if the MRZ is trusted on its own, or is valid and the printed text confirms its names
	// and number. It is false if a date's century is ambiguous or the printed text contradicts the MRZ.
	Trusted bool `json:"trusted"`
	// Text holds the printed lines that were read.
	Text []Text `json:"text"`
	// Fields holds the values of all sources.
	Fields    map[string]Field `json:"fields"`
	Conflicts []Conflict       `json:"conflicts"`
	Quality   Quality          `json:"quality"`
	// AlsoPrinted holds printed names and dates of birth that differ from Fields and are not among its sources: they
	// may be misread, or are on a second side.
	AlsoPrinted []Holder `json:"also_printed,omitempty"`
	// Uncertain holds, by field, what a document probably says where Fields has no value. It is for a reviewer to compare with the
	// picture: it may send a session to review, but proves nothing.
	Uncertain map[string]string `json:"uncertain,omitempty"`
	// Signed lists the sources whose signature by the issuer was verified.
	Signed []Source `json:"signed,omitempty"`
	// Barcode is nil if the document has an MRZ, or no barcode with the holder's data was found.
	Barcode *Barcode `json:"barcode,omitempty"`
	// Layout names the layout by which the printed text of a document without an MRZ was read.
	Layout string `json:"layout,omitempty"`
	// OneSided is true if the layout says that the back has neither an MRZ nor data of the holder.
	OneSided bool `json:"one_sided,omitempty"`
	// Outcome says how much of the print of a document without an MRZ could be read.
	Outcome layout.Outcome `json:"outcome,omitempty"`
	// Script names the script if it is not supported, and known.
	Script string `json:"script,omitempty"`
	// Place is the location of the MRZ, or nil if there is none.
	Place *MRZLocation `json:"-"`
	// Outline is the document's edge in the picture, or nil if none was found, as in a tight crop.
	Outline *Outline `json:"outline,omitempty"`
	// Mirrored is true if the picture is a mirror image. Place then refers to the flipped picture.
	Mirrored bool `json:"mirrored,omitempty"`
	// OtherZones counts additional MRZs in the picture that differ from MRZ.
	OtherZones int `json:"other_zones,omitempty"`
	// Print summarises the comparison of the printed text with the MRZ. It is nil if there was none.
	Print *PrintCheckResult `json:"print,omitempty"`
	// Obstructed is true if glare, a cover or the picture's edge may hide a field that the print has not confirmed.
	Obstructed bool `json:"-"`
	// Unfinished is true if a picture needed more work than its budget allows. Nothing that was read is then relied on.
	Unfinished bool `json:"-"`
	// Sides is the number of pictures that the document was read from.
	Sides int `json:"-"`

	// links holds, for each field that ties this side to the MRZ, the printed lines that show it.
	links [][]linePlace
	named bool // the surname is among them
	// outlines are the possible outlines of the side with the portrait, best first, and others those of other documents.
	outlines, others []Outline
	frames           []Outline         // whatever else may be the edge of a document or a photograph
	lines            []geom.Box        // all lines of print that were detected, in original pixels
	boxes            []layout.FieldBox // of a learned layout, in original pixels
	cutOff           bool
	// corrected names the printed fields whose reading a chip has corrected.
	corrected []string
	// respelled holds the printed names whose accents a speller has judged.
	respelled []string

	today    time.Time
	readings []Reading // what was merged
	fragment bool      // the print has a part of an MRZ
}

// MRZLocation is the rectangle of an MRZ in original pixels. Its corners run clockwise from the upper left in
// reading orientation.
type MRZLocation [4][2]float64

// Text is one printed line, with its box in original pixels.
type Text struct {
	Text  string     `json:"text"`
	Score float64    `json:"score"` // mean probability of its characters
	Box   [4]float64 `json:"box"`   // x, y, w, h
}

// These types of a Document's members are defined by the stages that fill them.
type (
	Outline          = outline.Outline
	Agreement        = printed.Agreement
	PrintCheckResult = printed.Summary
)

// These are the kinds of document, and the results of a comparison with the print.
const (
	Passport        = printed.Passport
	Visa            = printed.Visa
	IdentityCard    = printed.IdentityCard
	CrewCard        = printed.CrewCard
	DrivingLicence  = printed.DrivingLicence
	ResidencePermit = printed.ResidencePermit
	Unknown         = printed.Unknown

	Confirmed = printed.Confirmed
	Similar   = printed.Similar
	Conflicts = printed.Conflicts
)

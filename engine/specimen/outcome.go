package specimen

import (
	"fmt"
	"slices"
	"strconv"

	"gatehouse/engine/picture"
)

// Outcome is a result that a test tenant simulates when it receives the outcome's picture.
type Outcome struct {
	Name  string
	Shown Part   // which picture it replaces
	Means string // short description
	code  int    // encoded in the barcode; never reuse one
}

// Part is the picture of a verification that a specimen replaces.
type Part string

const (
	Any      Part = "any picture"
	Document Part = "the document"
	Selfie   Part = "the selfie"
)

// Outcome names that the code refers to. Most other names are reason codes.
const (
	Approved = "approved"
	Rejected = "rejected"
	Review   = "review"
	Failed   = "failed"
	Slow     = "slow"

	ScreeningAlert = "screening.hit"
)

// Outcomes returns all outcomes.
func Outcomes() []Outcome {
	return []Outcome{
		{Approved, Any, "approved", 1},
		{Rejected, Any, "rejected: two different persons", 2},
		{Review, Any, "in review, where it stays", 3},
		{"review.approved", Any, "in review, and approved some seconds later", 4},
		{"review.rejected", Any, "in review, and rejected some seconds later", 5},
		{Failed, Any, "failed: an error of the node", 6},
		{Slow, Any, "approved after more than half a minute", 7},
		{ScreeningAlert, Any, "in review: a sanctions alert", 8},
		{"duplicate.face", Any, "in review: another customer has this face", 9},
		{"blocklist.face", Any, "in review: the face is on the blocklist", 10},

		{"document.expired", Document, "rejected: it has expired", 20},
		{"document.blurred", Document, "retake: it is blurred", 21},
		{"document.unread", Document, "retake: no machine-readable zone", 22},
		{"document.hidden", Document, "retake: a reflection or a finger", 23},
		{"document.several", Document, "retake: two documents", 24},
		{"document.check_digits", Document, "retake: its check digits do not hold", 25},
		{"document.unsure", Document, "retake: not read for certain", 26},
		{"document.expiry_unread", Document, "retake: no date of expiry", 27},
		{"document.no_portrait", Document, "retake: no portrait", 28},
		{"match.not_compared", Document, "retake: the portrait is too poor", 29},
		{"document.not_taken", Document, "retake: the organisation takes others", 30},
		{"document.back_missing", Document, "retake: the back of the card is missing", 31},
		{"document.front_missing", Document, "retake: the front of the card is missing", 32},
		{"document.illegible", Document, "retake: the print cannot be read", 33},
		{"document.print", Document, "in review: print and MRZ conflict", 34},
		{"document.unconfirmed", Document, "in review: the print confirms too little", 35},
		{"document.specimen", Document, "in review: it is a specimen", 36},
		{"document.under_age", Document, "in review: the holder is 12", 37},
		{"subject.name_mismatch", Document, "in review: not the expected name", 38},
		{"document.no_mrz", Document, "in review: a licence, read from its print", 70},
		{"document.unknown_layout", Document, "in review: its fields were not found", 71},
		{"document.unsupported_script", Document, "in review: its script cannot be read", 72},

		{"selfie.no_face", Selfie, "retake: no face", 40},
		{"selfie.several_faces", Selfie, "retake: several faces", 41},
		{"selfie.too_small", Selfie, "retake: the face is too small", 42},
		{"selfie.blurred", Selfie, "retake: it is blurred", 43},
		{"selfie.light", Selfie, "retake: too dark", 44},
		{"selfie.document", Selfie, "retake: it shows the document", 45},
		{"liveness.not_assessed", Selfie, "retake: nothing around the face", 46},
		{"liveness.doubtful", Selfie, "retake: perhaps no live person", 47},
		{"liveness.background", Selfie, "retake: another place would help", 53},

		{"selfie.not_human", Selfie, "retake: no human face", 48},
		{"selfie.grey", Selfie, "retake: it is not in colour", 49},
		{"selfie.mask", Selfie, "retake: a mask", 50},
		{"selfie.dark_glasses", Selfie, "retake: dark glasses", 51},
		{"selfie.turned", Selfie, "retake: the head is turned away", 52},
		{"picture_empty", Any, "retake: the file is empty", 60},
		{"picture_format", Any, "retake: not a picture", 61},
		{"picture_too_large", Any, "retake: too large", 62},
		{"picture_cut_off", Any, "retake: a part is missing", 63},
		{"picture_damaged", Any, "retake: damaged", 64},
		{"picture_animated", Any, "retake: animated", 65},
		{"picture_pages", Any, "retake: too many pages", 66},
		{"picture_unusable", Any, "retake: it cannot be used", 67},
	}
}

// barcodePrefix starts every outcome's barcode. Its six digits are random, so that a real document's barcode
// is not mistaken for one.
const barcodePrefix = "710428"

// Draw draws the outcome's picture, with its name in large print and as a Code 128 barcode.
//
// The outcome is stored only in the pixels, because only they survive when clients rotate, mirror, scale,
// crop or re-encode a picture.
func (o Outcome) Draw(ocrb []byte) (*picture.Picture, error) {
	const (
		side   = 100  // millimetres
		room   = 75   // central width that survives a camera's 3:4 crop
		module = 0.75 // the width of the thinnest bar: nine pixels
		top    = 46
		height = 36
	)
	c, err := newCanvas(side, side, ocrb)
	if err != nil {
		return nil, err
	}
	c.fill(box{0, 0, side, side}, strip)
	c.fill(box{0, 0, side, 16}, navy)
	for _, t := range []struct {
		textStyle
		base  float64
		words string
	}{
		{textStyle{c.bold, 6, strip}, 10, "GATEHOUSE TEST"},
		{textStyle{c.bold, 11, black}, 31, o.Name},
		{textStyle{c.regular, 4, black}, 40, o.Means},
		{textStyle{c.regular, 4, grey}, 91, "For " + string(o.Shown) + " in a test tenant. SPECIMEN"},
	} {
		width, err := c.textWidth(t.textStyle, t.words)
		if err != nil {
			return nil, err
		}
		if err := c.drawText(t.textStyle, (side-min(width, room))/2, t.base, room, t.words); err != nil {
			return nil, err
		}
	}
	x := (side - barcodeModules*module) / 2
	for i, n := range encodeBarcode(fmt.Sprintf("%s%02d", barcodePrefix, o.code)) {
		width := module * float64(n)
		if i%2 == 0 {
			c.fill(box{x, top, width, height}, black)
		}
		x += width
	}
	return fromImage(c.img), nil
}

// DecodeOutcome returns the outcome encoded in a picture, however it was rotated, scaled or saved, or nil if
// there is none.
func DecodeOutcome(p *picture.Picture) *Outcome {
	text := scanBarcode(p)
	if len(text) != barcodeDigits || text[:len(barcodePrefix)] != barcodePrefix {
		return nil
	}
	code, err := strconv.Atoi(text[len(barcodePrefix):])
	all := Outcomes()
	i := slices.IndexFunc(all, func(o Outcome) bool { return err == nil && o.code == code })
	if i < 0 { // the code is unknown, so it comes from a later release
		return nil
	}
	return &all[i]
}

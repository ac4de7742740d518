// Package recapture tells whether a picture shows a reproduction of a document
// instead of the document: a monochrome photocopy, or a screen.
//
// Both checks look for physical traces and use no trained model. A colour copy,
// and a screen that shows neither its pixels nor its bezel, leave none of these
// traces.
package recapture

import (
	"slices"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// Threshold is the score below which a picture counts as a reproduction.
const Threshold = 0.5

// A Score runs from 0, for clear traces of a reproduction, to 1, for none. It
// orders pictures and is not a probability.
type Score float64

// IsSuspect reports whether the score is below Threshold.
func (s Score) IsSuspect() bool { return s < Threshold }

// Result holds the scores of one picture.
type Result struct {
	// NotPhotocopy is low if the print has no colour. A grey scan of a genuine
	// document looks the same.
	NotPhotocopy Score
	// Colour is false if the whole picture is grey, as from a scanner that was set
	// to grey. NotPhotocopy then says nothing about the page.
	Colour bool
	// NotScreen is low if a pixel grid or a moiré covers the page, or a faint one runs across its edge. It is 0 with a bezel.
	// Most real screens leave no such trace, so a high score rules nothing out.
	NotScreen Score
	// HasBezel means that the frame of a monitor or a phone surrounds the document.
	HasBezel bool
}

// Examine scores the side of a document that has the portrait; the back of a genuine card may have no colour
// at all. d is the reading of p, and portrait is the holder's face box in p. They locate the page, to tell
// it from the background's colour and texture. Examine returns false if the page is too small to assess:
// an MRZ under 270 pixels wide or, on the front of a card, a face under 80.
func Examine(p *picture.Picture, d *document.Document, portrait face.Box) (Result, bool) {
	page := locatePage(p, d, portrait)
	if page.width() < minPageWidth {
		return Result{}, false
	}

	isPassport := d.Place != nil && (d.MRZ == nil || d.MRZ.Format != mrz.TD1) // or another page with both the portrait and the MRZ
	r := Result{NotPhotocopy: marginToScore(colourMargin(p, page, isPassport)), Colour: hasColour(p)}
	if r.HasBezel = hasBezel(p, page); !r.HasBezel {
		r.NotScreen = marginToScore(1 / periodicity(p, page))
	}
	return r, true
}

// hasColour reports whether a picture was taken in colour. Even for a grey page, a colour sensor leaves a
// tint or noise far above the rounding error of a grey file.
func hasColour(p *picture.Picture) bool {
	const step, rounding = 97, 2 // a prime, so that the samples form no columns
	tinted, all := 0, 0
	for i := 0; i+3 <= len(p.Pix); i += 3 * step {
		all++
		if px := p.Pix[i : i+3]; slices.Max(px)-slices.Min(px) > rounding {
			tinted++
		}
	}
	return 100*tinted > all
}

// marginToScore converts a safety margin, the factor by which a measure is on the safe side of its limit, to
// a Score. A factor of 1 gives Threshold.
func marginToScore(margin float64) Score { return Score(1 - 1/(1+margin)) }

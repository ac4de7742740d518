// Package forgery makes crude forgeries of the documents that package specimen
// draws, and simulates photocopies and photographs of screens. Tests and
// evaluations use them to measure what a verification lets through. The product
// does not link this package.
//
// Everything here shows the fictional state UTO, and the same seed gives the
// same pixels.
package forgery

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Kind names a way to forge a document.
type Kind string

// The kinds of forgery. The first four change the visual zone and keep the MRZ.
const (
	Name           Kind = "name"            // another surname, other given names, both, or one letter changed
	Birth          Kind = "birth"           // another date of birth, or one digit changed
	Number         Kind = "number"          // another document number, or one character changed
	Expiry         Kind = "expiry"          // another date of expiry, or one digit changed
	MRZ            Kind = "mrz"             // another person's MRZ
	MRZLine        Kind = "mrz-line"        // one line of another person's MRZ
	BlankSheet     Kind = "blank-sheet"     // portrait and MRZ on plain paper
	PatternedSheet Kind = "patterned-sheet" // portrait and MRZ on patterned paper
	Ghost          Kind = "ghost"           // another person's ghost portrait
)

// Kinds returns every kind of forgery.
func Kinds() []Kind {
	return []Kind{Name, Birth, Number, Expiry, MRZ, MRZLine, BlankSheet, PatternedSheet, Ghost}
}

// A Forgery is a forged document. Its Fields are those of the visual zone, and
// its Lines those of the MRZ as forged.
type Forgery struct {
	*specimen.Specimen
	// Change describes what was forged, for test failure messages.
	Change string
}

// Random streams, distinct from those of package specimen.
const (
	streamForgery = iota + 101
	streamCopier
	streamScreen
	streamThumb
	streamLamp
)

func randomStream(seed, which uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, which)) }

// Draw forges the document that o describes; o.Seed also chooses the variant of
// the kind. stranger is another person's portrait, which only Ghost needs.
func Draw(kind Kind, o specimen.Options, stranger *picture.Picture) (*Forgery, error) {
	r := randomStream(o.Seed, streamForgery)
	switch kind {
	case Name:
		return drawAltered(o, func(f *mrz.Fields) string { return changeName(f, otherHolder(*f, o.Today, r), r) })
	case Birth:
		return drawAltered(o, func(f *mrz.Fields) string { return "birth " + changeDate(&f.Birth, -1, r) })
	case Number:
		return drawAltered(o, func(f *mrz.Fields) string { return changeNumber(f, otherHolder(*f, o.Today, r), r) })
	case Expiry:
		return drawAltered(o, func(f *mrz.Fields) string { return "expiry " + changeDate(&f.Expiry, +1, r) })
	case MRZ:
		return replaceLines(o, 0, o.Format.Lines(), r)
	case MRZLine:
		line := r.IntN(max(o.Format.Lines(), 1)) // an unknown format has no lines, and is rejected when drawn
		return replaceLines(o, line, line+1, r)
	case BlankSheet:
		return pasteOnSheet(o, blankPaper(r))
	case PatternedSheet:
		return pasteOnSheet(o, patternedPaper(r))
	case Ghost:
		if stranger == nil {
			return nil, errors.New("a forged ghost portrait needs another person's portrait: pass one as stranger")
		}
		o.Ghost = stranger
		s, err := specimen.Draw(o)
		if err != nil {
			return nil, err
		}
		return &Forgery{s, "another person's ghost portrait"}, nil
	}
	return nil, fmt.Errorf("unknown kind of forgery %q: use one of %q", kind, Kinds())
}

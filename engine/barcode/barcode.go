// Package barcode finds and decodes PDF417 and QR symbols in photographs.
//
// zxinggo reads the codewords and corrects their errors. Its detectors are not used: the one for
// PDF417 stops at the first false start pattern and tolerates little skew, and the one for QR takes time cubic in the number of
// finder patterns, cannot be cancelled, and samples dense symbols through a single alignment pattern.
//
// It must never return a text that the error correction has not confirmed.
package barcode

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/picture"
)

// Errors of Scan.
var (
	ErrNotFound = errors.New("the picture has no PDF417 or QR barcode")
	ErrDamaged  = errors.New("the barcode is damaged or too blurred to decode")
)

// Format is a symbology.
type Format string

// The symbologies that Scan decodes.
const (
	PDF417 Format = "pdf417"
	QR     Format = "qr"
)

// Symbol is a decoded barcode.
type Symbol struct {
	Format Format
	Text   string // valid UTF-8
}

// Long sides of the views, in pixels. They bound time and memory whatever the size of the picture.
const (
	smallSide = 700
	usualSide = 1600
	maxSide   = 3200
)

// Scan looks for symbols at any angle and at several scales, the cheapest first, and stops when enough returns true for one. It
// returns the distinct symbols in the order of finding. If there are none, the error is ErrNotFound or ErrDamaged.
func Scan(ctx context.Context, p *picture.Picture, enough func(Symbol) bool) ([]Symbol, error) {
	s := &scan{enough: enough, failure: ErrNotFound}
	p = p.Frozen()
	side := max(p.Width, p.Height)
	views := planViews(side)
	first := newGrey(p, p.Bounds(), views[0].scale)
	s.search(ctx, first, false)
	textured := findTextured(p, first)
	for _, v := range views[1:] {
		// A large view is searched as a whole only once something has shown a symbol that did not decode.
		isWorthAll := func() bool { return v.scale*float64(side) <= usualSide || errors.Is(s.failure, ErrDamaged) }
		for _, part := range textured {
			if !s.isOver(ctx) && !isWorthAll() {
				s.search(ctx, newGrey(p, part, v.scale), v.sharpen)
			}
		}
		if !s.isOver(ctx) && isWorthAll() {
			s.search(ctx, newGrey(p, p.Bounds(), v.scale), v.sharpen)
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case len(s.symbols) == 0:
		return nil, s.failure
	}
	return s.symbols, nil
}

// view is one rendition of the picture in which symbols are looked for.
type view struct {
	scale   float64
	sharpen bool
}

// planViews returns the views for a picture with the given long side. Enlarging separates bars of less than two pixels,
// and shrinking removes the grain of print and screens.
func planViews(side int) []view {
	to := func(target int, limit float64) float64 { return min(float64(target)/float64(side), limit) }
	views := []view{{to(usualSide, 1), false}}
	if side > usualSide*5/4 {
		views = append(views, view{to(maxSide, 1), false})
	}
	views = append(views, view{to(maxSide, 2), true}, view{to(smallSide, 0.5), false})
	if 3*side <= maxSide {
		views = append(views, view{3, false})
	}
	return views
}

// scan is the state of one call of Scan.
type scan struct {
	enough  func(Symbol) bool
	symbols []Symbol
	done    bool
	failure error
}

func (s *scan) isOver(ctx context.Context) bool { return s.done || ctx.Err() != nil }

// search looks for symbols in a view, or in a part of one.
func (s *scan) search(ctx context.Context, g *grey, sharpen bool) {
	if sharpen {
		g = g.sharpen(2, 2)
	}
	if bits := g.threshold(); bits != nil {
		s.findQR(ctx, g, bits)
		s.findPDF417(ctx, g, bits)
	}
}

// try runs a decoder, records its symbol and reports whether there was one.
func (s *scan) try(format Format, decode func() (string, error)) bool {
	text, err := contain(decode)
	if err != nil || text == "" {
		return false
	}
	if symbol := (Symbol{format, text}); !slices.Contains(s.symbols, symbol) {
		s.symbols = append(s.symbols, symbol)
		s.done = s.done || s.enough(symbol)
	}
	return true
}

// contain turns a panic of zxinggo into an error. The library indexes with values from the symbol, and panics where its Java
// original throws.
func contain(decode func() (string, error)) (text string, err error) {
	defer func() {
		if r := recover(); r != nil {
			text, err = "", fmt.Errorf("%w: %v", ErrDamaged, r)
		}
	}()
	return decode()
}

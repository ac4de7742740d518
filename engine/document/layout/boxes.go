package layout

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"unicode"
)

// Fit is a layout with marks, aligned with one picture.
type Fit struct {
	layout    *Layout
	catalogue *Catalogue
	toDesign  affine
}

// Fit returns the layout among own whose design the lines show, or nil. Another edition has marks or values in other places, and gets
// none. The lines need only a rough reading.
func (c *Catalogue) Fit(lines []Line, own []*Layout) (best *Fit) {
	lines, most := tidy(lines), 0.0
	for _, l := range own {
		if !l.IsLearned() {
			continue
		}
		a := align(l.file.Marks, lines)
		if a.weight() <= most || a.isContradicted {
			continue
		}

		a.refine(l.file.Marks, lines)
		a.settle(l.file.Fields, lines)
		if f := (&Fit{l, c, a.toDesign}); f.hasValuesInPlace(lines) && a.isConvincing(&l.file, lines) {
			best, most = f, a.weight()
		}
	}
	return best
}

// hasValuesInPlace reports whether nearly every box has a line, and none clearly has another kind of value. Glare or blur may take one.
func (f *Fit) hasValuesInPlace(lines []Line) bool {
	moved := f.move(lines)
	boxes, empty := 0, 0
	for field, r := range f.layout.file.Fields {
		for _, b := range r.Boxes {
			boxes++
			row := rowIn(moved, b, b.top()+r.Size/2, r.Size)
			if len(row) == 0 {
				empty++
				continue
			}

			s, _ := clip(row[0], b, r.Size)
			digits, letters := countFunc(s.text(), unicode.IsDigit), countFunc(s.text(), unicode.IsLetter)
			isWord := len(row) == 1 && digits == 0 && letters >= fewDigits/2
			isNumberForName := isName(field) && digits >= fewDigits
			isWordForNumber := (field == Birth || field == Number) && isWord
			if row[0].Score >= minScore && (isNumberForName || isWordForNumber) {
				return false
			}
		}
	}
	return 4*empty <= boxes
}

func (f *Fit) move(lines []Line) []Line {
	moved := make([]Line, len(lines))
	for i, l := range lines {
		moved[i] = l.through(f.toDesign)
	}
	return moved
}

// rowIn returns the lines of a box whose middle is at y, from left to right. They have about the given size.
func rowIn(lines []Line, b Box, y, size float64) (row []*Line) {
	const tolerance, smallest, largest, longName = 0.42, 0.68, 1.6, 10 // sizes
	offset := func(l *Line) float64 { return math.Abs(l.pointAt(max(l.X, b.left())).y - y) }
	for i := range lines {
		l := &lines[i]
		inside := min(l.X+l.W, b.right()) - max(l.X, b.left())
		isShrunk := l.W > longName*size && l.H > smallest*smallest*size && l.X < b.left()+2*size // to fit a long name
		hasSize := (l.H > smallest*size || isShrunk) && l.H < largest*size
		isInBox := offset(l) < tolerance*size && inside > min(l.W/2, size)
		if hasSize && isInBox {
			row = append(row, l)
		}
	}
	slices.SortStableFunc(row, func(a, b *Line) int { return cmp.Compare(a.X, b.X) })

	const widestGap = 2.5 // sizes, between two words
	for i := 1; i < len(row); i++ {
		switch gap := row[i].X - row[i-1].X - row[i-1].W; {
		case gap > widestGap*size:
			return row[:i]
		case gap < -size: // One lies above the other.
			farther := i
			if offset(row[i-1]) > offset(row[i]) {
				farther--
			}
			row = slices.Delete(row, farther, farther+1)
			i--
		}
	}
	return row
}

// linesIn returns the lines of a box in their order. Only a name has a second row.
func linesIn(lines []Line, b Box, size float64) []*Line {
	row := rowIn(lines, b, b.top()+size/2, size)
	for first := row; len(first) > 0; {
		y := first[0].Y + first[0].H/2 + size
		if y > b.bottom() {
			break
		}
		above := first[0]
		first = slices.DeleteFunc(rowIn(lines, b, y, size), func(l *Line) bool { return l.Y+l.H/2 > b.bottom() || l.H < 0.8*min(size, above.H) })
		row = append(row, first...)
	}
	return row
}

// Use says what a layout needs of a line.
type Use struct {
	IsValue bool
	Script  string // of a name; empty for Latin
	// Protrudes means that it reaches out of its box, as if the detector had joined a caption to it.
	Protrudes bool
}

// Uses returns the use of each line, so that only the values need a careful reading.
func (f *Fit) Uses(lines []Line) []Use {
	moved, uses := f.move(lines), make([]Use, len(lines))
	for field, r := range f.layout.file.Fields {
		for _, b := range r.Boxes {
			inside := linesIn(moved, b, r.Size)
			for i := range moved {
				if l := &moved[i]; slices.Contains(inside, l) {
					uses[i] = Use{true, r.Script, l.X < b.left()-r.Size || (!isName(field) && l.X+l.W > b.right()+r.Size)}
				}
			}
		}
	}
	return uses
}

// Issuer returns the issuer that the layout names, or "".
func (f *Fit) Issuer() string { return f.layout.Issuer }

// FieldBox is a box of a field in a picture. Its corners run clockwise from the upper left, in the unit of the lines.
type FieldBox struct {
	Field   string
	Corners [4][2]float64
}

// Boxes returns where the layout looks for the fields.
func (f *Fit) Boxes() (all []FieldBox) {
	back, fields := f.toDesign.inverse(), f.layout.file.Fields
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		for _, b := range fields[field].Boxes {
			one := FieldBox{Field: field}
			for i, corner := range []point{{b.left(), b.top()}, {b.right(), b.top()}, {b.right(), b.bottom()}, {b.left(), b.bottom()}} {
				at := back.apply(corner)
				one.Corners[i] = [2]float64{at.x, at.y}
			}
			all = append(all, one)
		}
	}
	return all
}

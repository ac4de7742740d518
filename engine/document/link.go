package document

import (
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Limits for a printed line on the same card as a portrait. Lengths are multiples of the distance from the eyes to the mouth.
const (
	minLinkCosine   = 0.87 // 30 degrees
	maxLinkDistance = 15   // at most 8 on twelve public specimens
	minLinkHeight   = 0.18 // at least 0.22 on the same specimens
)

// minStraightCosine limits the skew of a card without an outline to 15 degrees. Beyond that, the face detector often misses the card's
// portrait, and a face next to the card could pass for it.
const minStraightCosine = 0.965

// linePlace is where a printed line lies, in original pixels.
type linePlace struct {
	centre, down vec
	height       float64
}

// link records whether, and where, the lines of this side repeat the MRZ.
func (s *side) link(main claim) {
	lines := linesOf(s.sheets...)
	for _, m := range main.findLink(lines) {
		var places []linePlace
		for _, l := range m.lines {
			places = append(places, placeOf(l, l.sheet.toWhole.Then(s.whole.toOriginal())))
		}
		s.links, s.named = append(s.links, places), main.findField(FieldSurname, lines).agreement.Agrees()
	}
}

// placeOf locates a line in the original picture, into which toOriginal maps its sheet.
func placeOf(l *printedLine, toOriginal picture.Transform) linePlace {
	down := l.v().times(l.short)
	if l.sheet.isFlipped(l.box) {
		down = down.times(-1)
	}
	centre := l.c.through(toOriginal)
	down = l.c.add(down).through(toOriginal).sub(centre)
	return linePlace{centre, down.times(1 / down.length()), down.length()}
}

// IsLinked reports whether this side's printed text has the names or the number of the document's MRZ.
func (d *Document) IsLinked() bool { return len(d.links) > 0 }

// HasName reports whether this side is linked to the MRZ and prints the holder's surname, as the front of a card does.
func (d *Document) HasName() bool { return d.named }

// IsLinkedTo reports whether the text that links this side to the MRZ is printed beside a face, in its orientation and at a
// fitting size. IsLinked alone does not prove that, because a picture can also show another document or a person. eyes and mouth
// are their centres, in original pixels.
func (d *Document) IsLinkedTo(eyes, mouth [2]float64) bool {
	at := vec{eyes[0], eyes[1]}
	down := vec{mouth[0], mouth[1]}.sub(at)
	size := down.length()
	beside := func(l linePlace) bool {
		return l.down.dot(down) >= minLinkCosine*size && l.centre.sub(at).length() <= maxLinkDistance*size && l.height >= minLinkHeight*size
	}
	straight := len(d.outlines) > 0 // One line suffices, because the angle of a short name is imprecise.
	for _, places := range d.links {
		i := slices.IndexFunc(places, beside)
		if i < 0 {
			return false
		}
		straight = straight || max(math.Abs(places[i].down.x), math.Abs(places[i].down.y)) >= minStraightCosine
	}
	return straight
}

// QuarterTurns returns the clockwise quarter turns that make this side's portrait upright, judged by the text that belongs
// to it. It returns 0 if there is no such text.
func (d *Document) QuarterTurns() int {
	down := vec{0, 1}
	switch {
	case d.Place != nil && d.MRZ != nil && d.MRZ.Format != mrz.TD1:
		down = vec{d.Place[3][0] - d.Place[0][0], d.Place[3][1] - d.Place[0][1]}
		if d.Mirrored {
			down.x = -down.x
		}
	case len(d.links) > 0 && len(d.links[0]) > 0:
		down = d.links[0][0].down
	case d.Outline != nil:
		down = vec{d.Outline[3][0] - d.Outline[0][0], d.Outline[3][1] - d.Outline[0][1]}
	}
	return (int(math.Round(math.Atan2(down.x, down.y)/(math.Pi/2))) + 4) % 4
}

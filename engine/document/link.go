package document

import (
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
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
	centre, down geom.Vec
	height       float64
}

// link records whether, and where, the lines of this side repeat the MRZ.
func (s *side) link(main printed.Claim) {
	lines := printed.TextsOf(s.sheets...)
	for _, m := range main.FindLink(lines) {
		var places []linePlace
		for _, l := range m.Lines {
			places = append(places, placeOf(l, l.Sheet.ToWhole.Then(s.whole.ToOriginal())))
		}
		s.links, s.named = append(s.links, places), main.FindField(FieldSurname, lines).Agreement.Agrees()
	}
}

// placeOf locates a line in the original picture, into which ToOriginal maps its sheet.
func placeOf(l *printed.Text, toOriginal picture.Transform) linePlace {
	down := l.Across().Times(l.Short)
	if l.Sheet.IsFlipped(l.Box) {
		down = down.Times(-1)
	}
	centre := l.Centre.Through(toOriginal)
	down = l.Centre.Add(down).Through(toOriginal).Sub(centre)
	return linePlace{centre, down.Times(1 / down.Length()), down.Length()}
}

// IsLinked reports whether this side's printed text has the names or the number of the document's MRZ.
func (d *Document) IsLinked() bool { return len(d.links) > 0 }

// HasName reports whether this side is linked to the MRZ and prints the holder's surname, as the front of a card does.
func (d *Document) HasName() bool { return d.named }

// IsLinkedTo reports whether the text that links this side to the MRZ is printed beside a face, in its orientation and at a
// fitting size. IsLinked alone does not prove that, because a picture can also show another document or a person. eyes and mouth
// are their centres, in original pixels.
func (d *Document) IsLinkedTo(eyes, mouth [2]float64) bool {
	at := geom.XY(eyes[0], eyes[1])
	down := geom.XY(mouth[0], mouth[1]).Sub(at)
	size := down.Length()
	beside := func(l linePlace) bool {
		return l.down.Dot(down) >= minLinkCosine*size && l.centre.Sub(at).Length() <= maxLinkDistance*size && l.height >= minLinkHeight*size
	}
	straight := len(d.outlines) > 0 // One line suffices, because the angle of a short name is imprecise.
	for _, places := range d.links {
		i := slices.IndexFunc(places, beside)
		if i < 0 {
			return false
		}
		straight = straight || max(math.Abs(places[i].down.X), math.Abs(places[i].down.Y)) >= minStraightCosine
	}
	return straight
}

// QuarterTurns returns the clockwise quarter turns that make this side's portrait upright, judged by the text that belongs
// to it. It returns 0 if there is no such text.
func (d *Document) QuarterTurns() int {
	down := geom.XY(0, 1)
	switch {
	case d.Place != nil && d.MRZ != nil && d.MRZ.Format != mrz.TD1:
		down = geom.XY(d.Place[3][0]-d.Place[0][0], d.Place[3][1]-d.Place[0][1])
		if d.Mirrored {
			down.X = -down.X
		}
	case len(d.links) > 0 && len(d.links[0]) > 0:
		down = d.links[0][0].down
	case d.Outline != nil:
		down = geom.XY(d.Outline[3][0]-d.Outline[0][0], d.Outline[3][1]-d.Outline[0][1])
	}
	return (int(math.Round(math.Atan2(down.X, down.Y)/(math.Pi/2))) + 4) % 4
}

package document

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Heights of a line's box in millimetres.
const (
	largePrint = 4.6 // taller than any field value
	hugePrint  = 8   // taller than any title
)

// strokeScale is a resolution in pixels per millimetre. At this scale, the strokes of field values are at
// most two pixels wide, and the strokes of an overprint are wider.
const strokeScale = 3.5

// findOverprint looks for a word that marks the document as a specimen. It first checks the lines already
// found. It then runs the detector at very small scales, where a large word is detected as one line even if
// other text crosses it.
func (c *printCheck) findOverprint(ctx context.Context) error {
	for _, side := range c.sides {
		for _, s := range side.sheets {
			if err := c.findOverprintOnSheet(ctx, s, c.pixelsPerMM(s)); err != nil || c.d.Print.Overprint != "" {
				return err
			}
		}
	}
	page := c.viz.extract(c.main.detections.p, strokeScale)
	for _, view := range []struct {
		p     *picture.Picture
		scale float64 // pixels per millimetre
	}{{removeThinStrokes(page, 3), 1.4}, {page, 1.8}, {removeThinStrokes(page, 5), 1}} {
		boxes, err := c.r.detectText(ctx, view.p, view.scale*c.viz.width)
		if err != nil {
			return err
		}
		boxes = slices.DeleteFunc(boxes, func(b box) bool { return b.short < hugePrint*strokeScale })
		if err := c.findOverprintOnSheet(ctx, c.r.newSheet(view.p, boxes, vec{1, 0}), strokeScale); err != nil || c.d.Print.Overprint != "" {
			return err
		}
	}
	return nil
}

// pixelsPerMM returns the resolution of a sheet. Without an MRZ to measure, it assumes a typical line height.
func (c *printCheck) pixelsPerMM(s *sheet) float64 {
	const usualLine = 3
	if s.p == c.main.detections.p || len(s.lines) == 0 {
		return c.viz.mm.length()
	}
	return s.lines[len(s.lines)/2].short / usualLine
}

// removeThinStrokes removes the strokes that are thinner than width pixels, and darkens what remains. That
// leaves the portrait and any overprint.
func removeThinStrokes(p *picture.Picture, width int) *picture.Picture {
	g := newGreyImage(p.Width, p.Height)
	for i := range g.px {
		g.px[i] = slices.Min(p.Pix[3*i:][:3]) // Coloured ink is dark in one channel.
	}
	g = g.morphClose(width, width)
	paper := g.levelAtRank(len(g.px) * 2 / 3)
	out := picture.New(p.Width, p.Height)
	for i, v := range g.px {
		v = byte(min(max(255-3*(paper-8-int(v)), 0), 255))
		out.Pix[3*i], out.Pix[3*i+1], out.Pix[3*i+2] = v, v, v
	}
	return out
}

// findOverprintOnSheet reads the lines of a sheet that are large or resemble a specimen mark, and records any
// overprint.
func (c *printCheck) findOverprintOnSheet(ctx context.Context, s *sheet, mm float64) error {
	for _, k := range s.rankLines(slices.Concat(specimenWords, ambiguousWords)...) {
		if k.line.short >= largePrint*mm && k.line.ratio() > 1.5 || k.similarity >= closeResemblance {
			if err := s.read(ctx, k.line, narrowStretch); err != nil {
				return err
			}
		}
	}
	for _, l := range s.printedLines() {
		if word := c.d.overprintWord(l.text, l.short/mm, math.Abs(l.u.cross(s.right)) > 0.2); word != "" {
			c.d.Print.Overprint = word
		}
	}
	return nil
}

// overprintWord returns the specimen mark found in a line of the given height in millimetres, or "". The
// holder's own name, as in a signature, is ignored.
func (d *Document) overprintWord(text string, height float64, slanted bool) string {
	name := strings.Fields(mrz.Transliterate(d.Fields[FieldSurname].Value + " " + d.Fields[FieldGiven].Value))
	words := append(strings.Fields(strings.ToUpper(text)), alphanumeric(text))
	for _, folded := range mrz.TransliterateAll(text) {
		words = append(append(words, strings.Fields(folded)...), strings.ReplaceAll(folded, " ", ""))
	}
	// The portrait and the data hide parts of an overprint, so fewer letters are required of text that is
	// unlikely to be anything else.
	least := math.MaxInt
	switch capitals := text == strings.ToUpper(text); {
	case d.Barcode != nil: // The recogniser reads a few huge letters into a barcode.
	case capitals && height >= hugePrint && slanted:
		least = 3
	case capitals && height >= hugePrint:
		least = 4
	}
	for _, mark := range slices.Concat(specimenWords, ambiguousWords) {
		anywhere := slices.Contains(specimenWords, mark)
		for _, w := range words {
			switch {
			case slices.ContainsFunc(name, func(n string) bool { return strings.Contains(n, w) }):
			case anywhere && (strings.Contains(w, mark) || len(w) >= 7 && levenshtein.ComputeDistance(w, mark) <= 1),
				height >= largePrint && w == mark,
				w == alphanumeric(text) && len(w) >= least && 3*len(w) > len(mark) && strings.Contains(mark, w):
				return mark
			}
		}
	}
	return ""
}

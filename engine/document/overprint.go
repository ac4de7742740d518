package document

import (
	"cmp"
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

var (
	// specimenWords mark a specimen wherever they are printed: nobody has them as a name.
	specimenWords = strings.Fields(`SPECIMEN ESPECIMEN ESPECIME SPECIMINE SPESIMEN PAVYZDYS PARAUGS NAEIDIS FACSIMILE ESEMPLARE SYNISHORN`)
	// ambiguousWords are also names or ordinary words, so they mark a specimen only in large print. The
	// entries with digits are the recogniser's readings of the Russian and Ukrainian words.
	ambiguousWords = strings.Fields(`SAMPLE MUSTER VOID MUESTRA AMOSTRA MODELO MODELE EXEMPLE EXAMPLE EXEMPLAR CAMPIONE VOORBEELD
		WZOR VZOR VZOREC UZORAK MINTA MALLI PROEVE PROV OERNEK MOSTRA O6PA3EU OBPA3EL 3PA3OK 样本 樣本 見本`)
)

// overprintSearch looks for a word that marks a document as a specimen.
type overprintSearch struct {
	holder     string // whose name is no mark
	hasBarcode bool
}

// find returns the word, or "". It first checks the lines already found. It then runs the detector at very small scales, where a
// large word is detected as one line even if other text crosses it.
func (o overprintSearch) find(ctx context.Context, w *work, z visualZone, sheets []*sheet) string {
	const usualLine = 3 // millimetres, for a sheet without an MRZ to measure
	for _, s := range sheets {
		mm := z.mm.length()
		if s.p != z.p && len(s.lines) > 0 {
			mm = s.lines[len(s.lines)/2].short / usualLine
		}
		if word := o.findOnSheet(ctx, s, mm); word != "" {
			return word
		}
	}
	page := z.extract(strokeScale)
	for _, small := range []struct {
		p     *picture.Picture
		scale float64 // pixels per millimetre
	}{{removeThinStrokes(page, 3), 1.4}, {page, 1.8}, {removeThinStrokes(page, 5), 1}} {
		boxes := w.detect(ctx, small.p, regionOf(small.p, small.scale*z.width))
		boxes = slices.DeleteFunc(boxes, func(b box) bool { return b.short < hugePrint*strokeScale })
		if word := o.findOnSheet(ctx, newSheet(ctx, w, view{p: small.p}, boxes, vec{1, 0}), strokeScale); word != "" {
			return word
		}
	}
	return ""
}

// findOnSheet reads the lines of a sheet that are large and doubtful, or resemble a specimen mark.
func (o overprintSearch) findOnSheet(ctx context.Context, s *sheet, mm float64) (word string) {
	wordIn := func(l *line) string {
		return o.wordIn(l.readings[0].text, l.short/mm, math.Abs(l.u.cross(s.right)) > 0.2)
	}
	wanted := map[*line]bool{}
	for _, k := range s.rankLines(slices.Concat(specimenWords, ambiguousWords)...) {
		large := k.line.short >= largePrint*mm && k.line.ratio() > 1.5
		wanted[k.line] = large && (k.line.isDoubtful() || k.line.short >= hugePrint*mm) || k.similarity >= closeResemblance || wordIn(k.line) != ""
	}
	s.read(ctx, narrowStretch, func(l *line) bool { return wanted[l] })
	for _, l := range s.printedLines() {
		if !l.rough {
			word = cmp.Or(wordIn(l.line), word)
		}
	}
	return word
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

// wordIn returns the specimen mark found in a line of the given height in millimetres, or "". The
// holder's own name, as in a signature, is ignored.
func (o overprintSearch) wordIn(text string, height float64, slanted bool) string {
	name := strings.Fields(mrz.Transliterate(o.holder))
	words := append(strings.Fields(strings.ToUpper(text)), alphanumeric(text))
	for _, folded := range mrz.TransliterateAll(text) {
		words = append(append(words, strings.Fields(folded)...), strings.ReplaceAll(folded, " ", ""))
	}
	// The portrait and the data hide parts of an overprint, so fewer letters are required of text that is
	// unlikely to be anything else.
	least := math.MaxInt
	switch capitals := text == strings.ToUpper(text); {
	case o.hasBarcode: // The recogniser reads a few huge letters into a barcode.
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

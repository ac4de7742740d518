package printed

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/grey"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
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
	// SpecimenWords mark a specimen wherever they are printed: nobody has them as a name.
	SpecimenWords = strings.Fields(`SPECIMEN ESPECIMEN ESPECIME SPECIMINE SPESIMEN PAVYZDYS PARAUGS NAEIDIS FACSIMILE ESEMPLARE SYNISHORN`)
	// ambiguousWords are also names or ordinary words, so they mark a specimen only in large print. The
	// entries with digits are the recogniser's readings of the Russian and Ukrainian words.
	ambiguousWords = strings.Fields(`SAMPLE MUSTER VOID MUESTRA AMOSTRA MODELO MODELE EXEMPLE EXAMPLE EXEMPLAR CAMPIONE VOORBEELD
		WZOR VZOR VZOREC UZORAK MINTA MALLI PROEVE PROV OERNEK MOSTRA O6PA3EU OBPA3EL 3PA3OK 样本 樣本 見本`)
)

// OverprintSearch looks for a word that marks a document as a specimen.
type OverprintSearch struct {
	Holder     string // whose name is no mark
	HasBarcode bool
}

// OverprintArea is a visual zone with the pictures of it in which an overprint stands out.
type OverprintArea struct {
	VisualZone
	pictures []scaledPicture
}

type scaledPicture struct {
	p     *picture.Picture
	scale float64 // the pixels per millimetre at which the detector sees it
}

// NewOverprintArea prepares a visual zone for the search.
func NewOverprintArea(z VisualZone) *OverprintArea {
	page := z.extract(strokeScale)
	return &OverprintArea{z, []scaledPicture{{removeThinStrokes(page, 3), 1.4}, {page, 1.8}, {removeThinStrokes(page, 5), 1}}}
}

// Find returns the word, or "". It first checks the lines already found. It then runs the detector at very small scales, where a
// large word is detected as one line even if other text crosses it.
func (o OverprintSearch) Find(ctx context.Context, w *ocr.Work, z *OverprintArea, sheets []*Sheet) string {
	const usualLine = 3 // millimetres, for a sheet without an MRZ to measure
	for _, s := range sheets {
		mm := z.mm.Length()
		if s.Picture != z.Picture && len(s.Lines) > 0 {
			mm = s.Lines[len(s.Lines)/2].Short / usualLine
		}
		if word := o.findOnSheet(ctx, s, mm); word != "" {
			return word
		}
	}
	for _, small := range z.pictures {
		boxes := w.Detect(ctx, small.p, ocr.RegionOf(small.p, small.scale*z.width))
		boxes = slices.DeleteFunc(boxes, func(b geom.Box) bool { return b.Short < hugePrint*strokeScale })
		if word := o.findOnSheet(ctx, NewSheet(ctx, w, outline.View{Picture: small.p}, boxes, geom.XY(1, 0)), strokeScale); word != "" {
			return word
		}
	}
	return ""
}

// findOnSheet reads the lines of a sheet that are large and doubtful, or resemble a specimen mark.
func (o OverprintSearch) findOnSheet(ctx context.Context, s *Sheet, mm float64) (word string) {
	wordIn := func(l *Line) string {
		return o.WordIn(l.Readings[0].Text, l.Short/mm, math.Abs(l.Along.Cross(s.Right)) > 0.2)
	}
	wanted := map[*Line]bool{}
	for _, k := range s.rankLines(slices.Concat(SpecimenWords, ambiguousWords)...) {
		large := k.line.Short >= largePrint*mm && k.line.Ratio() > 1.5
		turned := k.line.first.Unknown > 0.75 && k.line.Ratio() > 3 && k.line.Ratio() < 8 // or in another script
		wanted[k.line] = turned || large && (k.line.isDoubtful() || k.line.Short >= hugePrint*mm) ||
			k.similarity >= closeResemblance || wordIn(k.line) != ""
	}
	s.read(ctx, func(l *Line) bool { return wanted[l] })
	for _, l := range s.Texts() {
		if !l.rough {
			word = cmp.Or(wordIn(l.Line), word)
		}
	}
	return word
}

// removeThinStrokes removes the strokes that are thinner than width pixels, and darkens what remains. That
// leaves the portrait and any overprint.
func removeThinStrokes(p *picture.Picture, width int) *picture.Picture {
	g := grey.New(p.Width, p.Height)
	for i := range g.Pix {
		g.Pix[i] = slices.Min(p.Pix[3*i:][:3]) // Coloured ink is dark in one channel.
	}
	g = g.Close(width, width)
	paper := g.LevelAtRank(len(g.Pix) * 2 / 3)
	out := picture.New(p.Width, p.Height)
	for i, v := range g.Pix {
		v = byte(min(max(255-3*(paper-8-int(v)), 0), 255))
		out.Pix[3*i], out.Pix[3*i+1], out.Pix[3*i+2] = v, v, v
	}
	return out
}

// WordIn returns the specimen mark found in a line of the given height in millimetres, or "". The
// holder's own name, as in a signature, is ignored.
func (o OverprintSearch) WordIn(text string, height float64, slanted bool) string {
	name := strings.Fields(mrz.Transliterate(o.Holder))
	words := append(strings.Fields(strings.ToUpper(text)), ocr.Alphanumeric(text))
	for _, folded := range mrz.TransliterateAll(text) {
		words = append(append(words, strings.Fields(folded)...), strings.ReplaceAll(folded, " ", ""))
	}
	// The portrait and the data hide parts of an overprint, so fewer letters are required of text that is
	// unlikely to be anything else.
	least := math.MaxInt
	switch capitals := text == strings.ToUpper(text); {
	case o.HasBarcode: // The recogniser reads a few huge letters into a barcode.
	case capitals && height >= hugePrint && slanted:
		least = 3
	case capitals && height >= hugePrint:
		least = 4
	}
	for _, mark := range slices.Concat(SpecimenWords, ambiguousWords) {
		anywhere := slices.Contains(SpecimenWords, mark)
		for _, w := range words {
			switch {
			case slices.ContainsFunc(name, func(n string) bool { return strings.Contains(n, w) }):
			case anywhere && (strings.Contains(w, mark) || len(w) >= 7 && levenshtein.ComputeDistance(w, mark) <= 1),
				height >= largePrint && w == mark,
				w == ocr.Alphanumeric(text) && len(w) >= least && 3*len(w) > len(mark) && strings.Contains(mark, w):
				return mark
			}
		}
	}
	return ""
}

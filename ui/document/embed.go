package document

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-text/typesetting/font"
)

// embeddedFont collects the glyphs that a file uses of one font. A glyph gets one character code for each text
// that it stands for, so that copying and searching give the text that was shaped.
type embeddedFont struct {
	face   *face
	number int
	codes  map[meaning]int
	// By character code. Code 0 is the glyph for missing characters, which every font must start with.
	ids    []uint16
	texts  []string
	widths []int // in thousandths of an em
}

type meaning struct {
	id   uint16
	text string
}

func (f *file) embed(face *face) *embeddedFont {
	for _, e := range f.fonts {
		if e.face == face {
			return e
		}
	}
	e := &embeddedFont{face: face, number: len(f.fonts), codes: map[meaning]int{}, ids: []uint16{0}, texts: []string{""}, widths: []int{0}}
	f.fonts = append(f.fonts, e)
	return e
}

func (e *embeddedFont) code(g glyph) int {
	code, ok := e.codes[meaning{g.id, g.text}]
	if !ok {
		code = len(e.ids)
		e.codes[meaning{g.id, g.text}] = code
		width := e.face.thousandths(e.face.metrics.HorizontalAdvance(font.GID(g.id)))
		e.ids, e.texts, e.widths = append(e.ids, g.id), append(e.texts, g.text), append(e.widths, width)
	}
	return code
}

// write embeds the subset of the font, and returns its dictionary.
func (e *embeddedFont) write(f *file) (ref, error) {
	s, err := e.face.subset(e.ids)
	if err != nil {
		return 0, err
	}
	var kind, program string
	if e.face.isCFF {
		kind, program = "/CIDFontType0", fmt.Sprintf("/FontFile3 %v", f.addCompressed("/Subtype/CIDFontType0C", s.program))
	} else {
		kind = "/CIDFontType2/CIDToGIDMap/Identity"
		program = fmt.Sprintf("/FontFile2 %v", f.addCompressed(fmt.Sprintf("/Length1 %d", len(s.program)), s.program))
	}
	name := e.name()
	// Flags 4 says that the font has glyphs outside the Latin set. The stem width is required, but only used to imitate a missing font.
	descriptor := f.add("<</Type/FontDescriptor/FontName/%s/Flags 4/FontBBox%v/ItalicAngle 0/Ascent %d/Descent %d/CapHeight %d/StemV 80%s>>",
		name, s.box, s.ascent, s.descent, s.ascent, program)
	descendant := f.add("<</Type/Font/Subtype%s/BaseFont/%s/CIDSystemInfo<</Registry(Adobe)/Ordering(Identity)/Supplement 0>>/FontDescriptor %v/W[0%v]>>",
		kind, name, descriptor, e.widths)
	return f.add("<</Type/Font/Subtype/Type0/BaseFont/%s/Encoding/Identity-H/DescendantFonts[%v]/ToUnicode %v>>",
		name, descendant, f.addCompressed("", e.toUnicode())), nil
}

// name returns the font's name after six capitals, which tell different subsets apart when files are merged.
func (e *embeddedFont) name() string {
	sum := sha256.Sum256(fmt.Append(nil, e.number, e.ids))
	for i := range sum {
		sum[i] = 'A' + sum[i]%26
	}
	return string(sum[:6]) + "+" + strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' {
			return r
		}
		return -1
	}, strings.TrimSuffix(filepath.Base(e.face.path), filepath.Ext(e.face.path)))
}

// toUnicode returns the map from character codes to text.
func (e *embeddedFont) toUnicode() []byte {
	const perBlock = 100 // the format's limit
	var entries []string
	for code, text := range e.texts {
		if text != "" {
			entries = append(entries, fmt.Sprintf("<%04X> <%s>\n", code, utf16Hex(text)))
		}
	}
	b := bytes.NewBufferString("/CIDInit /ProcSet findresource begin\n12 dict begin\nbegincmap\n" +
		"/CIDSystemInfo <</Registry (Adobe) /Ordering (UCS) /Supplement 0>> def\n/CMapName /Adobe-Identity-UCS def\n/CMapType 2 def\n" +
		"1 begincodespacerange\n<0000> <FFFF>\nendcodespacerange\n")
	for block := range slices.Chunk(entries, perBlock) {
		fmt.Fprintf(b, "%d beginbfchar\n%sendbfchar\n", len(block), strings.Join(block, ""))
	}
	b.WriteString("endcmap\nCMapName currentdict /CMap defineresource pop\nend\nend\n")
	return b.Bytes()
}

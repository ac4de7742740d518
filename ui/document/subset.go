package document

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
	sfnt "github.com/tdewolff/font"
)

// subset is a font program with only the glyphs that a document uses.
type subset struct {
	program []byte
	// The bounding box, ascent and descent are in thousandths of an em.
	box             [4]int
	ascent, descent int
}

// subset returns a font whose glyph i is glyph ids[i] of t.
func (t *typeface) subset(ids []uint16) (s subset, err error) {
	err = guard(t.path, func() error {
		face := font.NewFace(t.Font)
		extents, _ := face.FontHExtents()
		s.ascent, s.descent = t.thousandths(extents.Ascender), t.thousandths(extents.Descender)
		var glyphs [][]byte
		for _, id := range ids {
			// A viewer would leave a gap for a glyph that cannot be read.
			outline, ok := face.GlyphDataOutline(font.GID(id))
			if !ok {
				return fmt.Errorf("its glyph %d has no readable outline", id)
			}
			for _, segment := range outline.Segments {
				for _, p := range segment.ArgsSlice() {
					x, y := t.thousandths(p.X), t.thousandths(p.Y)
					s.box = [4]int{min(s.box[0], x), min(s.box[1], y), max(s.box[2], x), max(s.box[3], y)}
				}
			}
			if t.isCFF {
				glyphs = append(glyphs, t.charstring(outline, face.HorizontalAdvance(font.GID(id))))
			}
		}
		if t.isCFF {
			s.program = compactFont(glyphs, s.box)
			return nil
		}
		s.program, err = t.subsetTrueType(ids)
		return err
	})
	return s, err
}

func (t *typeface) thousandths(units float32) int {
	return int(math.Round(float64(units) * 1000 / float64(t.Upem())))
}

func (t *typeface) subsetTrueType(ids []uint16) ([]byte, error) {
	// Subsetting modifies the parsed font, so each document parses its own copy.
	whole, err := sfnt.ParseSFNT(bytes.Clone(t.data), 0)
	if err != nil {
		return nil, err
	}
	part, err := whole.Subset(slices.Clone(ids), sfnt.SubsetOptions{Tables: sfnt.KeepPDFTables})
	if err != nil {
		return nil, err
	}
	return part.Write(), nil
}

// charstring encodes a glyph as a Type 2 charstring (Adobe Technical Note 5177), without hints.
func (t *typeface) charstring(outline font.GlyphOutline, advance float32) []byte {
	const shortInt, endchar = 28, 14
	operators := map[opentype.SegmentOp]byte{opentype.SegmentOpMoveTo: 21, opentype.SegmentOpLineTo: 5, opentype.SegmentOpCubeTo: 8}
	number := func(b []byte, v int) []byte { return binary.BigEndian.AppendUint16(append(b, shortInt), uint16(v)) }
	b, x, y := number(nil, t.thousandths(advance)), 0, 0
	for _, segment := range outline.Segments {
		for _, p := range segment.ArgsSlice() {
			toX, toY := t.thousandths(p.X), t.thousandths(p.Y)
			b, x, y = number(number(b, toX-x), toY-y), toX, toY
		}
		b = append(b, operators[segment.Op])
	}
	return append(b, endchar)
}

// compactFont returns a CID-keyed CFF font (Adobe Technical Note 5176) of the given charstrings. tdewolff/font cannot
// subset a CFF font with several font dictionaries, as the usual Chinese, Japanese and Korean fonts are.
func compactFont(glyphs [][]byte, box [4]int) []byte {
	// All operands have five bytes, so that the size of a dictionary does not depend on the offsets in it.
	entry := func(operator string, operands ...int) (b []byte) {
		for _, v := range operands {
			b = binary.BigEndian.AppendUint32(append(b, 29), uint32(v))
		}
		return append(b, operator...)
	}
	const (
		fontBBox, charset, charStrings, private, defaultWidth = "\x05", "\x0f", "\x11", "\x12", "\x14"
		ros, cidCount, fdArray, fdSelect                      = "\x0c\x1e", "\x0c\x22", "\x0c\x24", "\x0c\x25"
		firstString                                           = 391
	)
	n := len(glyphs)
	identity := []byte{2, 0, 1, byte((n - 2) >> 8), byte(n - 2)}       // glyph i has CID i
	selection := []byte{3, 0, 1, 0, 0, 0, byte(n >> 8), byte(n & 255)} // all glyphs use the one font dictionary
	outlines, defaults := cffIndex(glyphs...), entry(defaultWidth, 0)
	head := func(at int) []byte {
		top := slices.Concat(entry(ros, firstString, firstString+1, 0), entry(cidCount, n), entry(fontBBox, box[:]...), entry(charset, at),
			entry(fdSelect, at+len(identity)), entry(charStrings, at+len(identity)+len(selection)),
			entry(fdArray, at+len(identity)+len(selection)+len(outlines)+len(defaults)))
		noSubroutines := []byte{0, 0}
		return slices.Concat([]byte{1, 0, 4, 4}, cffIndex([]byte("Subset")), cffIndex(top), cffIndex([]byte("Adobe"), []byte("Identity")), noSubroutines)
	}
	b := slices.Concat(head(len(head(0))), identity, selection, outlines)
	return slices.Concat(b, defaults, cffIndex(entry(private, len(defaults), len(b))))
}

// cffIndex encodes a list that is not empty, with offsets of four bytes.
func cffIndex(items ...[]byte) []byte {
	b, offset := append(binary.BigEndian.AppendUint16(nil, uint16(len(items))), 4, 0, 0, 0, 1), 1
	for _, item := range items {
		offset += len(item)
		b = binary.BigEndian.AppendUint32(b, uint32(offset))
	}
	return append(b, bytes.Join(items, nil)...)
}

package specimen

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"

	"golang.org/x/image/font"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// drawMRZ prints the lines in OCR-B on a blank strip, with each character centred in its cell.
func (c *canvas) drawMRZ(l *layout, lines []string) error {
	c.fill(box{0, l.height - mrzHeight, l.width, mrzHeight}, strip)
	advance, err := c.glyphAdvance()
	if err != nil {
		return err
	}
	// ISO 1073-2 size I: the font's own cell is the pitch of Doc 9303.
	h := textStyle{c.ocrb, pitch / advance, black}
	face, err := h.face()
	if err != nil {
		return err
	}
	for i, line := range lines {
		for j, r := range line {
			c.newDrawer(h, face, l.lineLeft(line)+pitch*float64(j), l.baseline(len(lines), i)).DrawString(string(r))
		}
	}
	return nil
}

// mrzFontSize is the font size at which characters, 0.723 em wide, are one pitch apart. capHeight is the cap
// height in em.
const (
	mrzFontSize = pitch / 0.723
	capHeight   = 0.71
)

// lineLeft returns the x coordinate at which an MRZ line starts.
func (l *layout) lineLeft(line string) float64 { return (l.width - pitch*float64(len(line))) / 2 }

func (l *layout) baseline(n, line int) float64 {
	return l.height - mrzHeight + (mrzHeight-lineSpacing*float64(n-1)+capHeight*mrzFontSize)/2 + lineSpacing*float64(line)
}

// lineBoxes returns the strip around each line of the MRZ. Together they leave no gap.
func (l *layout) lineBoxes(lines []string) []image.Rectangle {
	boxes := make([]image.Rectangle, len(lines))
	for i, line := range lines {
		top := l.baseline(len(lines), i) - (capHeight*mrzFontSize+lineSpacing)/2
		boxes[i] = pixelRect(box{l.lineLeft(line), top, pitch * float64(len(line)), lineSpacing})
	}
	return boxes
}

// glyphAdvance returns the font's character width in em. It fails if a character cannot be drawn, because
// x/image would leave a gap.
func (c *canvas) glyphAdvance() (float64, error) {
	const size = 1000
	var width fixed.Int26_6
	for _, r := range mrz.Alphabet {
		i, err := c.ocrb.GlyphIndex(&c.buf, r)
		if err == nil && i == 0 {
			err = errors.New("missing glyph")
		}
		if err != nil {
			return 0, fmt.Errorf("font OCR-B: %q: %w", r, err)
		}
		_, w, err := c.ocrb.GlyphBounds(&c.buf, i, fixed.I(size), font.HintingNone)
		if err != nil {
			return 0, fmt.Errorf("font OCR-B: %q: %w", r, err)
		}
		if width != 0 && w != width || w <= 0 {
			return 0, fmt.Errorf("font OCR-B: %q is not as wide as the other characters", r)
		}
		width = w
	}
	return float64(width) / 64 / size, nil
}

// Operators and operands of a Type 2 charstring (Adobe Technical Note 5177).
const (
	rrcurveto = 8
	shortint  = 28
	operands  = 11 // number of operands of flex1
	zero      = 139
)

// isSmallInt reports whether b is a one-byte operand, whose value is b - zero.
func isSmallInt(b int) bool { return b >= 32 && b <= 246 }

// RepairOCRB returns the font with its flex1 curves rewritten as rrcurveto. x/image does not support flex1,
// which OCR-B uses for 8 and <. Flex1 omits one of the last two of twelve coordinates, because the curve
// returns to its starting x or y, and its operator takes two bytes instead of one. With one-byte operands
// both forms have the same length, so no offsets change. Other forms are left alone, and cause an error when
// the MRZ is printed.
func RepairOCRB(font []byte) []byte {
	flex1 := []byte{12, 37}
	out := bytes.Clone(font)
	for at := 0; ; at += len(flex1) {
		i := bytes.Index(out[at:], flex1)
		if i < 0 {
			return out
		}
		at += i
		if at <= operands {
			continue
		}
		before := int(out[at-operands-1])
		small := !isSmallInt(before) && before < zero && before != shortint
		curve := out[at-operands : at+len(flex1)]
		var dx, dy int // from the start to the second-last point
		for k, b := range curve[:operands] {
			small = small && isSmallInt(int(b))
			switch {
			case k == operands-1:
			case k%2 == 0:
				dx += int(b) - zero
			default:
				dy += int(b) - zero
			}
		}
		last := int(curve[operands-1])
		x, y := last, zero-dy
		if dx*dx <= dy*dy {
			x, y = zero-dx, last
		}
		if small && isSmallInt(x) && isSmallInt(y) {
			copy(curve[operands-1:], []byte{byte(x), byte(y), rrcurveto})
		}
	}
}

// Alphabet draws the MRZ characters side by side, as templates for glyph matching. Each is centred in a cell
// one pitch wide and one and a half high.
func Alphabet(ocrb []byte) (*picture.Picture, error) {
	const height = 1.5 * pitch
	c, err := newCanvas(pitch*float64(len(mrz.Alphabet)), height, ocrb)
	if err != nil {
		return nil, err
	}
	c.fill(box{0, 0, pitch * float64(len(mrz.Alphabet)), height}, color.RGBA{255, 255, 255, 255})
	if _, err := c.glyphAdvance(); err != nil {
		return nil, err
	}
	h := textStyle{c.ocrb, mrzFontSize, color.RGBA{0, 0, 0, 255}}
	face, err := h.face()
	if err != nil {
		return nil, err
	}
	for i, r := range mrz.Alphabet {
		c.newDrawer(h, face, pitch*float64(i), (height+capHeight*mrzFontSize)/2).DrawString(string(r))
	}
	return fromImage(c.img), nil
}

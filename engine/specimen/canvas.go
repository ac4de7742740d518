package specimen

import (
	"fmt"
	"image"
	"image/color"
	"math"

	"golang.org/x/image/draw"
	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/font/sfnt"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// canvas is a document being drawn. Its methods take millimetres.
type canvas struct {
	img                 *image.RGBA
	regular, bold, ocrb *sfnt.Font
	buf                 sfnt.Buffer
}

func newCanvas(width, height float64, ocrb []byte) (*canvas, error) {
	c := &canvas{img: image.NewRGBA(image.Rect(0, 0, mmToPixels(width), mmToPixels(height)))}
	for _, f := range []struct {
		name string
		data []byte
		font **sfnt.Font
	}{
		{"Go Regular", goregular.TTF, &c.regular},
		{"Go Bold", gobold.TTF, &c.bold},
		{"OCR-B", RepairOCRB(ocrb), &c.ocrb},
	} {
		parsed, err := opentype.Parse(f.data)
		if err != nil {
			return nil, fmt.Errorf("font %s: %w", f.name, err)
		}
		*f.font = parsed
	}
	return c, nil
}

func mmToPixels(mm float64) int { return int(math.Round(mm * pixelsPerMM)) }

// fill paints a rectangle.
func (c *canvas) fill(b box, ink color.RGBA) {
	draw.Draw(c.img, pixelRect(b), image.NewUniform(ink), image.Point{}, draw.Src)
}

func pixelRect(b box) image.Rectangle {
	return image.Rect(mmToPixels(b.x), mmToPixels(b.y), mmToPixels(b.x+b.width), mmToPixels(b.y+b.height))
}

// drawPortrait prints a picture in a frame.
func (c *canvas) drawPortrait(window box, p *picture.Picture) {
	frame := box{window.x - 0.2, window.y - 0.2, window.width + 0.4, window.height + 0.4}
	c.fill(frame, grey)
	scaleToFill(c.img, window, p)
}

// drawGhost prints a picture in thin grey ink, through which the paper's pattern shows.
func (c *canvas) drawGhost(window box, p *picture.Picture) {
	const density = 0.55 // ink density in the picture's black areas
	ink := image.NewGray(pixelRect(window))
	scaleToFill(ink, window, p)
	for y := ink.Rect.Min.Y; y < ink.Rect.Max.Y; y++ {
		for x := ink.Rect.Min.X; x < ink.Rect.Max.X; x++ {
			through := 1 - density*(1-float64(ink.GrayAt(x, y).Y)/255)
			px := c.img.Pix[c.img.PixOffset(x, y):][:3]
			for i, v := range px {
				px[i] = uint8(float64(v)*through + 0.5)
			}
		}
	}
}

// scaleToFill scales the middle of a picture to fill a window of dst.
func scaleToFill(dst draw.Image, window box, p *picture.Picture) {
	w, h := float64(p.Width), float64(p.Height)
	k := min(w/window.width, h/window.height)
	w, h = k*window.width, k*window.height
	x, y := int((float64(p.Width)-w)/2), int((float64(p.Height)-h)/2)
	middle := image.Rect(x, y, x+max(1, int(w)), y+max(1, int(h)))
	// The kernel widens with the downscaling factor and averages all pixels, so faces are not aliased.
	draw.CatmullRom.Scale(dst, pixelRect(window), p.Image(), middle, draw.Src, nil)
}

// textStyle is a font, size and colour.
type textStyle struct {
	font *sfnt.Font
	size float64
	ink  color.RGBA
}

func (h textStyle) face() (font.Face, error) {
	return opentype.NewFace(h.font, &opentype.FaceOptions{Size: h.size * pixelsPerMM, DPI: 72})
}

// drawText draws words on a baseline starting at x, shrinking them to fit in room.
func (c *canvas) drawText(h textStyle, x, base, room float64, words string) error {
	width, err := c.textWidth(h, words)
	if err != nil {
		return err
	}
	if width > room {
		h.size *= room / width
	}
	face, err := h.face()
	if err != nil {
		return err
	}
	c.newDrawer(h, face, x, base).DrawString(words)
	return nil
}

func (c *canvas) newDrawer(h textStyle, face font.Face, x, base float64) *font.Drawer {
	return &font.Drawer{Dst: c.img, Src: image.NewUniform(h.ink), Face: face, Dot: fixedPoint(x, base)}
}

func fixedPoint(x, y float64) fixed.Point26_6 {
	return fixed.Point26_6{X: fixed.Int26_6(math.Round(x * pixelsPerMM * 64)), Y: fixed.Int26_6(math.Round(y * pixelsPerMM * 64))}
}

// textWidth returns the width of words. It fails if the font lacks a letter, because a placeholder glyph
// would change the name on the document.
func (c *canvas) textWidth(h textStyle, words string) (float64, error) {
	for _, r := range words {
		if i, err := h.font.GlyphIndex(&c.buf, r); err != nil || i == 0 {
			return 0, fmt.Errorf("%q cannot be printed: no letter %q in the font", words, r)
		}
	}
	face, err := h.face()
	if err != nil {
		return 0, err
	}
	return float64(font.MeasureString(face, words)) / 64 / pixelsPerMM, nil
}

// drawVisualZone prints the header and the fields.
func (c *canvas) drawVisualZone(l *layout, f mrz.Fields) error {
	c.fill(box{0, 0, l.width, l.header}, l.accent)
	heading := textStyle{c.bold, l.header * 0.5, strip}
	base := l.header * 0.68
	width, err := c.textWidth(heading, l.title)
	if err != nil {
		return err
	}
	if err := c.drawText(heading, l.margin, base, l.width, "UTOPIA"); err != nil {
		return err
	}
	if err := c.drawText(heading, l.width-l.margin-width, base, l.width, l.title); err != nil {
		return err
	}

	rows := l.fieldRows(f)
	left := l.portrait.x + l.portrait.width + l.margin
	step := l.portrait.height / float64(len(rows))
	for i, row := range rows {
		column := (l.width - l.margin - left) / float64(len(row))
		y := l.portrait.y + step*float64(i)
		for j, field := range row {
			if err := c.drawField(l, field, left+column*float64(j), y, column-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// drawField prints a label above its value, or SPECIMEN if the field is empty.
func (c *canvas) drawField(l *layout, f printedField, x, y, room float64) error {
	below := y + l.label*1.2 + l.value
	if f == (printedField{}) {
		return c.drawText(textStyle{c.bold, l.value * 2, marked}, x, below, room, "SPECIMEN")
	}
	if err := c.drawText(textStyle{c.regular, l.label, grey}, x, y+l.label*0.8, room, f.label); err != nil {
		return err
	}
	return c.drawText(textStyle{c.bold, l.value, black}, x, below, room, f.value)
}

package mrzscan

import (
	"bytes"
	_ "embed"
	"fmt"
	"image/png"
	"math"
	"sync"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// ocrb is an image of the characters of mrz.Alphabet side by side, drawn by specimen.Alphabet. Every MRZ is
// printed in OCR-B (Doc 9303-3, 4.4).
//
//go:embed ocrb.png
var ocrb []byte

// cellRatio is the height of a character cell in pitches. A cell is one pitch wide, with the character
// centred.
const cellRatio = 1.5

// cell holds the grey samples of one character. As a glyph template, it holds ink values normalised to mean 0
// and length 1.
type cell [cellW * cellH]float32

// blurs are the Gaussian sigmas, in samples, that model camera blur.
var blurs = [...]float64{0, 0.9, 1.6}

// typeface holds the glyph templates of mrz.Alphabet at one blur level, and then a second filler.
type typeface [mrz.Symbols + 1]cell

// flatFiller is the height of the second filler relative to the first. Some cuts of OCR-B have the mathematical sign, which is
// lower than the capitals.
const flatFiller = 0.72

// match returns the correlation of a cell with character i.
func (t *typeface) match(c *cell, i int) float64 {
	if mrz.Alphabet[i] == '<' {
		return max(c.correlation(&t[i]), c.correlation(&t[mrz.Symbols]))
	}
	return c.correlation(&t[i])
}

var typefaces = sync.OnceValue(func() *[len(blurs)]typeface {
	var out [len(blurs)]typeface
	img, err := png.Decode(bytes.NewReader(ocrb))
	if err != nil {
		panic(fmt.Sprintf("ocrb.png: %v", err)) // the file is embedded
	}
	w, h := img.Bounds().Dx(), img.Bounds().Dy()
	p := picture.New(w, h)
	for i := range w * h {
		v, _, _, _ := img.At(i%w, i/w).RGBA()
		p.Pix[3*i], p.Pix[3*i+1], p.Pix[3*i+2] = byte(v>>8), byte(v>>8), byte(v>>8)
	}
	pitch := float64(w) / float64(mrz.Symbols)
	ink := picture.Target{Width: cellW, Height: cellH, Colour: picture.Grey, Mean: []float32{255}, Std: []float32{-255}}
	for b, sigma := range blurs {
		for i := range out[b] {
			g, column, height := &out[b][i], i, float64(h)
			if i == mrz.Symbols {
				column, height = mrz.Index('<'), height/flatFiller
			}
			p.Warp(g[:], &ink, picture.Crop(float64(column)*pitch, (float64(h)-height)/2, pitch, height, cellW, cellH), picture.Replicate)
			g.blur(sigma)
			g.normalise()
		}
	}
	return &out
})

// blur applies a separable Gaussian filter. Samples beyond the edge count as paper.
func (c *cell) blur(sigma float64) {
	if sigma == 0 {
		return
	}
	pass := func(n, lines, step, stride int) {
		for l := range lines {
			var row [cellW + cellH]float64
			for i := range n {
				sum, weight := 0.0, 0.0
				for d := -4; d <= 4; d++ {
					w := math.Exp(-float64(d*d) / (2 * sigma * sigma))
					weight += w
					if i+d >= 0 && i+d < n {
						sum += w * float64(c[l*stride+(i+d)*step])
					}
				}
				row[i] = sum / weight
			}
			for i := range n {
				c[l*stride+i*step] = float32(row[i])
			}
		}
	}
	pass(cellW, cellH, 1, cellW)
	pass(cellH, cellW, cellW, 1)
}

func (c *cell) normalise() {
	var sum, squares float32
	for _, v := range c {
		sum += v
	}
	for i := range c {
		c[i] -= sum / float32(len(c))
		squares += c[i] * c[i]
	}
	for i := range c {
		c[i] /= float32(math.Sqrt(float64(squares)))
	}
}

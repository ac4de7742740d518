package accuracy

import (
	"bytes"
	"context"
	"hash/fnv"
	"image/jpeg"
	"math"
	"math/rand/v2"

	"gatehouse/engine"
	"gatehouse/engine/picture"
)

// condition is what has happened to a picture before its template is computed.
type condition string

const (
	asTaken condition = ""
	// asPrinted is a portrait on a document, seen by a phone: 18 to 32 pixels between the eyes, faded, under security lines, and
	// grey in half of the cases, as laser engraving is.
	asPrinted condition = "printed"
	// asPoor is a selfie in poor light: 12 to 20 pixels between the eyes, dark and noisy.
	asPoor condition = "poor"
)

// apply degrades an aligned face. The result depends only on the picture and its name.
func (c condition) apply(ctx context.Context, aligned *picture.Picture, name string) (*picture.Picture, error) {
	if c == asTaken {
		return aligned, nil
	}
	seed := fnv.New64a()
	seed.Write([]byte(name))
	r := rand.New(rand.NewPCG(seed.Sum64(), 0))

	var small *picture.Picture
	if c == asPrinted {
		side := 56 + r.IntN(45)
		small = printOn(aligned, r).Resize(side, side)
		expose(small, 1, 4, r)
	} else {
		side := 38 + r.IntN(27)
		small = aligned.Resize(side, side)
		expose(small, 0.5+0.3*r.Float64(), 4, r)
	}

	var file bytes.Buffer
	if err := jpeg.Encode(&file, small.Image(), &jpeg.Options{Quality: 75}); err != nil {
		return nil, err
	}
	p, err := engine.Decode(ctx, file.Bytes())
	if err != nil {
		return nil, err
	}
	return p.Resize(aligned.Width, aligned.Height), nil
}

// printOn returns a face as it looks on tinted paper with wavy lines.
func printOn(p *picture.Picture, r *rand.Rand) *picture.Picture {
	saturation := float64(r.IntN(2)) * 0.7
	contrast := 0.6 + 0.25*r.Float64()
	paper := [3]float64{215 + 30*r.Float64(), 215 + 30*r.Float64(), 215 + 30*r.Float64()}
	period := 7 + 6*r.Float64()
	slope := r.Float64() - 0.5

	out := picture.New(p.Width, p.Height)
	for i := 0; i < len(p.Pix); i += 3 {
		x, y := float64(i/3%p.Width), float64(i/3/p.Width)
		wave := math.Sin(2 * math.Pi * (y + slope*x + 3*math.Sin(x/6)) / period)
		line := 1 - 0.12*math.Pow(max(0, wave), 4)
		grey := 0.299*float64(p.Pix[i]) + 0.587*float64(p.Pix[i+1]) + 0.114*float64(p.Pix[i+2])
		for k, white := range paper {
			ink := 1 - (grey+saturation*(float64(p.Pix[i+k])-grey))/255
			out.Pix[i+k] = byte(white * line * (1 - contrast*ink))
		}
	}
	return out
}

// expose scales a picture's brightness, and adds a sensor's noise.
func expose(p *picture.Picture, gain, noise float64, r *rand.Rand) {
	for i, v := range p.Pix {
		p.Pix[i] = byte(min(255, max(0, gain*float64(v)+noise*r.NormFloat64())))
	}
}

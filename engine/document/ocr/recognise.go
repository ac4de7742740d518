package ocr

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"weak"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

const (
	minWidth  = 16   // minimum input width
	widthStep = 8    // pixels per output step; rounding to it reuses widths and stretches by at most 1 %
	MaxWidth  = 4096 // bounds one inference: 85 heights, twice the longest line
)

// Recogniser is a model that reads lines of text.
type Recogniser struct {
	*onnx.LineNetwork
	cost     float64 // of a column
	stretch  float64 // at which it was trained
	share    float64 // of a box's height that it sees
	alphabet func() (*alphabet, error)
}

func newRecogniser(n *onnx.LineNetwork, cost float64) *Recogniser {
	return &Recogniser{n, cost, 1, 1, sync.OnceValues(func() (*alphabet, error) {
		dictionary, err := n.Metadata(onnx.DictionaryKey)
		if err != nil {
			return nil, err
		}
		return newAlphabet(dictionary)
	})}
}

// mrzClasses returns the classes of a dictionary that an MRZ needs.
func mrzClasses(dictionary string) ([]int, error) {
	a, err := newAlphabet(dictionary)
	if err != nil {
		return nil, err
	}
	return slices.Concat(a.columns[:]...), nil
}

// lookAlikes are the characters that the recogniser outputs for the filler, which it was not trained on.
const lookAlikes = "＜〈《«‹く≤≪ㄑ"

// alphabet maps the recogniser's classes.
type alphabet struct {
	classes []string // class 0 is the CTC blank
	// columns[0] holds the class of the blank, and columns[1+i] the classes of mrz.Alphabet[i].
	columns [1 + mrz.Symbols][]int
}

// newAlphabet parses the model's dictionary, which has one untrimmed entry per line. The blank class precedes
// the entries, and a class for the space follows them.
func newAlphabet(metadata string) (*alphabet, error) {
	a := &alphabet{classes: append([]string{""}, strings.Split(metadata, "\n")...)}
	a.classes = append(a.classes, " ")
	a.columns[0] = []int{0}
	for class, text := range a.classes {
		if text == "" || class == 0 {
			continue
		}
		if len(text) == 1 {
			if i := mrz.Index(text[0]); i >= 0 {
				a.columns[1+i] = append(a.columns[1+i], class)
			}
			continue
		}
		if strings.Contains(lookAlikes, text) {
			a.columns[mrz.Symbols] = append(a.columns[mrz.Symbols], class)
		}
	}
	for i, c := range a.columns[1:] {
		if len(c) == 0 {
			return nil, fmt.Errorf("%w: the text recogniser cannot read %q", ErrUnsuitable, mrz.Alphabet[i])
		}
	}
	return a, nil
}

// Crop describes how a box is cropped: rotated by 180°, grown in height and widened by fractions of its height, and
// stretched in width.
type Crop struct {
	Flipped bool
	Grow    float64
	Widen   float64
	Stretch float64
}

// Cut is a line of a picture, as a recogniser gets it.
type Cut struct {
	Box  geom.Box
	Crop Crop
}

// transform returns the line's width in a model's pixels, and the transform from those pixels to the picture.
func (c Cut) transform(model *Recogniser) (width int, _ picture.Transform) {
	height := model.Target.Height
	b, u := c.Box, c.Box.Along
	if c.Crop.Flipped {
		u = u.Times(-1)
	}
	v := u.Normal()
	long, short := max(b.Long+b.Short*c.Crop.Widen, 1), max(b.Short*(1+c.Crop.Grow)*model.share, 1)
	width = max(minWidth, min(MaxWidth, widthStep*int(math.Ceil(float64(height)*long/short*c.Crop.Stretch*model.stretch/widthStep))))
	du, dv := u.Times(long/float64(width)), v.Times(short/float64(height))
	origin := b.Centre.Sub(u.Times(long / 2)).Sub(v.Times(short / 2)).Add(du.Add(dv).Times(0.5)).Sub(geom.XY(0.5, 0.5))
	return width, picture.Affine(du.X, dv.X, origin.X, du.Y, dv.Y, origin.Y)
}

// recognise returns the steps of each line, and runs those that are new as one batch. A line has no steps if the work is over.
func (w *Work) recognise(ctx context.Context, model *Recogniser, p *picture.Picture, cuts []Cut) (*alphabet, [][]onnx.Step) {
	a, err := model.alphabet()
	w.err = cmp.Or(w.err, err)
	keyOf := func(i int) lineKey { return lineKey{model, weak.Make(p), cuts[i]} }
	lines := make([][]onnx.Step, len(cuts))
	var fresh, widths []int
	for i, c := range cuts {
		width, _ := c.transform(model)
		if !w.charge(ctx, keyOf(i), model.cost*float64(width)) {
			continue
		}
		if lines[i] = w.recognised[keyOf(i)]; lines[i] == nil {
			fresh, widths = append(fresh, i), append(widths, width)
		}
	}
	read, err := model.Read(ctx, widths, func(k int, t *picture.Target, dst []float32) {
		_, toPicture := cuts[fresh[k]].transform(model)
		p.Warp(dst, t, toPicture, picture.Replicate)
	})
	w.err = cmp.Or(w.err, err)
	for k, steps := range read {
		lines[fresh[k]], w.recognised[keyOf(fresh[k])] = steps, steps
	}
	return a, lines
}

// Symbols is a recogniser's output over time, reduced to blank and the 37 characters of an MRZ.
type Symbols [][1 + mrz.Symbols]float32

// ReadSymbols reads lines with the MRZ's characters alone.
func (w *Work) ReadSymbols(ctx context.Context, model *Recogniser, p *picture.Picture, cuts []Cut) (all []Symbols) {
	a, lines := w.recognise(ctx, model, p, cuts)
	for _, steps := range lines {
		out := make(Symbols, len(steps))
		for t, step := range steps {
			kept := step.Kept
			for i, classes := range a.columns {
				for range classes {
					out[t][i], kept = out[t][i]+kept[0], kept[1:]
				}
			}
		}
		all = append(all, out)
	}
	return all
}

package document

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"weak"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

const (
	minWidth  = 16   // minimum input width
	widthStep = 8    // pixels per output step; rounding to it reuses widths and stretches by at most 1 %
	maxWidth  = 4096 // bounds one inference: 85 heights, twice the longest line

	// firstStretch is the stretch for which the first reader is trained.
	firstStretch = 1.4
)

// recogniser is a model that reads lines of text.
type recogniser struct {
	*onnx.LineNetwork
	cost     float64 // of a column
	alphabet func() (*alphabet, error)
}

func newRecogniser(rt *onnx.Runtime, m *pack.Model, file []byte, cost float64) *recogniser {
	n := rt.NewLineNetwork(m, file, func(dictionary string) ([]int, error) {
		a, err := newAlphabet(dictionary)
		if err != nil {
			return nil, err
		}
		return slices.Concat(a.columns[:]...), nil
	})
	return &recogniser{n, cost, sync.OnceValues(func() (*alphabet, error) {
		dictionary, err := n.Metadata(onnx.DictionaryKey)
		if err != nil {
			return nil, err
		}
		return newAlphabet(dictionary)
	})}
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

// crop describes how a box is cropped: rotated by 180°, grown in height and widened by fractions of its height, and
// stretched in width.
type crop struct {
	flipped bool
	grow    float64
	widen   float64
	stretch float64
}

// cut is a line of a picture, as a recogniser gets it.
type cut struct {
	box  box
	crop crop
}

// transform returns the line's width at a height in pixels, and the transform from those pixels to the picture.
func (c cut) transform(height int) (width int, _ picture.Transform) {
	b, u := c.box, c.box.u
	if c.crop.flipped {
		u = u.times(-1)
	}
	v := u.normal()
	long, short := max(b.long+b.short*c.crop.widen, 1), max(b.short*(1+c.crop.grow), 1)
	width = max(minWidth, min(maxWidth, widthStep*int(math.Ceil(float64(height)*long/short*c.crop.stretch/widthStep))))
	du, dv := u.times(long/float64(width)), v.times(short/float64(height))
	origin := b.c.sub(u.times(long / 2)).sub(v.times(short / 2)).add(du.add(dv).times(0.5)).sub(vec{0.5, 0.5})
	return width, picture.Affine(du.x, dv.x, origin.x, du.y, dv.y, origin.y)
}

// recognise returns the steps of each line, and runs those that are new as one batch. A line has no steps if the work is over.
func (w *work) recognise(ctx context.Context, model *recogniser, p *picture.Picture, cuts []cut) (*alphabet, [][]onnx.Step) {
	a, err := model.alphabet()
	w.err = cmp.Or(w.err, err)
	keyOf := func(i int) lineKey { return lineKey{model, weak.Make(p), cuts[i]} }
	lines := make([][]onnx.Step, len(cuts))
	var fresh, widths []int
	for i, c := range cuts {
		width, _ := c.transform(model.Target.Height)
		if !w.charge(ctx, keyOf(i), model.cost*float64(width)) {
			continue
		}
		if lines[i] = w.recognised[keyOf(i)]; lines[i] == nil {
			fresh, widths = append(fresh, i), append(widths, width)
		}
	}
	read, err := model.Read(ctx, widths, func(k int, t *picture.Target, dst []float32) {
		_, toPicture := cuts[fresh[k]].transform(t.Height)
		p.Warp(dst, t, toPicture, picture.Replicate)
	})
	w.err = cmp.Or(w.err, err)
	for k, steps := range read {
		lines[fresh[k]], w.recognised[keyOf(fresh[k])] = steps, steps
	}
	return a, lines
}

// symbols is a recogniser's output over time, reduced to blank and the 37 characters of an MRZ.
type symbols [][1 + mrz.Symbols]float32

// readSymbols reads lines with the MRZ's characters alone.
func (w *work) readSymbols(ctx context.Context, model *recogniser, p *picture.Picture, cuts []cut) (all []symbols) {
	a, lines := w.recognise(ctx, model, p, cuts)
	for _, steps := range lines {
		out := make(symbols, len(steps))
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

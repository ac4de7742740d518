package document

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

const (
	lineHeight = 48   // pixels, if the model accepts any height
	minWidth   = 16   // minimum input width
	widthStep  = 8    // pixels per output step; rounding to it reuses widths and stretches by at most 1 %
	maxWidth   = 4096 // bounds one inference: 85 heights, twice the longest line
)

// recogniser is a model that reads lines of text.
type recogniser struct {
	*onnx.Network

	once sync.Once
	abc  *alphabet
	err  error
}

// dictionaryKey is where PaddleOCR's exports keep the alphabet.
const dictionaryKey = "character"

func (e *recogniser) alphabet() (*alphabet, error) {
	e.once.Do(func() {
		var dictionary string
		if dictionary, e.err = e.Metadata(dictionaryKey); e.err == nil {
			e.abc, e.err = newAlphabet(dictionary)
		}
	})
	return e.abc, e.err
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

// emission is the recogniser's output over time, reduced to blank and the 37
// characters of an MRZ.
type emission [][1 + mrz.Symbols]float32

// crop describes how a box is cropped: rotated by 180°, grown in height and widened by fractions of its height, and
// stretched in width.
type crop struct {
	flipped bool
	grow    float64
	widen   float64
	stretch float64
}

// cropTransform returns the input tensor format and the transform for a box.
func (e *recogniser) cropTransform(b box, c crop) (picture.Target, picture.Transform) {
	u := b.u
	if c.flipped {
		u = u.times(-1)
	}
	v := u.normal()
	long, short := max(b.long+b.short*c.widen, 1), max(b.short*(1+c.grow), 1)
	t := e.Target
	t.Height = cmp.Or(t.Height, lineHeight)
	t.Width = max(minWidth, min(maxWidth, widthStep*int(math.Ceil(float64(t.Height)*long/short*c.stretch/widthStep))))
	du, dv := u.times(long/float64(t.Width)), v.times(short/float64(t.Height))
	origin := b.c.sub(u.times(long / 2)).sub(v.times(short / 2)).add(du.add(dv).times(0.5)).sub(vec{0.5, 0.5})
	return t, picture.Affine(du.x, dv.x, origin.x, du.y, dv.y, origin.y)
}

// recognise runs the model on a box and calls use with the class probabilities (steps × classes), which are
// valid only until use returns.
func (e *recogniser) recognise(ctx context.Context, p *picture.Picture, b box, c crop, use func(a *alphabet, steps int, probability []float32) error) error {
	a, err := e.alphabet()
	if err != nil {
		return err
	}
	t, m := e.cropTransform(b, c)
	return e.Feed(ctx, t, 1, func(_ int, dst []float32) { p.Warp(dst, &t, m, picture.Replicate) }, func(out []onnx.Output) error {
		n := len(a.classes)
		s := out[0].Shape
		if len(s) != 3 || s[2] != int64(n) || len(out[0].Data) != int(s[1])*n {
			return fmt.Errorf("%s: %w: output shape %v does not match a dictionary of %d classes", e.Model.Name, ErrUnsuitable, s, n)
		}
		return use(a, int(s[1]), out[0].Data)
	})
}

// emissions recognises a box, keeping only the MRZ's characters.
func (e *recogniser) emissions(ctx context.Context, p *picture.Picture, b box, c crop) (emission, error) {
	var out emission
	err := e.recognise(ctx, p, b, c, func(a *alphabet, steps int, probability []float32) error {
		out = make(emission, steps)
		for t := range out {
			row := probability[t*len(a.classes):][:len(a.classes)]
			for i, classes := range a.columns {
				for _, class := range classes {
					out[t][i] += row[class]
				}
			}
		}
		return nil
	})
	return out, err
}

// decodeGreedy takes the best class at each step, and returns the text and the mean probability of its
// characters.
func (e emission) decodeGreedy() (string, float64) {
	var text []byte
	sum, last := 0.0, 0
	for t := range e {
		best := 0
		for i, p := range e[t] {
			if p > e[t][best] {
				best = i
			}
		}
		if best != last && best != 0 {
			text = append(text, mrz.Alphabet[best-1])
			sum += float64(e[t][best])
		}
		last = best
	}
	if len(text) == 0 {
		return "", 0
	}
	return string(text), sum / float64(len(text))
}

// reading is one line as the general recogniser read it.
type reading struct {
	text  string
	score float64 // mean character probability
	// alternatives holds variants of text, each with one uncertain character replaced by the recogniser's
	// second choice.
	alternatives []string
	// caption is the field that text names, if any.
	caption string
}

const (
	// secondChoice is the minimum probability of an alternative character or blank.
	secondChoice = 0.1
	// maxAlternatives limits the alternatives. A line with more uncertain characters is not worth comparing.
	maxAlternatives = 6
)

// read reads a box with the whole alphabet.
func (e *recogniser) read(ctx context.Context, p *picture.Picture, b box, c crop) (out reading, err error) {
	err = e.recognise(ctx, p, b, c, func(a *alphabet, steps int, probability []float32) error {
		row := func(t int) []float32 { return probability[t*len(a.classes):][:len(a.classes)] }
		path, n := make([]int, steps), 0
		for t := range path {
			path[t] = argmaxExcept(row(t), -1)
			if path[t] != 0 && (t == 0 || path[t] != path[t-1]) {
				out.score += float64(row(t)[path[t]])
				n++
			}
		}
		out.text, out.score = a.collapsePath(path), out.score/float64(max(n, 1))
		for t, best := range path {
			if row(t)[best] > 1-secondChoice || len(out.alternatives) == maxAlternatives {
				continue
			}
			path[t] = argmaxExcept(row(t), best)
			if other := a.collapsePath(path); row(t)[path[t]] >= secondChoice && alphanumeric(other) != alphanumeric(out.text) {
				out.alternatives = append(out.alternatives, other)
			}
			path[t] = best
		}
		return nil
	})
	return out, err
}

// majority is a probability that no other class can exceed, even after rounding. Most steps have such a class among
// the first few of nearly 19,000.
const majority = 0.51

// argmaxExcept returns the class with the highest probability, ignoring the class except.
func argmaxExcept(probability []float32, except int) (best int) {
	most := float32(-1)
	for class, p := range probability {
		if p > most && class != except {
			if best, most = class, p; p > majority {
				break
			}
		}
	}
	return best
}

// collapsePath collapses a CTC path into its text.
func (a *alphabet) collapsePath(path []int) string {
	var text strings.Builder
	for t, class := range path {
		if t == 0 || class != path[t-1] {
			text.WriteString(a.classes[class])
		}
	}
	return strings.TrimSpace(text.String())
}

// detectorGPUSizes returns the input sizes of the text detector that recur, and so are worth a network on a GPU. The
// line recognisers have no such sizes, because each line has its own width.
func detectorGPUSizes() []onnx.Size {
	return []onnx.Size{
		{Width: 512, Height: 256}, {Width: 576, Height: 352}, {Width: 704, Height: 416}, // the visual zones of TD1, TD2 and TD3
		{Width: textSide, Height: 736}, {Width: 736, Height: textSide}, // whole pictures of 4:3
		{Width: textSide, Height: 544}, {Width: 544, Height: textSide}, // and of 16:9
		{Width: textSide, Height: 640}, {Width: textSide * 2 / 3, Height: 416}, // a rectified ID-1 document
	}
}

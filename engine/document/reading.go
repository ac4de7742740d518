package document

import (
	"context"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// reading is one line as a recogniser read it.
type reading struct {
	text  string
	score float64 // mean character probability
	// alternatives holds variants of text, each with one uncertain character replaced by the recogniser's
	// second choice.
	alternatives []string
	// unknown is the share of the characters that the first reader took for another script, and left out.
	unknown float64
}

const (
	// secondChoice is the minimum probability of an alternative character or blank.
	secondChoice = 0.1
	// maxAlternatives limits the alternatives. A line with more uncertain characters is not worth comparing.
	maxAlternatives = 6
)

// read reads lines with a model's whole alphabet.
func (w *work) read(ctx context.Context, model *recogniser, p *picture.Picture, cuts []cut) (all []reading) {
	a, lines := w.recognise(ctx, model, p, cuts)
	for _, steps := range lines {
		r := a.decode(steps)
		if model == w.first && r.text != "" {
			r.unknown = float64(strings.Count(r.text, "?")) / float64(len(r.text))
			r.text = strings.TrimSpace(strings.ReplaceAll(r.text, "?", ""))
		}
		all = append(all, r)
	}
	return all
}

func (a *alphabet) decode(steps []onnx.Step) (out reading) {
	path, n := make([]int, len(steps)), 0
	for t, step := range steps {
		if path[t] = step.Best; path[t] != 0 && (t == 0 || path[t] != path[t-1]) {
			out.score += float64(step.BestProbability)
			n++
		}
	}
	out.text, out.score = a.collapsePath(path), out.score/float64(max(n, 1))
	for t, step := range steps {
		if step.SecondProbability < secondChoice || len(out.alternatives) == maxAlternatives {
			continue
		}
		path[t] = step.Second
		if other := a.collapsePath(path); alphanumeric(other) != alphanumeric(out.text) {
			out.alternatives = append(out.alternatives, other)
		}
		path[t] = step.Best
	}
	return out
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

// alphanumeric returns the ASCII letters and digits of s, in capitals.
func alphanumeric(s string) string {
	return strings.Map(func(r rune) rune {
		if r < 128 && mrz.Index(byte(r)) >= 0 && r != '<' {
			return r
		}
		return -1
	}, strings.ToUpper(s))
}

// digitsOf returns the digits of s.
func digitsOf(s string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, s)
}

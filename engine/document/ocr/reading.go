package ocr

import (
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Reading is one line as a recogniser read it.
type Reading struct {
	Text  string
	Score float64 // mean character probability
	// Alternatives holds variants of text, each with one uncertain character replaced by the recogniser's
	// second choice.
	Alternatives []string
	// Unknown is the share of the characters that the first reader took for another script, and left out.
	Unknown float64
	// Places holds for each byte of Text where its character stands, from 0 at the start of the cut to 1 at its end.
	Places []float64
	// Leads holds for each byte of Text by how many nats the recogniser prefers its character to that character's look-alike. It is
	// infinite if there is none.
	Leads []float64
}

const (
	// secondChoice is the minimum probability of an alternative character or blank.
	secondChoice = 0.1
	// maxAlternatives limits the alternatives. A line with more uncertain characters is not worth comparing.
	maxAlternatives = 6
)

// Read reads lines with a model's whole alphabet.
func (w *Work) Read(ctx context.Context, model *Recogniser, p *picture.Picture, cuts []Cut) (all []Reading) {
	a, lines := w.recognise(ctx, model, p, cuts)
	for _, steps := range lines {
		if model == w.First {
			all = append(all, a.decodeFirst(steps))
		} else {
			all = append(all, a.decode(steps))
		}
	}
	return all
}

// decodeFirst decodes the output of the first reader, whose "?" stands for another script or for text that is upside down. Letters
// such as N and O may be that too, so in a line that is mostly known, it takes the second choice.
func (a *alphabet) decodeFirst(steps []onnx.Step) Reading {
	r := a.decode(steps)
	if unknown := strings.Count(r.Text, "?"); unknown > 0 && 3*unknown <= len(r.Text) {
		steps = slices.Clone(steps)
		for t, s := range steps {
			if a.classes[s.Best] == "?" && s.Second != 0 {
				steps[t] = onnx.Step{Best: s.Second, BestProbability: s.SecondProbability, Kept: s.Kept}
			}
		}
		r = a.decode(steps)
	}
	r.Unknown = float64(strings.Count(r.Text, "?")) / float64(max(len(r.Text), 1))
	r.Alternatives = nil
	for i := strings.IndexByte(r.Text, '?'); i >= 0; i = strings.IndexByte(r.Text, '?') {
		r.Text = r.Text[:i] + r.Text[i+1:]
		r.Places = slices.Delete(r.Places, i, i+1)
		r.Leads = slices.Delete(r.Leads, i, i+1)
	}
	r.trim()
	return r
}

// trim removes the spaces around the text.
func (r *Reading) trim() {
	text := strings.TrimSpace(r.Text)
	from := strings.Index(r.Text, text)
	r.Text = text
	r.Places = r.Places[from:][:len(text)]
	r.Leads = r.Leads[from:][:len(text)]
}

func (a *alphabet) decode(steps []onnx.Step) (out Reading) {
	path, n := make([]int, len(steps)), 0
	for t, step := range steps {
		if path[t] = step.Best; path[t] != 0 && (t == 0 || path[t] != path[t-1]) {
			out.Score += float64(step.BestProbability)
			n++
			out.Text += a.classes[path[t]]
			for len(out.Places) < len(out.Text) {
				out.Places = append(out.Places, (float64(t)+0.5)/float64(len(steps)))
				out.Leads = append(out.Leads, a.leadOverLookAlike(steps[t:]))
			}
		}
	}
	out.Score /= float64(max(n, 1))
	out.trim()
	for t, step := range steps {
		if step.SecondProbability < secondChoice || len(out.Alternatives) == maxAlternatives {
			continue
		}
		path[t] = step.Second
		if other := a.collapsePath(path); Alphanumeric(other) != Alphanumeric(out.Text) {
			out.Alternatives = append(out.Alternatives, other)
		}
		path[t] = step.Best
	}
	return out
}

// leadOverLookAlike returns the lead of the character that begins at the first step. It compares the peaks of both in all its steps.
func (a *alphabet) leadOverLookAlike(steps []onnx.Step) float64 {
	const floor = 1e-7
	char := a.classes[steps[0].Best]
	other, ok := mrz.LookAlike(char[0])
	if !ok || len(steps[0].Kept) == 0 {
		return math.Inf(1)
	}

	at := 0 // among the kept classes
	for _, classes := range a.columns[:1+mrz.Index(other)] {
		at += len(classes)
	}
	var own, rival float32
	for _, step := range steps {
		if step.Best != steps[0].Best {
			break
		}
		own = max(own, step.BestProbability)
		rival = max(rival, step.Kept[at])
	}
	return math.Log(float64(own / max(rival, floor)))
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

// Alphanumeric returns the ASCII letters and digits of s, in capitals.
func Alphanumeric(s string) string {
	return strings.Map(func(r rune) rune {
		if r < 128 && mrz.Index(byte(r)) >= 0 && r != '<' {
			return r
		}
		return -1
	}, strings.ToUpper(s))
}

// DigitsOf returns the digits of s.
func DigitsOf(s string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, s)
}

package ocr

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/engine/document/mrz"
)

// Spelling is a line as a speller read it, in capitals.
type Spelling struct {
	Text string
	// Legible is true if the letters are beyond doubt as far as an MRZ tells them apart, and Certain if their accents are too.
	Legible, Certain bool
}

// These are natural logarithms of probabilities, averaged over the framings. They are set on drawn names in four typefaces.
const (
	maxLetterLoss = 0.45 // of a legible line, for each letter
	legibleMargin = 1.0  // over the best text with other letters
	spaceBonus    = 1.0  // The spellers lose spaces more often than they invent them.
)

// sameShapes lists letters that print or the spellers do not tell apart. No alphabet has two of a group.
const sameShapes = "ƏӘӚ ÐĐ ŞȘṢ ŢȚ ĘẸ ĂÃĀ"

// ownShapes are the letters that Doc 9303 spells like another, although they are not that letter with an accent.
const ownShapes = "ƏӘІЭЄЂЏЋ"

// maxTried bounds the work on a line. One with so many possible texts is not legible.
const maxTried = 400

// vote finds the text that explains all framings of a line best. It settles the letters before their accents, because a speller
// that wavers between two accents returns the letter twice.
type vote struct {
	Alphabet
	symbols []rune // the first is the blank
	ofClass []int  // the symbol of each of the speller's classes
	baseOf  []int  // for each symbol, the first that differs from it only by accents
	// outputs holds the probabilities by framing and step: first those of the bases, and then those of the symbols themselves.
	outputs [][][]float64
	tried   map[string]candidate
	best    []int // bases
	score   float64
}

type candidate struct {
	letters string // without spaces and punctuation
	score   float64
}

func newVote(a Alphabet, classes []string) *vote {
	v := &vote{Alphabet: a, symbols: []rune{0}, baseOf: []int{0}, tried: map[string]candidate{}, score: math.Inf(-1)}
	roman, bases := mrz.RomanisationOf(""), []string{"blank"}
	for _, class := range classes {
		symbol := a.symbolOf(class)
		if !slices.Contains(v.symbols, symbol) {
			base := string([]rune(norm.NFD.String(string(symbol)))[0])
			if !strings.Contains(ownShapes, base) {
				base = roman.Write(base)
			}
			bases = append(bases, base)
			v.symbols, v.baseOf = append(v.symbols, symbol), append(v.baseOf, slices.Index(bases, base))
		}
		v.ofClass = append(v.ofClass, slices.Index(v.symbols, symbol))
	}
	return v
}

// symbolOf returns the capital of a class, or 0 for the blank and for the punctuation that specks are read as.
func (a Alphabet) symbolOf(class string) rune {
	for _, r := range strings.ToUpper(strings.ReplaceAll(class, "’", "'")) {
		for group := range strings.FieldsSeq(sameShapes) {
			if i := strings.IndexAny(a.Letters, group); i >= 0 && strings.ContainsRune(group, r) && !strings.ContainsRune(a.Letters, r) {
				return []rune(a.Letters[i:])[0]
			}
		}
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(" -'/:", r) {
			return r
		}
	}
	return 0
}

func (a Alphabet) isForeign(r rune) bool {
	return unicode.IsLetter(r) && !strings.ContainsRune(a.Letters, r)
}

// addOutput adds the probabilities of the classes at each step of one framing.
func (v *vote) addOutput(probabilities []float32) {
	var output [][]float64
	for classes := range slices.Chunk(probabilities, len(v.ofClass)) {
		step := make([]float64, 2*len(v.symbols))
		for class, p := range classes {
			step[v.baseOf[v.ofClass[class]]] += float64(p)
			step[len(v.symbols)+v.ofClass[class]] += float64(p)
		}
		output = append(output, step)
	}
	v.outputs = append(v.outputs, output)
}

func (v *vote) decide(line *strip) Spelling {
	for _, output := range v.outputs {
		v.tryPaths(output)
	}
	for before := math.Inf(-1); v.score > before; { // Each round drops a symbol, or is the last.
		text := v.best
		before = v.score
		for i := range text {
			v.try(slices.Concat(text[:i], text[i+1:]))
		}
	}
	letters := v.lettersOf(v.best)
	legible := letters != "" && len(v.tried) < maxTried && -v.likelihood(v.best) <= maxLetterLoss*float64(len(v.best)+1)
	for _, c := range v.tried {
		legible = legible && (c.letters == letters || v.score-c.score >= legibleMargin)
	}
	text, certain := v.addAccents(line)
	return Spelling{strings.Join(strings.Fields(strings.Trim(text, " -'/:")), " "), legible, legible && certain}
}

func (v *vote) lettersOf(text []int) (letters string) {
	for _, i := range text {
		if r := v.symbols[i]; unicode.IsLetter(r) || unicode.IsDigit(r) {
			letters += string(r)
		}
	}
	return letters
}

// tryPaths tries the likeliest path of one output, and each that leaves it at one step or for one letter.
func (v *vote) tryPaths(output [][]float64) {
	path := make([]int, len(output))
	for t, step := range output {
		path[t] = slices.Index(step, slices.Max(step))
	}
	try := func(from, to, base int) {
		other := slices.Compact(slices.Concat(path[:from], []int{base}, path[to:]))
		v.try(slices.DeleteFunc(other, func(i int) bool { return i == 0 }))
	}
	try(0, 0, 0)
	for t, step := range output {
		end := t + 1
		for end < len(path) && path[end] == path[t] {
			end++
		}
		for base, p := range step[:len(v.symbols)] {
			if p >= secondChoice && base != path[t] {
				try(t, t+1, base)
				try(t, end, base)
			}
		}
	}
}

func (v *vote) try(text []int) {
	key := fmt.Sprint(text)
	if _, ok := v.tried[key]; ok || len(v.tried) == maxTried {
		return
	}
	score := v.likelihood(text)
	for i := 1; i < len(text)-1; i++ {
		if v.symbols[text[i]] == ' ' && text[i] != text[i-1] {
			score += spaceBonus
		}
	}
	if score > v.score {
		v.best, v.score = text, score
	}
	v.tried[key] = candidate{v.lettersOf(text), score}
}

// likelihood returns the mean over the framings for a text, which is given by its columns in outputs.
func (v *vote) likelihood(text []int) (mean float64) {
	states := make([]int, 2*len(text)+1) // with a blank on both sides of each
	for i, column := range text {
		states[2*i+1] = column
	}
	for _, output := range v.outputs {
		mean += logLikelihood(output, states) / float64(len(v.outputs))
	}
	return mean
}

// logLikelihood is the forward algorithm of CTC. It drops the paths that can no longer matter.
func logLikelihood(output [][]float64, states []int) float64 {
	const negligible = 1e-25
	sums := make([]float64, len(states)+2) // by state, after two that stay empty
	sums[2] = 1
	first, last := 0, 0
	for _, step := range output {
		last = min(last+2, len(states)-1)
		for s := last; s >= first; s-- {
			sum := sums[s+2] + sums[s+1]
			if s >= 2 && states[s] != states[s-2] {
				sum += sums[s]
			}
			sums[s+2] = sum * step[states[s]]
		}
		for ; first <= last && sums[first+2] < negligible; first++ {
			sums[first+2] = 0
		}
		for ; last > first && sums[last+2] < negligible; last-- {
			sums[last+2] = 0
		}
	}
	return math.Log(sums[len(states)] + sums[len(states)+1] + negligible)
}

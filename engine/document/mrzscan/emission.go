package mrzscan

import (
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// emission is a recogniser's output for a line of an MRZ.
type emission ocr.Symbols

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

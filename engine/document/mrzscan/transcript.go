package mrzscan

import (
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
)

// minTranscribed is the confidence from which a line is worth showing. Below it, its faults are likely to be the recogniser's.
const minTranscribed = 0.85

// transcript holds lines that look like an MRZ, as they were recognised without any format's grammar.
type transcript struct {
	lines []string
	// weight is the expected number of correct characters.
	weight float64
}

// transcribe returns the last two or three long and clear lines of a stack, if they have fillers.
func transcribe(stack []emission) transcript {
	var found transcript
	for _, line := range slices.Backward(stack) {
		text, confidence := line.decodeGreedy()
		isThird := len(found.lines) == 2
		isPart := len(text) >= minGreedy && confidence >= minTranscribed && (!isThird || strings.Contains(text, "<"))
		if len(found.lines) == 3 || (!isPart && len(found.lines) > 0) {
			break
		}
		if isPart {
			found.lines = slices.Insert(found.lines, 0, text)
			found.weight += confidence * float64(len(text))
		}
	}

	if len(found.lines) < 2 || !strings.Contains(strings.Join(found.lines, " "), "<<") {
		return transcript{}
	}
	return found
}

func (t *transcript) keepBetter(other transcript) {
	if other.weight > t.weight {
		*t = other
	}
}

// Transcript returns the lines that have looked most like an MRZ, or nil. If Result is nil or forced, they show why.
func (s *Search) Transcript() []string { return s.transcript.lines }

// IsForced reports whether characters seem to be hidden only because the lines do not fit the format: nothing covers them, and
// most check digits fail.
func (c *Candidate) IsForced() bool {
	isCovered := slices.ContainsFunc(c.Hidden, func(h mrz.HiddenChar) bool { return h.By != mrz.Unclear })
	return len(c.Hidden) > 0 && !isCovered && c.Presumed == nil && c.ValidFraction() < 0.5
}

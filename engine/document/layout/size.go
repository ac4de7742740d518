package layout

import (
	"math"
	"slices"
	"strings"
	"unicode"
)

// Sizes of type, relative to that of a card's dates and numbers.
const (
	// smallType lies between the captions of the specimens, at 0.55 to 0.75, and their names, at 0.85 or more.
	smallType = 0.78
	// captionType is less than any name has. A line between the two sizes is a caption only if it also reads like one.
	captionType = 0.68
	// largeType is more than a name has. Larger text is a heading, a signature or an overprint.
	largeType = 1.45
)

// typeSize is the height of a line's box and the width of a capital in it.
type typeSize struct{ height, pitch float64 }

// pitch estimates the width of a capital from the proportions of a sans-serif font. It tells sizes apart better than the
// height does, which descenders and blur increase.
func (l *Line) pitch() float64 {
	const padding = 0.4 // heights that the detector adds to a line's width
	capitals := 0.0
	for _, r := range l.Text {
		switch {
		case strings.ContainsRune("Iijlft", r) || !unicode.IsLetter(r) && !unicode.IsDigit(r):
			capitals += 0.55
		case unicode.IsLower(r) && r != 'm' && r != 'w':
			capitals += 0.8
		case unicode.IsDigit(r):
			capitals += 0.9
		default:
			capitals++
		}
	}
	return max(l.W-padding*l.H, 0) / max(capitals, 1)
}

// valueSizeOf returns the median size of the lines that are mostly digits, which are values in any language. It is zero if
// there are none.
func valueSizeOf(lines []Line) typeSize {
	var heights, pitches []float64
	for _, l := range lines {
		if digits := countFunc(l.Text, unicode.IsDigit); l.Score >= minScore && digits >= fewDigits && digits > countFunc(l.Text, unicode.IsLetter) {
			heights, pitches = append(heights, l.H), append(pitches, l.pitch())
		}
	}
	if len(heights) == 0 {
		return typeSize{}
	}
	slices.Sort(heights)
	slices.Sort(pitches)
	return typeSize{heights[(len(heights)-1)/2], pitches[(len(pitches)-1)/2]}
}

// sizeOf returns the size of a line's type relative to that of the values, or 1 if theirs is unknown.
func (p *page) sizeOf(l *Line) float64 {
	if p.valueSize.pitch == 0 {
		return 1
	}
	height := l.H / p.valueSize.height
	size := min(math.Sqrt(height*l.pitch()/p.valueSize.pitch), max(height, 1))
	switch {
	case l.Score < minScore || l.isUnread(): // It may have lost letters, which overstates its pitch.
		return min(size, height*height)
	case height >= 1 && isInCapitals(l.Text): // A long name is condensed.
		return max(size, smallType)
	}
	return size
}

// isSmall reports whether a line is in the type of captions. A licence has field numbers instead, and values of many sizes.
func (p *page) isSmall(l *Line) bool {
	size := p.sizeOf(l)
	translated := strings.IndexAny(l.Text, separators) == 0 && !isInCapitals(l.Text) // The recogniser drops the half in another script.
	return len(p.labels) == 0 && (l.Small || size < captionType || translated && countFunc(l.Text, unicode.IsDigit) < fewDigits ||
		size < smallType && (l.Score < sureScore || strings.ContainsAny(l.Text, separators) && !isInCapitals(l.Text)))
}

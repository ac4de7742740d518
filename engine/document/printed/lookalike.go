package printed

import (
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// Leads over its look-alike, in nats, from which a character is clear. The recogniser leans towards digits: on drawn and real cards,
// an I or an O that it read as a digit led by up to 4.6, and a real digit among others by at least 5.7. No digit that it read as a
// letter led by 2.
const (
	clearDigit, clearLetter = 5, 2
	// unseconded is added if the first reader has seen something else. It knows no words, and so leans less.
	unseconded = 3
)

// lookAlikeRivals returns the line's text once for each character of a number that may be its look-alike, with that one in its place.
func (l *Line) lookAlikeRivals() (texts []string) {
	const fewestDigits = 3
	text := l.Readings[0].Text
	if l.rough || len(ocr.DigitsOf(text)) < fewestDigits {
		return nil
	}
	for at := range len(text) {
		if other, ok := mrz.LookAlike(text[at]); ok && !l.isClearAt(at) {
			texts = append(texts, text[:at]+string(other)+text[at+1:])
		}
	}
	return texts
}

// isClearAt reports whether the crops, on average, clearly prefer a character of the best reading to its look-alike.
func (l *Line) isClearAt(at int) bool {
	text := l.Readings[0].Text
	sum, crops := 0.0, 0.0
	for _, r := range l.Readings {
		i := samePlace(text, at, r.Text)
		if i < 0 || i >= len(r.Leads) {
			continue
		}
		crops++
		if r.Text[i] == text[at] {
			sum += r.Leads[i]
		} else {
			sum -= r.Leads[i]
		}
	}

	needed := float64(clearLetter)
	if text[at] <= '9' {
		needed = clearDigit
	}
	if i := samePlace(text, at, l.first.Text); i < 0 || l.first.Text[i] != text[at] {
		needed += unseconded
	}
	return sum >= needed*crops
}

// samePlace returns where another reading has a text's character or its look-alike, or -1. It counts such characters from the end,
// because the readings of a caption in front differ most.
func samePlace(text string, at int, other string) int {
	text = mrz.FoldLookAlikes(text)
	other = mrz.FoldLookAlikes(other)
	char, i := text[at:at+1], len(other)
	for range strings.Count(text[at:], char) {
		if i = strings.LastIndex(other[:i], char); i < 0 {
			break
		}
	}
	return i
}

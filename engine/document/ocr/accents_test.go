package ocr

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMarksBelowGoToTheLikeliestLetters(t *testing.T) {
	letters := func(dottedS float64) [][]variant {
		return [][]variant{{{'S', 0}, {'Ṣ', dottedS}}, {{'O', 0}, {'Ọ', -2}}, {{'L', 0}}}
	}
	plain := letters(-9)
	assert.True(t, placeLowAccents(plain, 1), "want a clear choice")
	assert.Equal(t, "SỌ", string([]rune{plain[0][0].letter, plain[1][0].letter}), "letters")
	assert.False(t, placeLowAccents(letters(-3), 1), "want doubt if two letters fit one mark")
	assert.False(t, placeLowAccents(letters(-9), 9), "want doubt if there are more marks than letters")
}

func TestMarksAboveMustBeExplained(t *testing.T) {
	assert.True(t, explainsMarks("DIỄM HƯƠNG", []float64{0.45}), "a high mark on Ễ")
	assert.False(t, explainsMarks("DIÊM", []float64{0.45}), "a high mark on Ê")
	assert.False(t, explainsMarks("HA", []float64{0.25}), "a mark on no letter")
}

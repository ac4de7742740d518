package mrzscan

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
)

func TestInventedCharactersAreHidden(t *testing.T) {
	var read []decodedLine
	for _, line := range []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"} {
		d := decodedLine{text: line, alternatives: make([]mrz.Probabilities, len(line))}
		for k := range line {
			d.alternatives[k][mrz.Index(line[k])] = 1
		}
		read = append(read, d)
	}
	read[0].alternatives[5] = mrz.Probabilities{}
	c := newCandidate(mrz.TD3, read, -1, nil)
	assert.Equal(t, []mrz.HiddenChar{{Pos: 5, By: mrz.Unclear}}, c.withoutInvented().Hidden, "a letter that only the grammar supplied")
	assert.False(t, c.withoutInvented().IsUsable(), "whether a reading with an invented letter is usable")
	c.gridFound = true
	assert.Empty(t, c.withoutInvented().Hidden, "a letter that matched its glyph")
}

package printed

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/ocr"
)

func TestRivalsOfAVote(t *testing.T) {
	for _, c := range []struct {
		name, first, readings string // A second choice follows a tilde.
		contested             bool
	}{
		{"all agree but for an accent", "Mikus", "Mikuš Mikus", false},
		{"one crop loses a letter", "MARIA", "MARIA MARIA MARIA MARA", false},
		{"the first reader loses a letter", "Refk", "Refik Refik Refik~Refk", false},
		{"two crops suspect another letter", "Refk", "Refk Refk~Refik Refk~Refik Refk", true},
		{"the recognisers disagree", "Mersiha", "Mersiba Mersiba Mersiba Mersiha", true},
		{"a close vote", "1992", "1992~1952 1992~1952 1952~1992 1952~1992", true},
		{"only one recogniser sees a letter", "12345678", "R12345678 R12345678", true},
		{"I or l", "lImari", "Ilmari~llmari IImari", false},
	} {
		l := &Line{first: ocr.Reading{Text: c.first, Score: 1}, reread: true}
		for _, reading := range strings.Fields(c.readings) {
			texts := strings.Split(reading, "~")
			l.Readings = append(l.Readings, ocr.Reading{Text: texts[0], Alternatives: texts[1:]})
		}
		assert.Equal(t, c.contested, len(l.rivals()) > 0, "%s: rivals %q", c.name, l.rivals())
	}
}

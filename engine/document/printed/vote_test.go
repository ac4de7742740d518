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
		{"two crops err, each in its own way", "AZUA", "AZRA~AZRIA AZRA~AZIA ADRA~AZRA AZNA~AZMA", false},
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

func TestLookAlikesNeedAClearLead(t *testing.T) {
	for _, c := range []struct {
		first, text string
		lead        float64 // of its first character
		want        []string
	}{
		{"17345", "17345", 14, nil},
		{"17345", "17345", 3, []string{"I7345"}},
		{"07345", "07345", 6, nil},
		{"O7345", "07345", 6, []string{"O7345"}},
		{"O7345", "O7345", 3, nil},
		{"O7345", "O7345", 1, []string{"07345"}},
		{"OLAF", "OLAF", 1, nil},
	} {
		l := &Line{first: ocr.Reading{Text: c.first}, Readings: []ocr.Reading{{Text: c.text, Leads: []float64{c.lead}}}}
		assert.Equal(t, c.want, l.rivals(), "%s with a lead of %v, first read as %s", c.text, c.lead, c.first)
	}
}

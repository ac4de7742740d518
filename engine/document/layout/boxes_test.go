package layout

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// numberBox returns a layout whose number stands from x = 100 to 190, in a box that ends at right.
func numberBox(t *testing.T, pattern string, right int) *Fit {
	t.Helper()
	l, err := Parse(fmt.Appendf(nil, `{name: a, base: captions, fields: {number: {boxes: [[98, 0, %d, 20]], size: 20, pattern: '%s'}},
 marks: [{text: Utopia, at: [1, 2, 3, 4]}, {text: Voter, at: [5, 6, 7, 8]}]}`, right-98, pattern))
	require.NoError(t, err)
	return &Fit{l, newCatalogue(t), affine{{1, 0, 0}, {0, 1, 0}}}
}

func TestThePatternPartsANumberFromACaption(t *testing.T) {
	const digits, either, lettered = `\d{9}`, `[A-Z0-9]{8,10}`, `\d{8}[A-Z]`
	for _, tt := range []struct {
		name, pattern, before, text string
		right                       int
		want                        string
	}{
		{"a caption that touches", digits, "", "239572863Nationality", 192, "239572863"},
		{"a box that holds its first letter", digits, "", "239572863Nationality", 200, "239572863"},
		{"a caption in capitals", digits, "", "239572863NATIONALITY", 196, "239572863"},
		{"the remains of a caption", digits, "", "239572863k", 196, "239572863"},
		{"a caption that begins with a digit", digits, "", "2395728634 Sex", 192, "239572863"},
		{"captions on both sides", digits, "Number", "239572863Nationality", 196, "239572863"},
		{"a box that is slightly too short", digits, "", "239572863Nationality", 180, "239572863"},
		{"a pattern that fits the caption's letter", either, "", "AB9572863Nationality", 196, "AB9572863"},
		{"the same in capitals", either, "", "AB9572863NATIONALITY", 196, ""},
		{"a last letter", lettered, "", "23957286ZNationality", 192, "23957286Z"},
		{"a last letter that was lost", lettered, "", "23957286Nationality", 192, ""},
		{"a longer number", digits, "", "2395728634", 200, ""},
		{"a check letter in an open box", digits, "", "239572863X", 240, ""},
		{"a contested digit", digits, "", "239572863Nationality~239572868Nationality", 192, ""},
		{"a contested caption", digits, "", "239572863Nationality~239572863Nationalitv", 192, "239572863"},
	} {
		lines := linesOf(strings.Repeat(" ", 10-len(tt.before)) + tt.before + tt.text)
		got := numberBox(t, tt.pattern, tt.right).Read(lines, today)
		assert.Equal(t, tt.want, got.Fields[Number].Value, tt.name)
	}
}

func TestAMarkEndsABoxThatReachesOverIt(t *testing.T) {
	fit, lines := numberBox(t, `\d{9}`, 240), linesOf("          239572863Nationality")
	fit.layout.file.Marks = append(fit.layout.file.Marks, mark{"Nationality", Box{195, 0, 100, 12}})
	assert.Equal(t, "239572863", fit.Read(lines, today).Fields[Number].Value)
}

func TestANumberBesideAnIllegibleCaptionIsCutOut(t *testing.T) {
	fit := numberBox(t, `\d{9}`, 192)
	line, from, to, ok := fit.JoinedNumber(linesOf("Number    ~239572863 kanaisu"))
	require.True(t, ok, "a joined number")
	assert.Equal(t, 1, line, "its line")
	assert.InDeltaSlice(t, []float64{0, 9.0 / 17}, []float64{from, to}, 0.02, "its ends")

	_, _, _, ok = fit.JoinedNumber(linesOf("          ~239572863"))
	assert.False(t, ok, "a number that stands alone")
}

func TestALearnedBoxEndsWhereFixedPrintBegins(t *testing.T) {
	design := strings.Replace(voterCard, "{number}", "{number}Nationality", 1)
	var examples []Example
	for _, v := range voters() {
		examples = append(examples, v.example(design))
	}
	c := newCatalogue(t)
	file, _, err := c.Learn(examples, About{Name: "voter"}, today)
	require.NoError(t, err)
	l, err := Parse(file)
	require.NoError(t, err)

	lines := newVoter().on(design)
	fit := c.Fit(lines, []*Layout{l})
	require.NotNil(t, fit, "the fit of\n%s", file)
	assert.Equal(t, newVoter().number, fit.Read(lines, today).Fields[Number].Value, "the number")
	for _, line := range fit.move(lines) {
		if at := strings.Index(line.Text, "Nationality"); at >= 0 {
			assert.Less(t, l.file.Fields[Number].Boxes[0].right(), line.xAt(at), "the box's edge")
		}
	}
}

func TestACaptionsSecondRowIsNotAnotherEdition(t *testing.T) {
	_, own, _ := learnVoterCard(t)
	lines := newVoter().on(voterCard)
	second := lines[slices.IndexFunc(lines, func(l Line) bool { return l.Text == "Elector" })]
	second.Text = "Valjare"
	second.Y += 0.45 * second.H
	assert.NotNil(t, newCatalogue(t).Fit(append(lines, second), own))
}

func TestTheGeneralReaderCompletesTheBoxes(t *testing.T) {
	c := newCatalogue(t)
	_, own, _ := learnVoterCard(t)
	general := func(number Value) Reading {
		fields := map[string]Value{Surname: {Value: "OAK"}, GivenNames: {Value: "TOM"}, Birth: {Value: "1950-01-02"}, Number: number}
		return Reading{Outcome: Found, Fields: fields}
	}
	for _, tt := range []struct {
		name    string
		without []string
		covered string
		number  Value
		want    string
	}{
		{"a box wins", nil, "", Value{Value: "AA111111"}, "HAZEL|HUGO|1979-03-04|VW318275"},
		{"a number without a box", []string{Number}, "", Value{Value: "A1111", Unsure: true}, "HAZEL|HUGO|1979-03-04|A1111"},
		{"a name without a box", []string{fullName}, "", Value{}, "OAK|TOM|1979-03-04|VW318275"},
		{"a missed number", nil, "{number}", Value{Value: "AA111111"}, "HAZEL|HUGO|1979-03-04|AA111111"},
		{"a missed number, and a guess", nil, "{number}", Value{Value: "AA111111", Unsure: true}, "HAZEL|HUGO|1979-03-04|"},
		{"a missed number, and another form", nil, "{number}", Value{Value: "A1111"}, "HAZEL|HUGO|1979-03-04|"},
	} {
		l, _, err := own[0].Without(tt.without)
		require.NoError(t, err, tt.name)
		lines := newVoter().on(strings.Replace(voterCard, tt.covered, "", 1))
		fit := c.Fit(lines, []*Layout{l})
		require.NotNil(t, fit, tt.name)

		read := fit.Read(lines, today)
		assert.Equal(t, tt.without != nil || tt.covered != "", fit.NeedsGeneralReader(read), "%s: needs the general reader", tt.name)
		read = fit.Complete(read, general(tt.number))
		assert.Equal(t, "voter|UTO|"+tt.want+"|2031-04-05", summary(read), tt.name)
		assert.Equal(t, Found, read.Outcome, tt.name)
	}

	_, _, err := own[0].Without([]string{fullName, Birth, Number, Expiry})
	assert.ErrorIs(t, err, ErrUnlearned, "a layout without any box")
}

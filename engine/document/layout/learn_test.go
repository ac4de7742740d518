package layout

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// voterCard has no caption that the general reader knows. It prints a parent's name first, and the month before the day.
const voterCard = `
	ELECTORAL COMMISSION OF UTOPIA
	^Sponsor
	{parent}
	^Elector
	{surname}
	{given}
	^Entered                    ^Roll entry
	{birth}                  {number}
	^Lapses                     ^Ward
	{expiry}                  {ward}`

type voter struct{ surname, given, birth, number, parent, ward string }

func voters() []voter {
	return []voter{
		{"ALDER", "ANNA", "1974-08-12", "KL100231", "TOM OAK", "ANYDER"},
		{"BIRCH", "BORIS", "1981-11-03", "MN482910", "SUE FIR", "ANYDER"},
		{"ALDER", "CLARA", "1990-02-25", "PQ773402", "JOE YEW", "AMAUROT"},
		{"ALDER", "DAVID", "1965-05-07", "RS209817", "AMY ASH", "ANYDER"},
		{"ELM", "EVA", "1988-12-30", "TU550164", "BOB BOX", "ANEMOLIA"},
	}
}

func (v voter) on(design string) []Line {
	birth := v.birth[5:7] + "/" + v.birth[8:] + "/" + v.birth[:4]
	fill := strings.NewReplacer("{surname}", v.surname, "{given}", v.given, "{birth}", birth, "{number}", v.number, "{parent}", v.parent,
		"{ward}", v.ward, "{expiry}", "04/05/2031")
	return linesOf(fill.Replace(design))
}

func (v voter) example(design string) Example {
	known := Known{Name: v.given + " " + v.surname, Surname: v.surname, Birth: v.birth, Numbers: []string{v.number}}
	return Example{Holder: v.number, Known: known, Lines: v.on(design)}
}

// photographed returns the lines larger, moved and slightly turned.
func photographed(lines []Line, n int) []Line {
	sin, cos := math.Sincos(0.01 * float64(n-2))
	k := 1 + 0.4*float64(n)
	for i := range lines {
		lines[i] = lines[i].through(affine{{k * cos, -k * sin, 50 * k}, {k * sin, k * cos, -30 * k}})
	}
	return lines
}

func learnVoterCard(t testing.TB, more ...Example) (file []byte, own []*Layout, strangers []int) {
	t.Helper()
	var examples []Example
	for i, v := range voters() {
		e := v.example(voterCard)
		e.Lines = photographed(e.Lines, i)
		examples = append(examples, e)
	}
	file, strangers, err := newCatalogue(t).Learn(append(examples, more...), About{Name: "voter", Issuer: "UTO"}, today)
	require.NoError(t, err, "learning")
	l, err := Parse(file)
	require.NoError(t, err, "parsing\n%s", file)
	return file, []*Layout{l}, strangers
}

func newVoter() voter {
	return voter{"HAZEL", "HUGO", "1979-03-04", "VW318275", "IDA IVY", "POLYLERIA"}
}

func TestLearnedLayoutReadsOtherHolders(t *testing.T) {
	c := newCatalogue(t)
	_, own, _ := learnVoterCard(t)
	require.NotEqual(t, "HAZEL", c.Read(newVoter().on(voterCard), own, today).Fields[Surname].Value, "the general reader's surname")

	long, odd := newVoter(), newVoter()
	long.surname, long.given = "HAZEL OF THE WILLOWS", "HUGO MAXIMILIAN ALEXANDER"
	odd.number = "V3182750"
	for want, v := range map[string]voter{
		"voter|UTO|HAZEL|HUGO|1979-03-04|VW318275|2031-04-05":                                     newVoter(),
		"voter|UTO|HAZEL OF THE WILLOWS|HUGO MAXIMILIAN ALEXANDER|1979-03-04|VW318275|2031-04-05": long,
		"voter|UTO|HAZEL|HUGO|1979-03-04||2031-04-05":                                             odd,
	} {
		lines := photographed(v.on(voterCard), 5)
		fit := c.Fit(lines, own)
		require.NotNil(t, fit, "the fit for %v", v)
		r := fit.Read(lines, today)
		assert.Equal(t, want, summary(r), "the reading")
		assert.Equal(t, v.number, r.Fields[Number].Value+r.Uncertain[Number].Value, "the number, certain or not")
	}
}

func TestLayoutHoldsNobodysData(t *testing.T) {
	file, _, _ := learnVoterCard(t)
	for _, v := range voters() {
		for _, value := range slices.Concat([]string{v.surname, v.given, v.birth[:4], v.number[2:], v.ward}, strings.Fields(v.parent)) {
			assert.NotContains(t, string(file), value, "the layout")
		}
	}
}

func TestOtherDesignsAndEditionsGetNoBoxes(t *testing.T) {
	c := newCatalogue(t)
	_, own, _ := learnVoterCard(t)
	for name, design := range map[string]string{
		"another title":    strings.Replace(voterCard, "ELECTORAL COMMISSION OF UTOPIA", "LIBRARY AND ARCHIVES OF ERIDAN", 1),
		"swapped columns":  strings.NewReplacer("^Entered   ", "^Roll entry", "^Roll entry", "^Entered").Replace(voterCard),
		"swapped rows":     strings.NewReplacer("^Sponsor", "^Elector", "^Elector", "^Sponsor").Replace(voterCard),
		"a new caption":    strings.Replace(voterCard, "^Elector", "^Guardian", 1),
		"another subtitle": strings.Replace(voterCard, "OF UTOPIA", "NOT VALID", 1),
		"another word":     strings.Replace(voterCard, "ELECTORAL", "MUNICIPAL", 1),
		"everything lower": strings.Replace(voterCard, "^Sponsor", "\n\n^Sponsor", 1),
	} {
		assert.Nil(t, c.Fit(newVoter().on(design), own), "the fit for %s", name)
	}
	for _, card := range cards {
		assert.Nil(t, c.Fit(linesOf(card.card), own), "the fit for %s", card.name)
	}
}

func TestLearnLeavesOutAnotherDesign(t *testing.T) {
	_, _, strangers := learnVoterCard(t, newVoter().example("\nPUBLIC LIBRARY\n{surname}\n{given}\n{birth}\n{number}"))
	assert.Equal(t, []int{5}, strangers, "the examples that were left out")
}

func TestLearnNeedsSeveralHoldersAndFixedPrint(t *testing.T) {
	var same, bare []Example
	for _, v := range voters() {
		same, bare = append(same, newVoter().example(voterCard)), append(bare, v.example("{surname}\n{given}\n{birth}\n{number}"))
	}
	for name, examples := range map[string][]Example{"none": nil, "one holder": same, "no marks": bare} {
		_, _, err := newCatalogue(t).Learn(examples, About{Name: "voter"}, today)
		assert.ErrorIs(t, err, ErrUnlearned, name)
	}
}

func TestLearnsACardInHanScript(t *testing.T) {
	c := newCatalogue(t)
	card := func(name string, n int) []Line {
		return linesOf(fmt.Sprintf("烏托邦國民身分證\n姓名    %s\n出生    民國%d年3月1%d日\n號碼    A12345678%d", name, 60+n, n, n))
	}
	var examples []Example
	for n, name := range []string{"甲乙丙", "丁戊己", "庚辛", "壬癸子", "丑寅卯"} {
		known := Known{Name: name, Birth: fmt.Sprintf("%d-03-1%d", 1971+n, n), Numbers: []string{fmt.Sprint("A12345678", n)}}
		examples = append(examples, Example{Holder: name, Known: known, Lines: card(name, n), Script: Han})
	}
	file, _, err := c.Learn(examples, About{Name: "han"}, today)
	require.NoError(t, err)
	l, err := Parse(file)
	require.NoError(t, err)

	lines := card("辰巳 午未", 7)
	fit := c.Fit(lines, []*Layout{l})
	require.NotNil(t, fit, "the fit of\n%s", file)
	assert.Equal(t, "han||辰巳午未||1978-03-17|A123456787|", summary(fit.Read(lines, today)), "the reading")
}

func TestParseNamesWhatIsWrongWithBoxes(t *testing.T) {
	const file = `{name: a, fields: {birth: {boxes: [[1, 2, 30, 4]], size: 4}}, marks: [{text: Utopia, at: [1, 2, 3, 4]}, {text: Voter, at: [5, 6, 7, 8]}]}`
	for want, change := range map[string][2]string{
		"needs 2 to 60":       {", {text: Voter, at: [5, 6, 7, 8]}", ""},
		"mark 2 must have":    {"Voter", "No"},
		"mark 1 must have":    {"[1, 2, 3, 4]", "[1, 2, 3, .nan]"},
		"fields.birth.boxes":  {"30", "0"},
		"fields.birth.size":   {"size: 4", "size: 0"},
		"only a name has":     {"size: 4", "size: 4, script: han"},
		"remove titles":       {"name: a", "name: a, titles: [Voter]"},
		"has only the boxes":  {"size: 4", "size: 4, captions: [Born]"},
		"need the layout's m": {"marks: [{text: Utopia, at: [1, 2, 3, 4]}, {text: Voter, at: [5, 6, 7, 8]}]", "titles: [Voter]"},
	} {
		_, err := Parse([]byte(strings.Replace(file, change[0], change[1], 1)))
		assert.ErrorContains(t, err, want)
	}
}

// FuzzBoxes reads any print with any layout, and learns from any print.
func FuzzBoxes(f *testing.F) {
	c := newCatalogue(f)
	file, _, _ := learnVoterCard(f)
	f.Add(file, voterCard)
	f.Fuzz(func(t *testing.T, file []byte, design string) {
		lines := newVoter().on(design)
		if l, err := Parse(file); err == nil {
			if fit := c.Fit(lines, []*Layout{l}); fit != nil {
				fit.Read(lines, today)
				assert.Len(t, fit.Uses(lines), len(lines), "the uses")
				assert.NotEmpty(t, fit.Boxes(), "the boxes")
			}
		}

		var examples []Example
		for _, v := range voters() {
			examples = append(examples, v.example(design[:min(len(design), 500)]))
		}
		if _, _, err := c.Learn(examples, About{Name: "a"}, today); err != nil {
			assert.ErrorIs(t, err, ErrUnlearned)
		}
	})
}

func TestBoxesDoubtAValueThatLacksAPart(t *testing.T) {
	c := newCatalogue(t)
	_, own, _ := learnVoterCard(t)
	for name, spoil := range map[string]struct{ old, text, field string }{
		"a covered start":      {"{surname}", "    ZEL", Surname},
		"no given names":       {"{given}", "", GivenNames},
		"more beyond a gap":    {"{given}", "HUGO        MAXIMILIAN", GivenNames},
		"a month without zero": {"{birth} ", "3/04/1979  ", Birth},
	} {
		lines := newVoter().on(strings.Replace(voterCard, spoil.old, spoil.text, 1))
		fit := c.Fit(lines, own)
		require.NotNil(t, fit, "the fit with %s", name)
		r := fit.Read(lines, today)
		assert.NotContains(t, r.Fields, spoil.field, name)
		assert.Equal(t, isName(spoil.field), r.Outcome == Illegible, "whether %s leaves no holder", name)
	}
}

func TestASurnameWithoutItsGivenNamesIsNoHolder(t *testing.T) {
	for _, given := range []string{"~ANNA", "ANNA~ANNE"} {
		r := newCatalogue(t).Read(linesOf("IDENTITY CARD\nSurname\nERIKSSON\nGiven names\n"+given+"\nDate of birth\n12.08.1974"), nil, today)
		assert.Equal(t, Illegible, r.Outcome, "the outcome with %s", given)
	}
}

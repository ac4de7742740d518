package mrz_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
)

func linesWithNumber(t *testing.T, f mrz.Format, code, number string) []string {
	t.Helper()
	lines, err := mrz.Compose(f, mrz.Fields{
		DocumentCode: code,
		Issuer:       "UTO",
		Surname:      "ERIKSSON",
		GivenNames:   "ANNA",
		Number:       number,
		Nationality:  "UTO",
		Birth:        mrz.Date{Raw: "740812"},
		Expiry:       mrz.Date{Raw: "320415"},
	})
	require.NoError(t, err)
	return lines
}

func TestLookAlikeNumbers(t *testing.T) {
	assert.ElementsMatch(t, []string{"I2O", "120", "I20", "12O"}, mrz.LookAlikeNumbers("I2O", 10))
	assert.Equal(t, []string{"A23"}, mrz.LookAlikeNumbers("A23", 10))
	many := mrz.LookAlikeNumbers(strings.Repeat("O", 20), 30)
	assert.Len(t, many, 30)
	assert.Contains(t, many, strings.Repeat("0", 20), "the folded form")
	assert.Contains(t, many, strings.Repeat("O", 19)+"0", "one change at the end")
}

func TestNumberInDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		digit  string // in place of the number's check digit
		doubts map[[2]int]string
		want   bool
	}{
		"the check digit tells one look-alike": {"", map[[2]int]string{{1, 0}: "O"}, false},
		"two cancel out":                       {"", map[[2]int]string{{1, 0}: "O", {1, 1}: "O"}, true},
		"a wrong digit, and clear characters":  {string(mrz.CheckDigit("00A345679")), nil, false},
		"a wrong digit, and a look-alike":      {string(mrz.CheckDigit("00A345679")), map[[2]int]string{{1, 0}: "O"}, true},
		"a digit that fits the look-alike":     {string(mrz.CheckDigit("O0A345678")), nil, true},
	} {
		lines := linesWithNumber(t, mrz.TD3, "P", "00A345678")
		lines[1] = lines[1][:9] + c.digit + lines[1][9+len(c.digit):]
		assert.Equal(t, c.want, mrz.Evaluate(mrz.TD3, lines, certain(lines, c.doubts), 0, nil).NumberInDoubt, name)
	}
}

func TestAPassportMayHaveALongNumber(t *testing.T) {
	lines := linesWithNumber(t, mrz.TD3, "P", "D23145897349")
	assert.True(t, mrz.Evaluate(mrz.TD3, lines, certain(lines, nil), 0, nil).Trusted, "trusted")
	f, err := mrz.Parse(mrz.TD3, lines, today)
	require.NoError(t, err)
	assert.Equal(t, "D23145897349", f.Number)
}

func TestASmallVisaWithAPoorScoreMayBeCutOff(t *testing.T) {
	lines := linesWithNumber(t, mrz.MRVB, "V", "D23145897")
	for score, want := range map[float64]bool{0: false, -1: true} {
		r := mrz.Evaluate(mrz.MRVB, lines, certain(lines, nil), score, nil)
		assert.Equal(t, want, r.MayBeCutOff(), "with the score %v", score)
	}
}

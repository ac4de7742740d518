package relayconn

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
)

func FuzzParseStart(f *testing.F) {
	for _, seed := range []string{`{"type":"start"}`, `{"type":"start","max_answer":65536,"can":"123456"}`, `{"type":"start","can":"12x456"}`, `null`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		start, err := parseStart(text)
		if err != nil {
			require.ErrorAs(t, err, new(*chiprelay.Failure))
			return
		}
		assert.Regexp(t, `^([0-9]{6})?$`, start.CAN, "the card access number")
		assert.GreaterOrEqual(t, start.MaxAnswer, chiprelay.ShortAnswer, "max_answer")
		assert.LessOrEqual(t, start.MaxAnswer, chiprelay.ExtendedAnswer, "max_answer")
	})
}

func FuzzParseAnswers(f *testing.F) {
	for _, seed := range []string{`["9000","0A0b9000"]`, `[]`, `null`, `[null]`, `["900"]`, `[9000]`} {
		f.Add([]byte(`{"type":"answers","answers":`+seed+`}`), uint8(2))
	}
	f.Fuzz(func(t *testing.T, text []byte, commands uint8) {
		answers, err := parseAnswers(text, int(commands))
		if err != nil {
			require.ErrorAs(t, err, new(*chiprelay.Failure))
			return
		}
		assert.LessOrEqual(t, len(answers), int(commands), "the number of answers")
		for _, answer := range answers {
			assert.GreaterOrEqual(t, len(answer), statusBytes, "the length of an answer")
		}
	})
}

package connector

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

func TestRegistryConfirmsOnlyWhatItGotAndNames(t *testing.T) {
	const both = `{"result": "pass", "data": "pass", "face": "pass"}`
	for name, c := range map[string]struct {
		answer string
		change func(*request)
		want   string
	}{
		"both":               {both, nil, "passed passed"},
		"a bare pass":        {`{"result": "pass"}`, nil, "unavailable unavailable"},
		"data alone":         {`{"result": "pass", "data": "pass", "face": "unknown"}`, nil, "passed unavailable"},
		"another face":       {`{"result": "pass", "data": "pass", "face": "fail"}`, nil, "passed failed"},
		"members of its own": {`{"result": "pass", "data": {"a": "pass"}, "face": true}`, nil, "unavailable unavailable"},
		"no selfie":          {both, func(r *request) { r.Pictures = nil }, "passed unavailable"},
		"no date of birth":   {both, func(r *request) { r.Person["birth_date"] = "" }, "unavailable unavailable"},
		"a masked number":    {both, func(r *request) { r.Person["document_number"] = "XXXXXXXX1234" }, "unavailable unavailable"},
	} {
		r := request{Person: specimen(), Pictures: []sentPicture{{Name: state.SlotSelfie}}}
		if c.change != nil {
			c.change(&r)
		}
		a, err := parseAnswer([]byte(c.answer))
		require.NoError(t, err, "%s: reading the answer", name)
		got := a.registrySignals(r)
		assert.Equal(t, c.want, string(got[0].Status+" "+got[1].Status), "%s: data and face", name)
	}
}

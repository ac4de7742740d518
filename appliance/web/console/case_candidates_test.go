package console

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document"
	"gatehouse/ui"
)

func TestACandidateKeepsThePartOfTheNameThatWasRead(t *testing.T) {
	var d resultDetail
	d.Document.Fields = map[string]document.Field{"given_names": {Value: "ANNA"}, "number": {Value: "X1"}}
	d.Document.Uncertain = map[string]string{"surname": "ERIKSSON", "number": "XI", "expiry": "2031-04-15"}
	want := []ui.Candidate{
		{Label: "Surname", Value: "ERIKSSON", Input: "name", Typed: "ANNA ERIKSSON"},
		{Label: "Expiry", Value: "15 Apr 2031"},
	}
	assert.Equal(t, want, d.candidates(), "candidates")
}

package document

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/layout"
)

func TestUnsurePrintIsKeptForScreening(t *testing.T) {
	d := &Document{Fields: map[string]Field{}}
	d.Merge(Reading{Source: FromPrint, Values: map[string]string{FieldSurname: "DRAGOMIROV", FieldBirth: "1968-03-09"},
		Unsure: []string{FieldSurname, FieldBirth}})
	d.Merge(Reading{Source: FromBarcode, Values: map[string]string{FieldSurname: "WHITFIELD", FieldBirth: "1975-03-09"}})
	d.dropDoubtfulName()
	d.keepUnmergedPrint()
	if got := d.OtherHolders(); !slices.Equal(got, []Holder{{Surname: "DRAGOMIROV", Birth: "1968-03-09"}}) || d.Identity().Surname != "WHITFIELD" {
		t.Errorf("%+v beside %+v", got, d.Identity())
	}
}

func TestDoubtfulNameIsDropped(t *testing.T) {
	d := &Document{Fields: map[string]Field{}, Outcome: layout.UnknownLayout}
	d.Merge(Reading{Source: FromPrint, Values: map[string]string{FieldGiven: "BEPA", FieldBirth: "1984-08-12"}})
	d.dropDoubtfulName()
	assert.Len(t, d.Values(), 1, "Values")
	assert.Nil(t, d.Identity(), "Identity")
}

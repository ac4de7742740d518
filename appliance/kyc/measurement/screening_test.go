package measurement_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
)

func TestCyrillicNameIsScreenedInBothSpellings(t *testing.T) {
	for uncertain, want := range map[bool][]string{false: {"МАРАТ ОМАРОВ", "MARAT OMAROV"}, true: {"MARAT OMAROV", "МАРАТ ОМАРОВ"}} {
		d := &document.Document{
			MRZ: &mrz.Reading{Fields: mrz.Fields{Surname: "OMAROV", GivenNames: "MARAT"}},
			Fields: map[string]document.Field{
				document.FieldSurname: {Value: "OMAROV", Visual: "ОМАРОВ", Agreement: document.Confirmed, AccentsUnconfirmed: uncertain},
				document.FieldGiven:   {Value: "MARAT", Visual: "МАРАТ", Agreement: document.Confirmed, AccentsUnconfirmed: uncertain},
			},
		}
		assert.Equal(t, want, measurement.HolderQuery(d).Names, "names, the certain one first")
	}
}

package wording

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document"
)

func TestUnconfirmedAccentsAreNotShownAsConfirmed(t *testing.T) {
	read := map[string]document.Field{"surname": {Value: "ZUK", Visual: "ŽUK", Agreement: document.Confirmed, AccentsUnconfirmed: true,
		Sources: []document.Source{document.FromMRZ, document.FromPrint}}}
	f := CompareFields(read, []measurement.PrintedField{{Field: "surname", Status: measurement.Confirmed, MRZ: "ZUK", Printed: "ŽUK"}})[0]
	assert.Equal(t, "ZUK", f.MRZ, "%+v: MRZ", f)
	assert.Equal(t, "ŽUK", f.Printed, "%+v: Printed", f)
	assert.Equal(t, "– accents unconfirmed", f.Comparison(), "%+v: Comparison", f)
}

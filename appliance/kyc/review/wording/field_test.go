package wording

import (
	"testing"

	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine/document"
)

func TestUnconfirmedAccentsAreNotShownAsConfirmed(t *testing.T) {
	read := map[string]document.Field{"surname": {Value: "ZUK", Visual: "ŽUK", Agreement: document.Confirmed, AccentsUnconfirmed: true,
		Sources: []document.Source{document.FromMRZ, document.FromPrint}}}
	f := CompareFields(read, []measurement.PrintedField{{Field: "surname", Status: measurement.Confirmed, MRZ: "ZUK", Printed: "ŽUK"}})[0]
	if f.MRZ != "ZUK" || f.Printed != "ŽUK" || f.Comparison() != "– accents unconfirmed" {
		t.Errorf("%+v: %s", f, f.Comparison())
	}
}

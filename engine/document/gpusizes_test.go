package document

import (
	"slices"
	"testing"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
)

// A size that is not listed would run on the CPU without anybody noticing.
func TestVisualZonesHaveGPUSizes(t *testing.T) {
	for _, format := range []mrz.Format{mrz.TD1, mrz.TD2, mrz.TD3, mrz.MRVB, mrz.FRID} {
		z := (&side{Document: &Document{MRZ: &mrz.Reading{Format: format}}}).visualZone()
		size := onnx.Size{Width: roundToStride(z.width * detectorScale), Height: roundToStride(z.height * detectorScale)}
		if !slices.Contains(detectorGPUSizes(), size) {
			t.Errorf("%v: %+v is not listed", format, size)
		}
	}
}

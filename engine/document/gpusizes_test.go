package document

import (
	"slices"
	"testing"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// A size that is not listed would run on the CPU without anybody noticing.
func TestVisualZonesHaveGPUSizes(t *testing.T) {
	for _, format := range []mrz.Format{mrz.TD1, mrz.TD2, mrz.TD3, mrz.MRVB, mrz.FRID} {
		d := &Document{MRZ: &mrz.Reading{}, Place: &MRZLocation{}}
		d.MRZ.Format = format
		z := visualZoneOf(d, &picture.Picture{Width: 1, FullWidth: 1})
		size := onnx.Size{Width: roundToStride(z.width * detectorScale), Height: roundToStride(z.height * detectorScale)}
		if !slices.Contains(detectorGPUSizes(), size) {
			t.Errorf("%v: %+v is not listed", format, size)
		}
	}
}

package engine_test

import (
	"testing"

	"gatehouse/engine"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
)

// The positions of the faces in the embedded photographs are constants, which must follow if the photographs change.
func TestSamplesShowAFace(t *testing.T) {
	e := enginetest.Shared(t)
	pictures, err := engine.Samples(enginetest.ReadAsset, pack.FaceLiveness)
	if err != nil || len(pictures) != 4 {
		t.Fatalf("%d pictures, %v", len(pictures), err)
	}
	for i, p := range pictures {
		found, err := e.Faces.Detect(t.Context(), p)
		if err != nil || len(found) != 1 {
			t.Fatalf("sample %d: %d faces, %v", i, len(found), err)
		}
		if nose := found[0].Landmarks[2]; nose[0] < 0.4*float64(p.Width) || nose[0] > 0.6*float64(p.Width) {
			t.Errorf("sample %d of width %d has the nose at %v", i, p.Width, nose)
		}
	}
}

package halfprecision

import (
	"errors"
	"testing"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx/fp16"
	"gatehouse/engine/specimen"
)

// Convert's models, which a GPU gets, must load and keep their meaning. Emulate's also round every intermediate result.
func TestPackKeepsItsResultsInFP16(t *testing.T) {
	ctx, full := t.Context(), enginetest.Shared(t)
	photo, err := engine.Decode(ctx, enginetest.Asset(t, "samples/biden.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	found, err := full.Faces.Detect(ctx, photo)
	if err != nil || len(found) == 0 {
		t.Fatalf("%d faces, %v", len(found), err)
	}
	aligned, err := found[0].Align(photo)
	if err != nil {
		t.Fatal(err)
	}
	passport, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: photo, Today: time.Now(), Font: enginetest.Asset(t, "OCRB.otf")})
	if err != nil {
		t.Fatal(err)
	}
	for name, convert := range map[string]func([]byte) ([]byte, error){"Convert": fp16.Convert, "Emulate": fp16.Emulate} {
		c, err := newComparison(full, convert)
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(c.half.Warm(), c.addAligned(ctx, aligned), c.addPhotograph(ctx, photo), c.addDocument(ctx, passport.Image), c.half.Close())
		if err != nil || min(c.templateCosine, c.pipelineCosine) < 0.999 || c.livenessShift > 0.02 || c.verdicts+c.mrzs != 0 {
			t.Errorf("%s: %v, %+v", name, err, *c)
		}
	}
}

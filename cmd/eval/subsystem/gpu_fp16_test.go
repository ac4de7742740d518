package subsystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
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
	for name, convert := range map[string]func([]byte) ([]byte, error){"Convert": rewrite.ToFP16, "Emulate": rewrite.EmulateFP16} {
		c, err := newPrecisionComparison(full, convert)
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(c.half.Warm(), c.addAligned(ctx, aligned), c.addPhotograph(ctx, photo), c.addDocument(ctx, passport.Image), c.half.Close())
		require.NoError(t, err, name)
		assert.GreaterOrEqual(t, min(c.templateCosine, c.pipelineCosine), 0.999, "%s: min", name)
		assert.LessOrEqual(t, c.livenessShift, 0.02, "%s: livenessShift", name)
		assert.Zero(t, c.verdicts+c.mrzs, "%s: verdicts + mrzs", name)
	}
}

// precisionComparison accumulates the differences between two engines.
type precisionComparison struct {
	full, half *engine.Engine

	templateCosine, pipelineCosine float64 // the lowest
	livenessShift                  float64 // the largest
	verdicts, mrzs                 int     // that differ
}

// newPrecisionComparison opens a second engine with converted models. The caller must close half.
func newPrecisionComparison(full *engine.Engine, convert func([]byte) ([]byte, error)) (*precisionComparison, error) {
	p, files := full.Pack(), map[string][]byte{}
	manifest := p.Manifest
	manifest.Models = slices.Clone(p.Models)
	for i := range manifest.Models {
		m := &manifest.Models[i]
		converted, err := convert(p.Bytes(m))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		m.File, files[m.File.Name] = pack.NewFile(m.File.Name, converted), converted
	}
	variant, err := pack.New(manifest, p.Calibration, files)
	if err != nil {
		return nil, err
	}
	half, err := full.WithPack(variant)
	return &precisionComparison{full: full, half: half, templateCosine: 1, pipelineCosine: 1}, err
}

// both returns the results of the FP32 and the FP16 engine.
func both[T any](c *precisionComparison, do func(*engine.Engine) (T, error)) (full, half T, err error) {
	if full, err = do(c.full); err == nil {
		half, err = do(c.half)
	}
	return full, half, err
}

func cosine(a, b face.Template) (dot float64) {
	for i, v := range a.Vector {
		dot += float64(v) * float64(b.Vector[i])
	}
	return dot
}

// addAligned compares the templates of an aligned face.
func (c *precisionComparison) addAligned(ctx context.Context, p *picture.Picture) error {
	full, half, err := both(c, func(e *engine.Engine) (face.Template, error) { return e.Faces.EmbedAligned(ctx, p) })
	if err == nil {
		c.templateCosine = min(c.templateCosine, cosine(full, half))
	}
	return err
}

// addPhotograph compares the template and the liveness of a face that each engine detects and aligns by itself.
func (c *precisionComparison) addPhotograph(ctx context.Context, p *picture.Picture) error {
	type result struct {
		template face.Template
		liveness face.Liveness
	}
	full, half, err := both(c, func(e *engine.Engine) (r result, err error) {
		found, err := e.Faces.Detect(ctx, p)
		if err != nil || len(found) == 0 {
			return r, cmp.Or(err, fmt.Errorf("no face found in a picture of %d×%d pixels", p.Width, p.Height))
		}
		if r.template, err = e.Faces.Embed(ctx, p, &found[0]); err == nil {
			r.liveness, err = e.Faces.AssessLiveness(ctx, p, &found[0])
		}
		return r, err
	})
	if err != nil {
		return err
	}
	c.pipelineCosine = min(c.pipelineCosine, cosine(full.template, half.template))
	c.livenessShift = max(c.livenessShift, math.Abs(full.liveness.Live-half.liveness.Live))
	if full.liveness.Verdict != half.liveness.Verdict {
		c.verdicts++
	}
	return nil
}

// addDocument compares the MRZs that are read from a document, with the printed text that confirms them.
func (c *precisionComparison) addDocument(ctx context.Context, p *picture.Picture) error {
	options := document.Options{Today: time.Now(), Text: document.TextCompared}
	full, half, err := both(c, func(e *engine.Engine) (*document.Document, error) { return e.Documents.Read(ctx, p, options) })
	if err != nil {
		return err
	}
	if full.Trusted != half.Trusted || (full.MRZ == nil) != (half.MRZ == nil) || full.MRZ != nil && !slices.Equal(full.MRZ.Lines, half.MRZ.Lines) {
		c.mrzs++
	}
	return nil
}

// Package halfprecision measures on the CPU what FP16 changes in the engine's results. It runs every model as
// fp16.Emulate rewrites it, so it shows the rounding of weights and intermediate results, not a GPU's own kernels.
package halfprecision

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/onnx/fp16"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// defaultPictures is the number of pictures that Run takes from each data set.
const defaultPictures = 100

// Run compares FP16 with FP32 on count pictures of each data set, or on defaultPictures if count is 0.
func Run(ctx context.Context, r *figure.Report, data string, count int) error {
	r.Declare(
		figure.Goal("fp16_template_cosine_min", "cosine", 5, ">=", 0.999),
		figure.Info("fp16_pipeline_cosine_min", "cosine", 5),
		figure.Info("fp16_liveness_shift_max", "probability", 4),
		figure.Goal("fp16_liveness_verdicts_changed", "faces", 0, "<=", 0),
		figure.Goal("fp16_trusted_mrzs_changed", "documents", 0, "<=", 0),
	)
	full, err := perception.Open(0)
	if err != nil {
		return err
	}
	defer full.Close()
	c, err := newComparison(full, fp16.Emulate)
	if err != nil {
		return err
	}
	defer c.half.Close()
	for _, set := range []struct {
		pattern string
		add     func(context.Context, *picture.Picture) error
	}{
		{"faces/lfw/aligned112/*/*.jpg", c.addAligned},
		{"faces/london/*/*.jpg", c.addPhotograph},
		{"documents/passporteye/*.[jp][pn]g", c.addDocument},
	} {
		files, _ := filepath.Glob(filepath.Join(data, set.pattern))
		if len(files) == 0 {
			r.Skip("no-data")
			return nil
		}
		n := min(len(files), cmp.Or(count, defaultPictures))
		if err := figure.Each(ctx, r.Progress, set.pattern, n, 1, func(ctx context.Context, i int) error {
			b, err := os.ReadFile(files[i*len(files)/n])
			if err != nil {
				return err
			}
			p, err := engine.Decode(ctx, b)
			if err != nil {
				return err
			}
			return set.add(ctx, p)
		}); err != nil {
			return err
		}
	}
	c.report(r)
	return nil
}

// comparison accumulates the differences between two engines.
type comparison struct {
	full, half *engine.Engine

	templates, photographs, documents int
	templateCosine, pipelineCosine    float64 // the lowest
	livenessShift                     float64 // the largest
	verdicts, mrzs, trustedMRZs       int     // that differ
}

// newComparison opens a second engine with converted models. The caller must close half.
func newComparison(full *engine.Engine, convert func([]byte) ([]byte, error)) (*comparison, error) {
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
	return &comparison{full: full, half: half, templateCosine: 1, pipelineCosine: 1}, err
}

// both returns the results of the FP32 and the FP16 engine.
func both[T any](c *comparison, do func(*engine.Engine) (T, error)) (full, half T, err error) {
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
func (c *comparison) addAligned(ctx context.Context, p *picture.Picture) error {
	full, half, err := both(c, func(e *engine.Engine) (face.Template, error) { return e.Faces.EmbedAligned(ctx, p) })
	if err == nil {
		c.templates++
		c.templateCosine = min(c.templateCosine, cosine(full, half))
	}
	return err
}

// addPhotograph compares the template and the liveness of a face that each engine detects and aligns by itself.
func (c *comparison) addPhotograph(ctx context.Context, p *picture.Picture) error {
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
	c.photographs++
	c.pipelineCosine = min(c.pipelineCosine, cosine(full.template, half.template))
	c.livenessShift = max(c.livenessShift, math.Abs(full.liveness.Live-half.liveness.Live))
	if full.liveness.Verdict != half.liveness.Verdict {
		c.verdicts++
	}
	return nil
}

// addDocument compares the MRZs that are read from a document, with the printed text that confirms them.
func (c *comparison) addDocument(ctx context.Context, p *picture.Picture) error {
	options := document.Options{Today: time.Now(), Text: document.TextCompared}
	full, half, err := both(c, func(e *engine.Engine) (*document.Document, error) { return e.Documents.Read(ctx, p, options) })
	if err != nil {
		return err
	}
	c.documents++
	if full.Trusted != half.Trusted || (full.MRZ == nil) != (half.MRZ == nil) || full.MRZ != nil && !slices.Equal(full.MRZ.Lines, half.MRZ.Lines) {
		c.mrzs++
		if full.Trusted || half.Trusted {
			c.trustedMRZs++
		}
	}
	return nil
}

func (c *comparison) report(r *figure.Report) {
	t := figure.Table{Title: "FP16 against FP32, emulated on the CPU", Head: []string{"result", "pictures", "difference"},
		Note: "Weights and intermediate results are rounded to FP16; sums within an operator are FP32. No GPU was used."}
	t.Add("template of an aligned face (LFW), lowest cosine", fmt.Sprint(c.templates), fmt.Sprintf("%.5f", c.templateCosine))
	t.Add("template after detection and alignment (London), lowest cosine", fmt.Sprint(c.photographs), fmt.Sprintf("%.5f", c.pipelineCosine))
	t.Add("probability of a live face (London), largest change", fmt.Sprint(c.photographs), fmt.Sprintf("%.4f", c.livenessShift))
	t.Add("liveness verdicts changed (London)", fmt.Sprint(c.photographs), fmt.Sprint(c.verdicts))
	t.Add("MRZs changed (PassportEye)", fmt.Sprint(c.documents), fmt.Sprint(c.mrzs))
	t.Add("of those, trusted in either precision", fmt.Sprint(c.documents), fmt.Sprint(c.trustedMRZs))
	r.Table(t)
	r.Measure("fp16_template_cosine_min", c.templateCosine)
	r.Measure("fp16_pipeline_cosine_min", c.pipelineCosine)
	r.Measure("fp16_liveness_shift_max", c.livenessShift)
	r.Measure("fp16_liveness_verdicts_changed", float64(c.verdicts))
	r.Measure("fp16_trusted_mrzs_changed", float64(c.trustedMRZs))
}

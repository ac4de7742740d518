package face

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// alignedSize is the side of an aligned face (ArcFace).
const alignedSize = 112

// arcFace holds the reference points of an aligned face (InsightFace's ArcFace alignment: eyes, nose, mouth
// corners).
var arcFace = [][2]float64{{38.2946, 51.6963}, {73.5318, 51.5014}, {56.0252, 71.7366}, {41.5493, 92.3655}, {70.7299, 92.2041}}

// Template is a face embedding: a unit vector in the space of the models that produced it.
type Template struct {
	Model  string    `json:"model"` // the pack's embedding id
	Vector []float32 `json:"embedding"`
	// Strength is the norm of each recogniser's raw output. A small norm indicates a poor face. Its scale differs
	// from one recogniser to another, so no check has a fixed limit for it.
	Strength []float32 `json:"strength"`
}

// Embed computes the template of a face, which another pack's analyser may have found in p. Error: ErrDegenerate.
func (a *Analyser) Embed(ctx context.Context, p *picture.Picture, f *Face) (Template, error) {
	f, err := a.findAgain(ctx, p, f)
	if err != nil {
		return Template{}, err
	}
	aligned, err := f.Align(p)
	if err != nil {
		return Template{}, err
	}
	return a.embed(ctx, func(t *picture.Target) (*picture.Picture, picture.Transform) {
		if t.Height > alignedSize { // the aligned face has lost detail that this recogniser can use
			m, _ := f.alignedToPicture(p)
			return p, m
		}
		return aligned, picture.Identity()
	})
}

// findAgain returns the face as this analyser locates it, since a template depends on the alignment. If it does not find
// the face, the other's alignment is better than no template.
func (a *Analyser) findAgain(ctx context.Context, p *picture.Picture, f *Face) (*Face, error) {
	if f.alignment == a.alignment {
		return f, nil
	}
	found, err := a.DetectRotated(ctx, p, f.quarterTurns)
	if i := slices.IndexFunc(found, func(own Face) bool { return own.Box.Contains(f.Box.Centre()) }); i >= 0 {
		return &found[i], nil
	}
	return f, err
}

// Align warps the face onto the reference points, giving an upright 112×112 picture. p is the picture in
// which it was detected. Error: ErrDegenerate.
func (f *Face) Align(p *picture.Picture) (*picture.Picture, error) {
	if f.aligned != nil {
		return f.aligned, nil
	}
	m, ok := f.alignedToPicture(p)
	if !ok {
		return nil, ErrDegenerate
	}
	f.aligned = p.Extract(alignedSize, alignedSize, m, picture.Black)
	return f.aligned, nil
}

// alignedToPicture returns the map from the pixels of the aligned face to those of p, unless the landmarks are degenerate.
func (f *Face) alignedToPicture(p *picture.Picture) (picture.Transform, bool) {
	k := p.Reduction()
	from := make([][2]float64, len(f.Landmarks))
	for i, l := range f.Landmarks {
		from[i] = [2]float64{l[0] / k, l[1] / k}
	}
	m, ok := picture.SimilarityTransform(from, arcFace)
	if !ok {
		return m, false
	}
	return m.Invert()
}

// inputToAligned returns the map from a model's input to the aligned face, whose height fills the input.
func inputToAligned(t *picture.Target) picture.Transform {
	width := alignedSize * float64(t.Width) / float64(t.Height)
	return picture.Crop((alignedSize-width)/2, 0, width, alignedSize, t.Width, t.Height)
}

// Dimension returns the length of a template, summed over all recognisers.
func (a *Analyser) Dimension() int {
	n := 0
	for _, r := range a.recognisers {
		n += r.Model.Dimensions
	}
	return n
}

// EmbedAligned computes the template of an aligned face.
func (a *Analyser) EmbedAligned(ctx context.Context, aligned *picture.Picture) (Template, error) {
	if err := checkAligned(aligned); err != nil {
		return Template{}, err
	}
	return a.embed(ctx, func(*picture.Target) (*picture.Picture, picture.Transform) { return aligned, picture.Identity() })
}

// faceSource returns the picture from which an input is sampled, and the map from the aligned face to it.
type faceSource func(*picture.Target) (*picture.Picture, picture.Transform)

// embed weights and concatenates the recognisers' unit vectors, so that the dot product of two templates is the weighted
// mean of their cosines. The pack's normalisation, if it has one, comes last.
func (a *Analyser) embed(ctx context.Context, source faceSource) (Template, error) {
	var total float64
	for _, r := range a.recognisers {
		total += r.Model.EffectiveWeight()
	}
	t := Template{Model: a.calibration.Match.EmbeddingID}
	for _, r := range a.recognisers {
		v, strength, err := runRecogniser(ctx, r, source)
		if err != nil {
			return Template{}, err
		}
		scale := float32(1 / math.Sqrt(total/r.Model.EffectiveWeight()))
		for _, x := range v {
			t.Vector = append(t.Vector, x*scale)
		}
		t.Strength = append(t.Strength, strength)
	}
	if n := a.calibration.Match.Normalisation; n != nil {
		n.Apply(t.Vector)
	}
	return t, nil
}

func checkAligned(p *picture.Picture) error {
	if p.Width != alignedSize || p.Height != alignedSize {
		return fmt.Errorf("%w: %d×%d", ErrNotAligned, p.Width, p.Height)
	}
	return nil
}

// runRecogniser returns one recogniser's unit vector, and the norm of its raw output for the unmirrored face.
func runRecogniser(ctx context.Context, n *onnx.Network, source faceSource) ([]float32, float32, error) {
	dim := n.Model.Dimensions
	sum := make([]float32, dim)
	var strength float32
	p, m := source(&n.Target)
	m = inputToAligned(&n.Target).Then(m)
	views := []picture.Transform{m, picture.Affine(-1, 0, float64(n.Target.Width-1), 0, 1, 0).Then(m)}
	if n.Model.Unmirrored {
		views = views[:1]
	}
	for batch := range slices.Chunk(views, cmp.Or(n.Model.Input.Batch, len(views))) {
		fill := func(i int, dst []float32) { p.Warp(dst, &n.Target, batch[i], picture.Replicate) }
		err := n.Feed(ctx, n.Target, len(batch), fill, func(out []onnx.Output) error {
			v := out[0].Data
			if len(v) != len(batch)*dim {
				return fmt.Errorf("%s: %w: output has %d values per face, but the manifest declares %d", n.Model.Name, ErrUnsuitable, len(v)/len(batch), dim)
			}
			if strength == 0 {
				strength = l2Norm(v[:dim])
			}
			for i, x := range v {
				sum[i%dim] += x
			}
			return nil
		})
		if err != nil {
			return nil, 0, err
		}
	}
	l := l2Norm(sum)
	if !(l > 0) || math.IsInf(float64(l), 0) {
		return nil, 0, fmt.Errorf("%s: %w: output is zero or not finite", n.Model.Name, ErrUnsuitable)
	}
	for i := range sum {
		sum[i] /= l
	}
	return sum, strength, nil
}

func l2Norm(v []float32) float32 {
	var s float64
	for _, x := range v {
		s += float64(x) * float64(x)
	}
	return float32(math.Sqrt(s))
}

// Comparison is the outcome of a 1:1 comparison.
type Comparison struct {
	Similarity float64 `json:"similarity"` // cosine, -1..1
	// FMR is the published false match rate at this similarity: how often two different people reach it.
	// The built-in packs count only people of the same group and sex.
	FMR       float64 `json:"fmr"`
	Match     bool    `json:"match"`
	Review    bool    `json:"review"` // between the review and match thresholds
	Threshold float64 `json:"threshold"`
	// ThresholdFMR is the published FMR at the threshold.
	ThresholdFMR float64 `json:"threshold_fmr"`
	Model        string  `json:"model"`
}

// Compare compares two templates of this analyser's models.
func (a *Analyser) Compare(x, y Template) (Comparison, error) {
	m := &a.calibration.Match
	if x.Model != m.EmbeddingID || y.Model != m.EmbeddingID || len(x.Vector) != len(y.Vector) {
		return Comparison{}, fmt.Errorf("%w: got %q and %q, but this pack uses %q", ErrModelMismatch, x.Model, y.Model, m.EmbeddingID)
	}
	var dot float64
	for i := range x.Vector {
		dot += float64(x.Vector[i]) * float64(y.Vector[i])
	}
	return Comparison{
		Similarity: dot, FMR: m.FalseMatchRate(dot), Match: dot >= m.Match, Review: dot >= m.Review && dot < m.Match,
		Threshold: m.Match, ThresholdFMR: m.FalseMatchRate(m.Match), Model: m.EmbeddingID,
	}, nil
}

// Package faces calibrates the built-in model packs on one half of the people in the evaluation data, and measures
// their error rates on the other half.
package faces

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/similarity"
	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// The data sets, as subfolders of the evaluation data.
const (
	LFWDir      = "faces/lfw/aligned112" // PERSON/PICTURE.jpg, already aligned
	FairFaceDir = "faces/fairface"       // GROUP_SEX/PERSON.jpg
	LondonDir   = "faces/london"         // GROUP/PERSON_EXPRESSION.jpg
)

// Corpus computes the templates of the data sets, and keeps them on disk.
type Corpus struct {
	Engine   *engine.Engine
	Data     string // the folder of the evaluation data
	Fresh    bool   // compute each set once, even if it is on disk
	Progress io.Writer

	computed map[string]bool // the cache files that this run has written
}

// Templates returns a pack's templates of a data set. It leaves out the pictures that the product would not compare.
func (c *Corpus) Templates(ctx context.Context, p *pack.Pack, dir string) (*similarity.Templates, error) {
	raw := withoutNormalisation(p) // so that the cache outlives a new calibration
	names, err := fs.Glob(os.DirFS(c.Data), dir+"/*/*.jpg")
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("%s in %s holds no pictures; name the evaluation data with --data", dir, c.Data)
	}
	file := similarity.CacheFile(raw, names, dir == LFWDir)
	var t *similarity.Templates
	if !c.Fresh || c.computed[file] {
		t, err = similarity.ReadTemplates(file)
	}
	if t == nil && err == nil {
		if t, err = c.compute(ctx, raw, dir, names); err == nil {
			err = t.Write(file)
		}
		if c.computed == nil {
			c.computed = map[string]bool{}
		}
		c.computed[file] = true
	}
	if err != nil {
		return nil, err
	}
	if n := p.Calibration.Match.Normalisation; n != nil {
		for i := range t.Names {
			n.Apply(t.Of(i))
		}
	}
	return t, nil
}

func withoutNormalisation(p *pack.Pack) *pack.Pack {
	raw := *p
	raw.Calibration.Match.Normalisation = nil
	return &raw
}

func (c *Corpus) compute(ctx context.Context, p *pack.Pack, dir string, names []string) (*similarity.Templates, error) {
	e, err := c.Engine.WithPack(p)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	vectors := make([][]float32, len(names))
	err = figure.Each(ctx, c.Progress, p.Name()+", templates of "+dir, len(names), e.Workers(), func(ctx context.Context, i int) error {
		b, err := fs.ReadFile(os.DirFS(c.Data), names[i])
		if err != nil {
			return err
		}
		aligned, err := engine.Decode(ctx, b)
		if err == nil && dir != LFWDir {
			aligned, err = alignUsableFace(ctx, e.Faces, aligned)
		}
		if aligned == nil || err != nil {
			return err
		}
		t, err := e.Faces.EmbedAligned(ctx, aligned)
		vectors[i] = t.Vector
		return err
	})
	t := &similarity.Templates{Dim: p.Dimension()}
	for i, v := range vectors {
		if v != nil {
			t.Names, t.Vectors = append(t.Names, strings.TrimPrefix(names[i], dir+"/")), append(t.Vectors, v...)
		}
	}
	return t, err
}

// alignUsableFace returns the largest face, or nil if there is none or the product would ask for another picture.
func alignUsableFace(ctx context.Context, a *face.Analyser, p *picture.Picture) (*picture.Picture, error) {
	found, err := a.Detect(ctx, p)
	if len(found) == 0 || err != nil {
		return nil, err
	}
	aligned, err := found[0].Align(p)
	if errors.Is(err, face.ErrDegenerate) || err == nil && found[0].Defect(aligned) != "" {
		return nil, nil
	}
	return aligned, err
}

// halves holds the samples of a data set. Everything that is chosen or fitted uses only the first half.
type halves struct{ fit, heldOut []calibrate.Sample }

func split(samples []calibrate.Sample) (h halves) {
	h.fit, h.heldOut = calibrate.Split(samples, 0.5, "faces")
	return h
}

// samples holds a pack's labelled templates. Only thresholds are fitted on the London set.
type samples struct {
	lfw, fairFace, london halves
}

func (c *Corpus) samples(ctx context.Context, p *pack.Pack) (*samples, error) {
	sets := map[string][]calibrate.Sample{}
	for _, dir := range []string{LFWDir, FairFaceDir, LondonDir} {
		t, err := c.Templates(ctx, p, dir)
		if err != nil {
			return nil, err
		}
		sets[dir] = label(t, dir)
	}
	return &samples{lfw: split(sets[LFWDir]), fairFace: split(sets[FairFaceDir]), london: split(sets[LondonDir])}, nil
}

// label reads each picture's labels from its path.
func label(t *similarity.Templates, dir string) []calibrate.Sample {
	corrections := lfwCorrections()
	samples := make([]calibrate.Sample, len(t.Names))
	for i, name := range t.Names {
		s, folder, file := &samples[i], path.Dir(name), strings.TrimSuffix(path.Base(name), ".jpg")
		s.Vector = t.Of(i)
		switch dir {
		case LFWDir:
			s.Person = corrections.person(folder, file)
		case FairFaceDir:
			s.Person = file
			s.Group, s.Sex, _ = strings.Cut(folder, "_")
		case LondonDir:
			s.Person, _, _ = strings.Cut(file, "_")
			s.Group, s.Sex = folder, londonSex(s.Person)
		}
	}
	return samples
}

// HeldOut returns the LFW templates of the people on whom nothing was fitted, each in the folder of the person whom
// it really shows.
func HeldOut(lfw *similarity.Templates) *similarity.Templates {
	t := &similarity.Templates{Dim: lfw.Dim}
	for i, s := range split(label(lfw, LFWDir)).heldOut {
		t.Names, t.Vectors = append(t.Names, fmt.Sprintf("%s/%d", s.Person, i)), append(t.Vectors, s.Vector...)
	}
	return t
}

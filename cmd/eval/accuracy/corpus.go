package accuracy

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// The data sets, as subfolders of the evaluation data.
const (
	lfwDir      = "faces/lfw/aligned112" // PERSON/PICTURE.jpg, already aligned
	fairFaceDir = "faces/fairface"       // GROUP_SEX/PERSON.jpg
	londonDir   = "faces/london"         // GROUP/PERSON_EXPRESSION.jpg
)

// corpus computes the templates of the data sets, and keeps them on disk.
type corpus struct {
	Engine   *engine.Engine
	Data     string // the folder of the evaluation data
	Fresh    bool   // compute each set once, even if it is on disk
	Progress io.Writer

	computed map[string]bool // the cache files that this run has written
}

// Templates returns a pack's templates of a data set. It leaves out the pictures that the product would not compare.
func (c *corpus) Templates(ctx context.Context, p *pack.Pack, dir string) (*templateSet, error) {
	names, err := c.pictures(dir)
	if err != nil {
		return nil, err
	}
	return c.templatesOf(ctx, p, dir, names, asTaken)
}

// pictures returns the paths of a data set's pictures.
func (c *corpus) pictures(dir string) ([]string, error) {
	names, err := fs.Glob(os.DirFS(c.Data), dir+"/*/*.jpg")
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("%s in %s holds no pictures; name the evaluation data with --data", dir, c.Data)
	}
	return names, nil
}

// templatesOf is Templates for some pictures of a data set, in a condition.
func (c *corpus) templatesOf(ctx context.Context, p *pack.Pack, dir string, names []string, in condition) (t *templateSet, err error) {
	raw := withoutNormalisation(p) // so that the cache outlives a new calibration
	file := cacheFile(raw, names, dir == lfwDir) + string(in)
	if !c.Fresh || c.computed[file] {
		t, err = readTemplates(file)
	}
	if t == nil && err == nil {
		if t, err = c.compute(ctx, raw, dir, names, in); err == nil {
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

func (c *corpus) compute(ctx context.Context, p *pack.Pack, dir string, names []string, in condition) (*templateSet, error) {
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
		if err == nil && dir != lfwDir {
			aligned, err = alignUsableFace(ctx, e.Faces, aligned)
		}
		if aligned == nil || err != nil {
			return err
		}
		if aligned, err = in.apply(ctx, aligned, names[i]); err != nil {
			return err
		}
		t, err := e.Faces.EmbedAligned(ctx, aligned)
		vectors[i] = t.Vector
		return err
	})
	t := &templateSet{Dim: p.Dimension()}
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

func halve(samples []calibrate.Sample) (h halves) {
	h.fit, h.heldOut = calibrate.Split(samples, 0.5, "faces")
	return h
}

// samples holds a pack's labelled templates. Only thresholds are fitted on the London set.
type samples struct {
	lfw, fairFace, london halves
}

func (c *corpus) samples(ctx context.Context, p *pack.Pack) (*samples, error) {
	sets := map[string][]calibrate.Sample{}
	for _, dir := range []string{lfwDir, fairFaceDir, londonDir} {
		t, err := c.Templates(ctx, p, dir)
		if err != nil {
			return nil, err
		}
		sets[dir] = label(t, dir)
	}
	return &samples{lfw: halve(sets[lfwDir]), fairFace: halve(sets[fairFaceDir]), london: halve(sets[londonDir])}, nil
}

// label reads each picture's labels from its path.
func label(t *templateSet, dir string) []calibrate.Sample {
	corrections := lfwCorrections()
	samples := make([]calibrate.Sample, len(t.Names))
	for i, name := range t.Names {
		s, folder, file := &samples[i], path.Dir(name), strings.TrimSuffix(path.Base(name), ".jpg")
		s.Vector = t.Of(i)
		switch dir {
		case lfwDir:
			s.Person = corrections.person(folder, file)
		case fairFaceDir:
			s.Person = file
			s.Group, s.Sex, _ = strings.Cut(folder, "_")
		case londonDir:
			s.Person, _, _ = strings.Cut(file, "_")
			s.Group, s.Sex = folder, londonSex(s.Person)
		}
	}
	return samples
}

// heldOutTemplates returns the LFW templates of the people on whom nothing was fitted, each in the folder of the person whom
// it really shows.
func heldOutTemplates(lfw *templateSet) *templateSet {
	t := &templateSet{Dim: lfw.Dim}
	for i, s := range halve(label(lfw, lfwDir)).heldOut {
		t.Names, t.Vectors = append(t.Names, fmt.Sprintf("%s/%d", s.Person, i)), append(t.Vectors, s.Vector...)
	}
	return t
}

//go:embed lfw-labels.txt
var lfwLabels string

// corrections maps a picture or a folder of LFW to the person whom it really shows.
type corrections map[string]string

func lfwCorrections() corrections {
	c := corrections{}
	for line := range strings.Lines(lfwLabels) {
		if f := strings.Fields(line); len(f) >= 2 && !strings.HasPrefix(line, "#") {
			c[f[0]] = f[1]
		}
	}
	return c
}

func (c corrections) person(folder, picture string) string {
	return cmp.Or(c[picture], c[folder], folder)
}

// londonSex returns the sex of a person of the London set (model-labelled).
func londonSex(person string) string {
	const women = "001 002 003 006 007 009 010 011 013 014 016 019 020 025 027 030 032 034 038 039 062 064 066 081 083 086 087 090 091 094 " +
		"097 099 100 102 107 112 113 118 120 122 124 126 127 129 134 135 136 139 144"
	if strings.Contains(women, person) {
		return "female"
	}
	return "male"
}

// fairFaceLabels names the pictures of FairFace that are no usable selfies, and why.
//
//go:embed fairface-labels.txt
var fairFaceLabels string

// fairFaceLabel returns why a picture is no usable selfie, or "".
func fairFaceLabel(picture string) string {
	_, rest, _ := strings.Cut(fairFaceLabels, "\n"+picture+" ")
	label, _, _ := strings.Cut(rest, "\n")
	return label
}

// templateSet holds the vectors of named pictures in one slice.
type templateSet struct {
	Names   []string
	Dim     int
	Vectors []float32
}

// Of returns the vector of picture i.
func (t *templateSet) Of(i int) []float32 { return t.Vectors[i*t.Dim : (i+1)*t.Dim] }

// cacheFile returns the cache path for templates, derived from the pack and the picture names. If the pictures are aligned
// already, packs with the same recognisers share the file.
func cacheFile(p *pack.Pack, names []string, aligned bool) string {
	h := sha256.New()
	fmt.Fprintln(h, p.RecogniserDigest())
	for _, m := range slices.Concat(p.Find(pack.FaceDetect), p.Find(pack.FaceLandmarks), p.Find(pack.FaceMesh)) {
		if !aligned {
			fmt.Fprintln(h, m.SHA256)
		}
	}
	for _, n := range names {
		fmt.Fprintln(h, n)
	}
	return filepath.Join(figure.BuildDir, "eval", fmt.Sprintf("templates-%x.gob", h.Sum(nil)[:8]))
}

// readTemplates reads cached templates. It returns nil if there are none.
func readTemplates(file string) (*templateSet, error) {
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var t templateSet
	if err := gob.NewDecoder(f).Decode(&t); err != nil {
		return nil, fmt.Errorf("%s: %w; remove it", file, err)
	}
	if t.Dim < 1 || len(t.Vectors) != t.Dim*len(t.Names) {
		return nil, fmt.Errorf("%s is not whole; remove it", file)
	}
	return &t, nil
}

// Write saves the templates atomically.
func (t *templateSet) Write(file string) (err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(file), ".templates-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			os.Remove(f.Name())
		}
	}()
	if err := errors.Join(gob.NewEncoder(f).Encode(t), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), file)
}

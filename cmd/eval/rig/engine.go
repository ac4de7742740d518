package rig

import (
	"context"
	"errors"
	"fmt"
	"image"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Packs returns the built-in model packs, newest first.
func Packs() ([]*pack.Pack, error) {
	file, err := assets.DefaultPack.Bytes()
	if err != nil {
		return nil, err
	}
	return pack.OpenBuiltin(file)
}

// OpenEngine opens the engine with the embedded files and loads all models. If workers is 0, there is one per core.
func OpenEngine(workers int) (*engine.Engine, error) {
	c := onnx.Config{Workers: workers}
	for _, l := range []struct {
		asset assets.Asset
		name  string
	}{{assets.LibGCC, "libgcc_s.so.1"}, {assets.LibStdCxx, "libstdc++.so.6"}, {assets.ONNXRuntime, "libonnxruntime.so.1"}} {
		b, err := l.asset.Open()
		if err != nil {
			return nil, err
		}
		lib := onnx.Library{SOName: l.name, Bytes: b}
		if l.asset == assets.ONNXRuntime {
			c.Runtime = lib
		} else {
			c.Support = append(c.Support, lib)
		}
	}
	return OpenEngineWith(c)
}

// OpenEngineWith is like OpenEngine, with the caller's libraries and devices.
func OpenEngineWith(c onnx.Config) (*engine.Engine, error) {
	packs, err := Packs()
	if err != nil {
		return nil, err
	}
	e, err := engine.Open(engine.Config{Runtime: c, Pack: packs[0], Decoders: assets.Library})
	if err != nil {
		return nil, err
	}
	if err := e.Warm(); err != nil {
		return nil, err
	}
	return e, nil
}

// Dimension is the length of the default pack's templates.
const Dimension = 320

// longSide and shortSide are the pixels of a phone's 12 megapixels.
const longSide, shortSide = 4000, 3000

// Inputs are the pictures that speed is measured on, as files.
type Inputs struct {
	Evidence measurement.Evidence
	Lines    []string // the document's MRZ lines
}

// MakeInputs draws a passport with one picture of a person, photographs it, and takes another picture of that person as
// the selfie.
func MakeInputs(ctx context.Context, e *engine.Engine) (*Inputs, error) {
	selfie, err := Sample(ctx, "obama2.jpg")
	if err != nil {
		return nil, err
	}
	d, err := DrawDocument(ctx, e, mrz.TD3)
	if err != nil {
		return nil, err
	}
	page, err := specimen.Photograph(d.Image, 7)
	if err != nil {
		return nil, err
	}
	in := &Inputs{Lines: d.Lines}
	if in.Evidence.Document, err = specimen.PhoneJPEG(page, longSide, shortSide); err != nil {
		return nil, err
	}
	if in.Evidence.Selfie, err = specimen.PhoneJPEG(selfie, shortSide, longSide); err != nil {
		return nil, err
	}
	return in, in.Check(ctx, e)
}

// DrawDocument draws a document of the sample person. It has no specimen mark, because finding one ends the search for an
// overprint early.
func DrawDocument(ctx context.Context, e *engine.Engine, format mrz.Format) (*specimen.Specimen, error) {
	holder, err := Sample(ctx, "obama.jpg")
	if err != nil {
		return nil, err
	}
	head, err := Portrait(ctx, e, holder)
	if err != nil {
		return nil, err
	}
	font, err := assets.OCRB.Open()
	if err != nil {
		return nil, err
	}
	d, err := specimen.Draw(specimen.Options{Format: format, Seed: 7, Portrait: head, Today: time.Now(), Font: font})
	if err == nil {
		eraseMark(d)
	}
	return d, err
}

// eraseMark gives the red letters of the mark the colour of the paper before them.
func eraseMark(d *specimen.Specimen) {
	for i := 3; i < len(d.Image.Pix); i += 3 {
		at, px := image.Pt(i/3%d.Image.Width, i/3/d.Image.Width), d.Image.Pix[i:][:3]
		if int(px[0]) > int(max(px[1], px[2]))+20 && !at.In(d.PortraitBox) {
			copy(px, d.Image.Pix[i-3:])
		}
	}
}

// Check verifies that the engine really does the work that is timed.
func (in *Inputs) Check(ctx context.Context, e *engine.Engine) error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	r, err := measurement.New(e, rules, time.Now).WithSpecimenWaiver().Verify(ctx, in.Evidence)
	switch {
	case err != nil:
		return err
	case r.Document.MRZ == nil || !slices.Equal(r.Document.MRZ.Lines, in.Lines):
		return errors.New("the specimen was not read right: its time would mean nothing")
	case r.Document.Print == nil || !r.Document.Print.Sufficient || r.Document.Print.Overprint != "":
		return errors.New("the print does not confirm the MRZ, or has a specimen mark: its time would mean nothing")
	case r.Face.Comparison == nil || !r.Face.Comparison.Match:
		return errors.New("the selfie did not match the specimen: its time would mean nothing")
	}
	return nil
}

// Sample opens one of the sample pictures.
func Sample(ctx context.Context, name string) (*picture.Picture, error) {
	b, err := os.ReadFile(SamplePath(name))
	if err != nil {
		return nil, fmt.Errorf("%w; run make assets, at the root of the repository", err)
	}
	return engine.Decode(ctx, b)
}

// Portrait crops the head and shoulders, as in a passport.
func Portrait(ctx context.Context, e *engine.Engine, p *picture.Picture) (*picture.Picture, error) {
	found, err := e.Faces.Detect(ctx, p)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, errors.New("no face in the sample picture")
	}
	const width, height, faceShare = 700, 900, 0.55
	b, k := found[0].Box, p.Reduction()
	h := b.H / k / faceShare
	w := h * width / height
	return p.Extract(width, height, picture.Crop((b.X+b.W/2)/k-w/2, (b.Y+b.H/2)/k-0.48*h, w, h, width, height), picture.Replicate), nil
}

// SamplePath returns the path of a sample picture that make assets fetches.
func SamplePath(name string) string { return filepath.Join(figure.BuildDir, "assets", "samples", name) }

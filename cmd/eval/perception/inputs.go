package perception

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

const (
	LongSide, ShortSide = 4000, 3000 // pixels: a phone's 12 megapixels
)

// Inputs are the pictures that speed is measured on, as files.
type Inputs struct {
	Evidence measurement.Evidence
	lines    []string // the document's MRZ lines
}

// MakeInputs draws a passport with one picture of a person, photographs it, and
// takes another picture of that person as the selfie.
func MakeInputs(ctx context.Context, e *engine.Engine) (*Inputs, error) {
	holder, err := Sample(ctx, "obama.jpg")
	if err != nil {
		return nil, err
	}
	selfie, err := Sample(ctx, "obama2.jpg")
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
	d, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: head, Today: time.Now(), Font: font})
	if err != nil {
		return nil, err
	}
	page, err := specimen.Photograph(d.Image, 7)
	if err != nil {
		return nil, err
	}
	in := &Inputs{lines: d.Lines}
	if in.Evidence.Document, err = specimen.PhoneJPEG(page, LongSide, ShortSide); err != nil {
		return nil, err
	}
	if in.Evidence.Selfie, err = specimen.PhoneJPEG(selfie, ShortSide, LongSide); err != nil {
		return nil, err
	}
	return in, in.Check(ctx, e)
}

// Faceless returns a phone picture of a person that does not show the face.
func Faceless(ctx context.Context) ([]byte, error) {
	p, err := Sample(ctx, "biden.jpg")
	if err != nil {
		return nil, err
	}
	const rest = 5 // the lowest fifth
	w, h := float64(p.Width), float64(p.Height)/rest
	return specimen.PhoneJPEG(p.Extract(p.Width, p.Height/rest, picture.Crop(0, h*(rest-1), w, h, p.Width, p.Height/rest), picture.Replicate),
		ShortSide, LongSide)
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
	case r.Document.MRZ == nil || !slices.Equal(r.Document.MRZ.Lines, in.lines):
		return errors.New("the specimen was not read right: its time would mean nothing")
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

package subsystem

import (
	"bytes"
	"context"
	"math/rand/v2"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// documentKind is a kind of document. The cases take turns among them.
type documentKind int

const (
	passport documentKind = iota
	oneSidedID
	twoSidedID
	idWithoutMRZ
	documentKinds
)

// A verification is the pictures of one case, and the MRZ that they show, if any.
type verification struct {
	evidence measurement.Evidence
	lines    []string
}

// studio draws the cases. Each has its own holder, and so its own widths of lines, and its own picture sizes.
type studio struct {
	portrait *picture.Picture
	selfies  []*picture.Picture
	font     []byte
}

func newStudio(ctx context.Context, e *engine.Engine) (*studio, error) {
	s := &studio{}
	for _, name := range []string{"obama.jpg", "obama2.jpg", "obama3.jpg", "biden.jpg"} {
		p, err := rig.Sample(ctx, name)
		if err != nil {
			return nil, err
		}
		s.selfies = append(s.selfies, p)
	}
	var err error
	if s.portrait, err = rig.Portrait(ctx, e, s.selfies[0]); err != nil {
		return nil, err
	}
	s.font, err = assets.OCRB.Open()
	return s, err
}

// draw returns the case with this number.
func (s *studio) draw(number int) (v verification, err error) {
	random := rand.New(rand.NewPCG(uint64(number), 0))
	sides, err := s.drawSides(number, random)
	if err != nil {
		return v, err
	}
	v.lines = sides[len(sides)-1].Lines
	files := []*[]byte{&v.evidence.Document, &v.evidence.DocumentBack}
	for i, side := range sides {
		p := side.Image
		if random.IntN(3) == 0 {
			if p, err = specimen.Photograph(p, uint64(number)); err != nil {
				return v, err
			}
		}
		if *files[i], err = frame(p, random); err != nil {
			return v, err
		}
	}
	if v.evidence.Selfie, err = frame(pick(random, s.selfies), random); err != nil {
		return v, err
	}
	if number%5 == 4 {
		v.evidence.Frames = [][]byte{v.evidence.Selfie, v.evidence.Selfie}
	}
	return v, nil
}

// drawSides returns a document's front, and its back if it has one.
func (s *studio) drawSides(number int, random *rand.Rand) ([]*specimen.Specimen, error) {
	o := specimen.Options{Format: mrz.TD3, Seed: uint64(number), Portrait: s.portrait, Today: time.Now(), Font: s.font}
	var sides []*specimen.Specimen
	k := documentKind(number) % documentKinds
	if k == twoSidedID || k == idWithoutMRZ {
		front, err := specimen.DrawCard(pick(random, specimen.Cards()), o)
		if sides = append(sides, front); err != nil || k == idWithoutMRZ {
			return sides, err
		}
	}
	switch k {
	case oneSidedID:
		o.Format = pick(random, []mrz.Format{mrz.TD1, mrz.TD2})
	case twoSidedID:
		o.Format, o.Portrait = mrz.TD1, picture.New(s.portrait.Width, s.portrait.Height) // a back has no face
	}
	side, err := specimen.Draw(o)
	return append(sides, side), err
}

// frame returns a picture as a JPEG file of a camera's or a scanner's proportions, and of any size from 1 to 12
// megapixels. Small sizes are the more frequent, because they take less time to make.
func frame(p *picture.Picture, random *rand.Rand) ([]byte, error) {
	long := 1200 + random.IntN(pick(random, []int{400, 800, 1200, 2800}))
	short := int(float64(long) * pick(random, []float64{3.0 / 4, 3.0 / 4, 9.0 / 16, 2.0 / 3, 0.6 + 0.4*random.Float64()}))
	width, height := long, short
	if p.Height > p.Width || random.IntN(4) == 0 { // a phone may be held upright over a document, too
		width, height = short, long
	}
	w, h := float64(p.Width), float64(p.Height)
	k := max(w/float64(width), h/float64(height))
	fw, fh := k*float64(width), k*float64(height)
	framed := p.Extract(width, height, picture.Crop((w-fw)/2, (h-fh)/2, fw, fh, width, height), picture.Replicate)
	var file bytes.Buffer
	err := specimen.WriteJPEG(&file, framed, specimen.PhoneQuality)
	return file.Bytes(), err
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

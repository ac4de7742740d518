package measurement_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// rotated rotates a picture by any angle, on a square that holds all of it.
func rotated(p *picture.Picture, degrees float64) *picture.Picture {
	side := math.Hypot(float64(p.Width), float64(p.Height))
	sin, cos := math.Sincos(degrees * math.Pi / 180)
	x, y := float64(p.Width)/2-side/2*(cos-sin), float64(p.Height)/2-side/2*(sin+cos)
	return p.Extract(int(side), int(side), picture.Affine(cos, -sin, x, sin, cos, y), picture.Replicate)
}

// An identity card has its portrait on the side without the MRZ. Another face in that picture must not replace it, although the
// face detector then often misses the card's own portrait.
func TestFaceBesideACard(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	stolen, face := draw(t, mrz.TD1, 12, headOf(t, e, "biden")), headOf(t, e, "obama")
	frontFile, back := sides(t, stolen)
	front, small := decoded(t, frontFile), scaled(face, 260)
	for name, in := range map[string]measurement.Evidence{
		"card upside down":  {Document: jpeg(t, above(front.Rotate(2), small)), DocumentBack: back},
		"card on its side":  {Document: jpeg(t, beside(front.Rotate(1), small)), DocumentBack: back},
		"card diagonal":     {Document: jpeg(t, beside(rotated(front, 135), small)), DocumentBack: back},
		"both diagonal":     {Document: jpeg(t, beside(rotated(front, 45), rotated(scaled(face, 520), 25))), DocumentBack: back},
		"held to the face":  {Document: jpeg(t, beside(front, scaled(face, 2400))), DocumentBack: back},
		"own passport":      {Document: jpeg(t, above(stolen.Picture, rotated(passport(t).Picture, 135)))},
		"both in a picture": {Document: jpeg(t, above(stolen.Rotate(2), small))},
	} {
		t.Run(name, func(t *testing.T) {
			in.Selfie = photo(t, "obama2")
			if r := verified(t, v, in); r.Decision == ruleset.Accepted {
				t.Errorf("accepted as %s", r.Document.Fields["surname"].Value)
			}
		})
	}
}

// The holder's own portrait is found upright, and belongs to the document, however that lies.
func TestDocumentInAnyPosition(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	frontFile, backFile := sides(t, draw(t, mrz.TD1, 8, nil))
	front, back, page := decoded(t, frontFile), decoded(t, backFile), passport(t).Picture
	for name, in := range map[string]measurement.Evidence{
		"upside down":                    {Document: jpeg(t, front.Rotate(2)), DocumentBack: backFile},
		"skewed":                         {Document: jpeg(t, rotated(front, 102)), DocumentBack: backFile},
		"mirrored":                       {Document: jpeg(t, rotated(front, 80).Mirror()), DocumentBack: jpeg(t, back.Mirror())},
		"one scan":                       {Document: jpeg(t, beside(front.Rotate(2), back))},
		"passport, mirrored on its side": {Document: jpeg(t, page.Rotate(1).Mirror())},
		"passport twice":                 {Document: jpeg(t, above(page, page.Rotate(2)))},
	} {
		t.Run(name, func(t *testing.T) {
			in.Selfie = photo(t, "obama2")
			assert.Equal(t, ruleset.Accepted, verified(t, v, in).Decision, "Decision")
		})
	}
}

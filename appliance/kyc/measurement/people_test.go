package measurement_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// sides splits a card specimen, which has both sides in one picture with the MRZ below.
func sides(t testing.TB, card drawn) (front, back []byte) {
	const edge = 0.575 // 31 of 54 mm
	return jpeg(t, cut(card.Picture, 0, 0, 1, edge)), jpeg(t, cut(card.Picture, 0, edge, 1, 1))
}

// above puts one picture above another, with a gap.
func above(a, b *picture.Picture) *picture.Picture {
	const gap = 40
	p := picture.New(max(a.Width, b.Width), a.Height+gap+b.Height)
	for i := range p.Pix {
		p.Pix[i] = 250
	}
	at := 0
	for _, part := range []*picture.Picture{a, b} {
		for y := range part.Height {
			copy(p.Pix[3*(y+at)*p.Width:], part.Pix[3*y*part.Width:][:3*part.Width])
		}
		at += part.Height + gap
	}
	return p
}

// Two people's documents are never treated as one, whatever their layout and whoever is in the selfie.
func TestTwoDocuments(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	one, other := draw(t, mrz.TD3, 10, headOf(t, e, "obama")).Picture, draw(t, mrz.TD3, 9, headOf(t, e, "biden")).Picture
	for name, scan := range map[string]*picture.Picture{
		"beside": beside(one, other), "beside, exchanged": beside(other, one), "above": above(one, other), "above, exchanged": above(other, one),
		"one smaller": beside(one, scaled(other, other.Width*2/3)),
	} {
		for _, who := range []string{"obama2", "biden"} {
			t.Run(name+", "+who, func(t *testing.T) {
				r := verified(t, v, measurement.Evidence{Document: jpeg(t, scan), Selfie: photo(t, who)})
				assert.NotEqual(t, ruleset.Accepted, r.Decision, "Decision")
				assert.Equal(t, engine.Failed, signal(t, r, ruleset.Single).Status, "%s: signal.Status: %+v", r.Decision, r.Reasons)
				assert.Contains(t, reasons(r), ruleset.Single, "%s", r.Decision)
			})
		}
	}
	r := verified(t, v, measurement.Evidence{Document: jpeg(t, one), DocumentBack: jpeg(t, other), Selfie: photo(t, "obama2")})
	if r.Decision == ruleset.Accepted || signal(t, r, ruleset.Single).Status != engine.Failed {
		t.Errorf("the second picture is of another person's: %s, %+v", r.Decision, r.Reasons)
	}
}

// Portraits beyond the limit are not compared, so they must not pass for one person's.
func TestPageOfPortraits(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	head := scaled(headOf(t, e, "obama"), 300)
	row := beside(beside(head, head), beside(head, head))
	page := jpeg(t, above(row, above(row, row)))
	r := verified(t, measurement.New(e, rules(t), clock(today)), measurement.Evidence{Document: page, Selfie: photo(t, "obama2")})
	assert.Equal(t, engine.Failed, signal(t, r, ruleset.Single).Status, "twelve portraits of one person")
}

// The two sides of a card are taken the right way round, and only together.
func TestSidesOfACard(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	card := draw(t, mrz.TD1, 8, nil)
	front, back := sides(t, card)
	_, another := sides(t, draw(t, mrz.TD1, 11, nil))
	selfie := photo(t, "obama2")
	for _, c := range []struct {
		name        string
		front, back []byte
		want        ruleset.Outcome
	}{
		{"as they are", front, back, ruleset.Accepted},
		{"exchanged", back, front, ruleset.Accepted},
		{"another card's back", front, another, ruleset.Review},
		{"another card's back, exchanged", another, front, ruleset.Review},
	} {
		r := verified(t, v, measurement.Evidence{Document: c.front, DocumentBack: c.back, Selfie: selfie})
		if r.Decision != c.want || r.Document.MRZ == nil || r.Face.Portrait == nil ||
			c.want == ruleset.Review && !slices.Equal(reasons(r), []string{ruleset.Single}) {
			t.Errorf("%s: %s, %+v, fields %+v", c.name, r.Decision, r.Reasons, r.Document.Fields)
		}
	}
}

// Motion blur leads to a retake, never to an attack or a mismatch.
func TestShaken(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	for _, who := range []string{"obama2", "obama3"} {
		p := scaled(decoded(t, photo(t, who)), 700)
		for _, far := range []int{8, 16, 32, 48} { // of 57 and 89 pixels between the eyes
			r := verified(t, v, measurement.Evidence{Document: passport(t).jpeg, Selfie: jpeg(t, shaken(p, far))})
			if r.Decision == ruleset.Accepted && far < 32 {
				continue
			}
			if len(r.Reasons) != 1 || r.Reasons[0].Code != "selfie.blurred" || r.Reasons[0].Class != ruleset.Retake {
				t.Errorf("%s by %d pixels: %s, %+v", who, far, r.Decision, r.Reasons)
			}
		}
	}
	in := measurement.Evidence{Document: jpeg(t, shaken(passport(t).Picture, 24)), Selfie: photo(t, "biden")}
	if r := verified(t, v, in); r.Decision != ruleset.Review || r.Reasons[0].Code != "document.blurred" || r.Reasons[0].Class != ruleset.Retake {
		t.Errorf("the document: %s, %+v", r.Decision, r.Reasons)
	}
}

// shaken moves the camera sideways while the shutter is open.
func shaken(p *picture.Picture, far int) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for y := range p.Height {
		row := p.Pix[3*y*p.Width:][:3*p.Width]
		for x := range p.Width {
			for c := range 3 {
				sum := 0
				for d := range far {
					sum += int(row[3*min(p.Width-1, x+d)+c])
				}
				out.Pix[3*(y*p.Width+x)+c] = byte(sum / far)
			}
		}
	}
	return out
}

// altered returns variants of a picture with typical editing and camera effects.
func altered(p *picture.Picture) map[string]*picture.Picture {
	light := func(gain, offset float64) *picture.Picture {
		out := picture.New(p.Width, p.Height)
		for i, v := range p.Pix {
			out.Pix[i] = byte(min(255, max(0, gain*float64(v)+offset)))
		}
		return out
	}
	return map[string]*picture.Picture{
		"as it is": p, "half as large": scaled(p, p.Width/2), "stretched": p.Resize(p.Width, p.Height*6/5),
		"mirrored": p.Extract(p.Width, p.Height, picture.Affine(-1, 0, float64(p.Width-1), 0, 1, 0), picture.Replicate),
		"turned":   p.Extract(p.Width, p.Height, picture.Rotation(0.2, float64(p.Width)/2, float64(p.Height)/2), picture.Replicate),
		"brighter": light(1.3, 30), "darker": light(0.5, 0), "pale": light(0.5, 110), "soft": scaled(scaled(p, p.Width/4), p.Width),
	}
}

// The document's portrait is never accepted as a selfie, however it was altered.
func TestCopies(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	page := passport(t)
	photographed := photograph(t, page.Picture, 1)
	again := photograph(t, page.Picture, 2)
	portrait := headIn(t, e, again)
	copies := map[string][]byte{"the same file": jpeg(t, photographed), "the photograph that was printed": photo(t, "obama"),
		"another photograph of the page": jpeg(t, again)}
	for i, from := range []struct {
		name string
		p    *picture.Picture
	}{{"portrait", portrait}, {"original", scaled(decoded(t, photo(t, "obama")), 500)}} {
		// The sample applies each alteration to one of the two sources, the full sweep to both.
		all := altered(from.p)
		for j, name := range slices.Sorted(maps.Keys(all)) {
			if (i+j)%2 < testtier.Sweep(1, 2) {
				copies[fmt.Sprintf("%s, %s", from.name, name)] = jpeg(t, all[name])
			}
		}
	}
	for name, selfie := range copies {
		r := verified(t, v, measurement.Evidence{Document: jpeg(t, photographed), Selfie: selfie})
		if s := signal(t, r, ruleset.NotDocument); r.Decision == ruleset.Accepted || s.Status != engine.Failed {
			t.Errorf("%s: %s, %+v, similarity %.3f", name, r.Decision, s, r.Face.Comparison.Similarity)
		}
	}
	t.Logf("%d copies", len(copies))
	for _, who := range []string{"obama2", "obama3"} {
		r := verified(t, v, measurement.Evidence{Document: jpeg(t, photographed), Selfie: photo(t, who)})
		if r.Decision != ruleset.Accepted {
			t.Errorf("another photograph, %s: %s, %+v", who, r.Decision, r.Reasons)
		}
	}
}

// headIn cuts head and shoulders out of a picture.
func headIn(t testing.TB, e *engine.Engine, p *picture.Picture) *picture.Picture {
	t.Helper()
	found, err := e.Faces.Detect(t.Context(), p)
	if err != nil || len(found) == 0 {
		t.Fatalf("%d faces, %v", len(found), err)
	}
	b, w, h := found[0].Box, float64(p.Width)*p.Reduction(), float64(p.Height)*p.Reduction()
	return cut(p, max(0, (b.X-b.W/2)/w), max(0, (b.Y-b.H/3)/h), min(1, (b.X+1.5*b.W)/w), min(1, (b.Y+1.4*b.H)/h))
}

func headOf(t testing.TB, e *engine.Engine, name string) *picture.Picture {
	t.Helper()
	return headIn(t, e, decoded(t, photo(t, name)))
}

func photograph(t testing.TB, p *picture.Picture, seed uint64) *picture.Picture {
	t.Helper()
	out, err := specimen.Photograph(p, seed)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

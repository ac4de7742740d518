package measurement_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func onTable(t *testing.T, items ...specimen.Item) []byte {
	return jpeg(t, specimen.Lay(specimen.Table(1600, 1200, 1), items...))
}

func drawWith(t *testing.T, o specimen.Options) *specimen.Specimen {
	t.Helper()
	o.Today, o.Font = today, enginetest.Asset(t, "OCRB.otf")
	s, err := specimen.Draw(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func codeList(r *measurement.Result) (all []string) {
	for _, reason := range r.Reasons {
		all = append(all, reason.Code)
	}
	return all
}

// The portrait must lie within the card's outline, and a card may then lie at any angle.
func TestCardOnATable(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	face := headOf(t, e, "obama")
	own, ownBack := drawWith(t, specimen.Options{Format: mrz.TD1, Seed: 8, Portrait: face}).Sides()
	stolen, stolenBack := drawWith(t, specimen.Options{Format: mrz.TD1, Seed: 12, Portrait: headOf(t, e, "biden")}).Sides()
	at := func(p *picture.Picture, x, y, size, degrees float64) specimen.Item {
		return specimen.Item{Picture: p, X: x, Y: y, Size: size, Degrees: degrees}
	}
	for name, c := range map[string]struct {
		front []specimen.Item
		back  *picture.Picture
		want  string // the first reason
	}{
		"diagonal":                            {[]specimen.Item{at(own, 800, 600, 950, 40)}, ownBack, ""},
		"small and upside down":               {[]specimen.Item{at(own, 600, 500, 700, 200)}, ownBack, ""},
		"both sides in one picture":           {[]specimen.Item{at(own, 430, 330, 740, -12), at(ownBack, 1150, 850, 740, 185)}, nil, ""},
		"portrait cut off":                    {[]specimen.Item{at(own, 230, 600, 950, 0)}, ownBack, "document.no_portrait"},
		"photograph beside, portrait cut off": {[]specimen.Item{at(stolen, 230, 600, 950, 0), at(face, 830, 500, 220, 0)}, stolenBack, "document.hidden"},
		"photograph above, portrait covered": {[]specimen.Item{at(stolen, 800, 700, 950, 0), at(specimen.Table(10, 13, 2), 470, 600, 210, 0),
			at(face, 800, 240, 220, 0)}, stolenBack, "document.several"},
		"photograph on the back, portrait cut off": {[]specimen.Item{at(stolen, 230, 600, 950, 0)},
			specimen.Lay(stolenBack, at(face, 200, 190, 220, 0)), "document.hidden"},
		"a small second card": {[]specimen.Item{at(own, 540, 600, 950, 0), at(stolen, 1320, 600, 420, 50)}, ownBack, "document.several"},
	} {
		t.Run(name, func(t *testing.T) {
			in := measurement.Evidence{Document: onTable(t, c.front...), Selfie: photo(t, "obama2")}
			if c.back != nil {
				in.DocumentBack = onTable(t, at(c.back, 800, 600, 900, 25))
			}
			r := verified(t, v, in)
			if got := append(codeList(r), "")[0]; got != c.want {
				t.Errorf("%s for %q, want %q; %+v", r.Decision, codeList(r), c.want, signal(t, r, ruleset.Single))
			}
		})
	}
}

// The detector sometimes takes a small portrait upside down, so that its holder would be rejected. No packaged portrait
// does that, so this one is printed upside down.
func TestMisturnedPortraitIsSearchedAgain(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	front, back := drawWith(t, specimen.Options{Format: mrz.TD1, Seed: 8, Portrait: headOf(t, e, "obama").Rotate(2)}).Sides()
	r := verified(t, measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver(), measurement.Evidence{Selfie: photo(t, "obama2"),
		Document:     onTable(t, specimen.Item{Picture: front, X: 800, Y: 600, Size: 560, Degrees: 281}),
		DocumentBack: onTable(t, specimen.Item{Picture: back, X: 800, Y: 600, Size: 900})})
	if r.Face.Portrait.Score < 0.95 || !r.Face.Comparison.Match {
		t.Errorf("%s for %q: %+v", r.Decision, codeList(r), r.Face.Portrait)
	}
}

// blot returns a picture with a soft-edged disc of a colour on it.
func blot(p *picture.Picture, x, y, radius float64, colour [3]float64) *picture.Picture {
	out := scaled(p, p.Width)
	for i, v := range out.Pix {
		cover := min(max(4*(1-math.Hypot(float64(i/3%p.Width)-x, float64(i/3/p.Width)-y)/radius), 0), 1)
		out.Pix[i] = byte(float64(v) + cover*(colour[i%3]-float64(v)))
	}
	return out
}

// Glare or a finger on a printed field asks for another picture. It neither passes nor counts as a forgery, and does not excuse a
// forged field that can be read.
func TestObstructedField(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	o := specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: decoded(t, photo(t, "obama"))}
	dimmed := func(p *picture.Picture) *picture.Picture { // A camera leaves room for reflections.
		for i, v := range p.Pix {
			p.Pix[i] = byte(0.8 * float64(v))
		}
		return p
	}
	genuine := drawWith(t, o)
	page := dimmed(genuine.Image)
	o.Alter = func(f *mrz.Fields) { f.Surname = "OTHERWISE" }
	forged := dimmed(drawWith(t, o).Image)

	d, _, err := v.Read(t.Context(), page)
	if err != nil {
		t.Fatal(err)
	}
	number := d.Text[slices.IndexFunc(d.Text, func(l document.Text) bool { return strings.HasSuffix(l.Text, genuine.Fields.Number) })].Box
	end, middle, y := number[0]+number[2], number[0]+number[2]/2, number[1]+number[3]/2
	tape := specimen.Item{Picture: picture.New(60, 10), X: middle, Y: y, Size: 1.1 * number[2]}
	glare, finger := [3]float64{255, 255, 255}, [3]float64{170, 110, 90}
	for name, c := range map[string]struct {
		p    *picture.Picture
		want []string
	}{
		"glare on the last character":     {blot(page, end+25, y, 75, glare), []string{"document.hidden", "document.illegible"}},
		"finger on the last three":        {blot(page, end, y, 95, finger), []string{"document.hidden", "document.illegible"}},
		"finger on all of it":             {blot(page, middle, y, 160, finger), []string{"document.hidden", "document.illegible"}},
		"tape on all of it":               {specimen.Lay(page, tape), []string{"document.illegible"}}, // it is narrower than a finger
		"forged name, tape on the number": {specimen.Lay(forged, tape), []string{"document.print"}},
		"glare beside a forged name":      {blot(forged, 1380, 600, 75, glare), []string{"document.print"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := verified(t, v, measurement.Evidence{Document: jpeg(t, c.p), Selfie: photo(t, "obama2")})
			if retaken := r.Pictures(ruleset.Visible) != nil; retaken == slices.Contains(c.want, "document.print") {
				t.Errorf("retaken: %t", retaken)
			}
			if !slices.Equal(slices.Sorted(slices.Values(codeList(r))), slices.Sorted(slices.Values(c.want))) {
				t.Errorf("%s for %q, want %q; the print is %+v", r.Decision, codeList(r), c.want, r.Print)
			}
		})
	}
}

package measurement_test

import (
	"testing"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestGhostPortrait(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	holder, stranger := headOf(t, e, "obama"), headOf(t, e, "biden")
	page := func(ghost *picture.Picture) *picture.Picture {
		s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: holder, Ghost: ghost, Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
		if err != nil {
			t.Fatal(err)
		}
		return s.Image
	}
	plain, genuine, forged := page(nil), page(holder), page(stranger)
	bystander := picture.New(plain.Width/2, plain.Height)
	small := scaled(stranger, plain.Width/8)
	for y := range small.Height {
		copy(bystander.Pix[3*(y*bystander.Width+bystander.Width-small.Width):], small.Pix[3*y*small.Width:][:3*small.Width])
	}
	for _, c := range []struct {
		name string
		page *picture.Picture
		want engine.Status
	}{
		{"none", plain, engine.Unavailable},
		{"the holder's", genuine, engine.Passed},
		{"the holder's, photographed", photograph(t, genuine, 1), engine.Passed},
		{"another person's", forged, engine.Failed},
		{"another person's, photographed", photograph(t, forged, 2), engine.Failed},
		{"another person's, sideways", forged.Rotate(1), engine.Failed},
		{"too poor to judge", page(scaled(stranger, 14)), engine.Unavailable},
		{"a face beside the page", beside(plain, bystander), engine.Unavailable},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := verified(t, v, measurement.Evidence{Document: jpeg(t, c.page), Selfie: photo(t, "obama2")})
			if s := signal(t, r, ruleset.Ghost); s.Status != c.want || (r.Decision == ruleset.Accepted) == (c.want == engine.Failed) {
				t.Errorf("%s for %v with the signal %+v; want %s", r.Decision, reasons(r), s, c.want)
			}
		})
	}
}

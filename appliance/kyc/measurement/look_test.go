package measurement_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// The upload check and the full verification refuse the same pictures, for the same reasons.
func TestLookIsAsAVerification(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	obama, biden := decoded(t, photo(t, "obama2")), decoded(t, photo(t, "biden"))
	refused, accepted := 0, 0
	for name, selfie := range map[string]*picture.Picture{
		"as it is": obama, "darker": altered(obama)["darker"], "too small": scaled(obama, 48), "shaken a little": shaken(scaled(obama, 700), 8),
		"shaken": shaken(scaled(obama, 700), 48), "two persons": beside(obama, biden), "no face": cut(biden, 0, 0.8, 1, 1),
	} {
		data := jpeg(t, selfie)
		why, err := v.CheckSelfie(t.Context(), measurement.Evidence{Selfie: data})
		if err != nil {
			t.Fatal(err)
		}
		r := verified(t, v, measurement.Evidence{Document: passport(t).jpeg, Selfie: data})
		if r.Decision == ruleset.Accepted {
			accepted++
		}
		code := cmp.Or(why.Retake, why.Advice)
		if code == "" {
			continue
		}
		refused++
		found := false
		for _, reason := range r.Reasons {
			found = found || (r.RetakeCode(reason) == code && reason.Class == ruleset.Retake)
		}
		if r.Decision == ruleset.Accepted || !found {
			t.Errorf("%s: refused for %s, and a verification says %s, %v", name, code, r.Decision, reasons(r))
		}
	}
	if refused < 4 || accepted < 2 {
		t.Errorf("%d refused, %d accepted", refused, accepted)
	}
	if _, err := v.CheckSelfie(t.Context(), measurement.Evidence{Selfie: photo(t, "obama")[:20000]}); !errors.Is(err, picture.ErrTruncated) {
		t.Errorf("cut off: %v", err)
	}
}

// The defective side is named if it is known.
func TestSideAtFault(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	front, back := sides(t, draw(t, mrz.TD1, 7, nil))
	blurred := func(b []byte) []byte {
		p := decoded(t, b)
		return jpeg(t, scaled(scaled(p, p.Width/9), p.Width))
	}
	paper := jpeg(t, cut(decoded(t, back), 0, 0, 1, 0.3))
	type asked map[string][]measurement.Input
	for _, c := range []struct {
		name        string
		front, back []byte
		want        asked
	}{
		{"both sharp", front, back, asked{ruleset.MRZValid: {measurement.DocumentBack}, ruleset.PossibleFace: {measurement.DocumentFront},
			ruleset.Single: {measurement.DocumentFront, measurement.DocumentBack}, ruleset.SelfieFace: {measurement.Selfie}, ruleset.Unique: nil}},
		{"a blurred back", front, blurred(back), asked{ruleset.DocumentSharp: {measurement.DocumentBack}}},
		{"no portrait, exchanged", back, paper, asked{ruleset.Portrait: {measurement.DocumentBack}, ruleset.Dates: {measurement.DocumentFront}}},
		{"one picture", front, nil, asked{ruleset.MRZ: {measurement.DocumentFront}}},
	} {
		r := verified(t, v, measurement.Evidence{Document: c.front, DocumentBack: c.back, Selfie: photo(t, "obama2")})
		for signal, want := range c.want {
			if got := r.Pictures(signal); !slices.Equal(got, want) {
				t.Errorf("%s: %s is about %v, want %v (%v)", c.name, signal, got, want, reasons(r))
			}
		}
	}
}

package measurement_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestLicenceGoesToReviewWithItsFields(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	s, err := specimen.DrawCard(specimen.EULicence, specimen.Options{Seed: 7, Portrait: decoded(t, photo(t, "obama")), Today: today,
		Font: enginetest.Asset(t, "OCRB.otf")})
	if err != nil {
		t.Fatal(err)
	}
	r := verified(t, v, measurement.Evidence{Document: jpeg(t, scaled(s.Image, 1400)), Selfie: photo(t, "obama2"),
		Expected: measurement.ExpectedIdentity{Name: s.Fields.GivenNames + " " + s.Fields.Surname, Birth: s.Fields.Birth.ISO}})
	assert.Equal(t, ruleset.Review, r.Decision, "Decision")
	assert.Equal(t, []string{ruleset.MachineReadable}, reasons(r), "%s: reasons", r.Decision)
	assert.Equal(t, ruleset.NeedsReview, r.Reasons[0].Class, "%s: Reasons[0].Class", r.Decision)
	if f := r.Document.Fields["number"]; f.Value != s.Fields.Number || !slices.Equal(f.Sources, []document.Source{document.FromPrint}) || r.Document.Trusted {
		t.Errorf("number: %+v", f)
	}
	for _, name := range []string{ruleset.ExpectedName, ruleset.ExpectedBirth, ruleset.MinimumAge, ruleset.Unexpired, ruleset.NotPhotocopy,
		ruleset.Match} {
		got := signal(t, r, name)
		assert.Equal(t, engine.Passed, got.Status, "Status: %+v", got)
	}
	assert.Equal(t, engine.Unavailable, signal(t, r, ruleset.NotScreen).Status, "a screen, which nothing rules out")
	if !slices.Contains(r.Assurance.Waived, measurement.SpecimenCheck) || !slices.Contains(r.Holder.Names, "EMEKA ZOLTOWSKA") {
		t.Errorf("waived: %v; screened: %q", r.Assurance.Waived, r.Holder.Names)
	}
}

func TestPassportWithoutItsMRZIsRetaken(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	r := verified(t, v, measurement.Evidence{Document: jpeg(t, cut(passport(t).Picture, 0, 0, 1, 0.72)), Selfie: photo(t, "obama2")})
	require.Len(t, r.Reasons, 1, "Reasons")
	assert.Equal(t, "document.unread", r.Reasons[0].Code, "Reasons[0].Code")
	assert.Equal(t, ruleset.Retake, r.Reasons[0].Class, "Reasons[0].Class")
}

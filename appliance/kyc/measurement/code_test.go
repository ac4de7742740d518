package measurement_test

import (
	"bytes"
	"crypto/x509"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/barcode/aadhaar/testsigner"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestSignedCodeProvesItsOwnHolder(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	e := enginetest.Cached(t)
	uidai, err := testsigner.New()
	require.NoError(t, err, "making a signer")
	forger, err := testsigner.New()
	require.NoError(t, err, "making a signer")
	trusted := []*x509.Certificate{uidai.Certificate}
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver().WithTrust(measurement.Trust{UIDAI: trusted}).
		WithPolicy(&ruleset.Policy{Rules: rules(t), Proofs: ruleset.Proofs{{By: ruleset.BySignedCode, Type: document.IdentityCard}}})

	draw := func(code string) *specimen.Specimen {
		o := specimen.Options{Seed: 7, Portrait: headOf(t, e, "obama"), Today: today, Font: enginetest.Asset(t, "OCRB.otf"), QR: code}
		card, err := specimen.DrawCard(specimen.Aadhaar, o)
		require.NoError(t, err, "drawing the card")
		return card
	}
	thumbnail := func(name string) []byte {
		var file bytes.Buffer
		require.NoError(t, specimen.WriteJPEG(&file, headOf(t, e, name).FitWithin(60), 50), "encoding the portrait")
		return file.Bytes()
	}
	plain := draw("")
	holder := testsigner.Holder{Number: plain.Fields.Number, Name: mrz.Transliterate(plain.Fields.Surname), Portrait: thumbnail("obama")}
	holder.Birth, err = time.Parse(time.DateOnly, plain.Fields.Birth.ISO)
	require.NoError(t, err, "the date of birth")
	otherFace, otherName, older, faceless := holder, holder, holder, holder
	older.Birth = holder.Birth.AddDate(-1, 0, 0)
	otherFace.Portrait, otherName.Name, faceless.Portrait = thumbnail("biden"), "ANOTHER NAME", nil

	for name, c := range map[string]struct {
		by            *testsigner.Signer
		signed, shown testsigner.Holder
		reason        string
	}{
		"genuine":              {uidai, holder, holder, ""},
		"another portrait":     {uidai, otherFace, otherFace, "code.other_person"},
		"a replaced portrait":  {uidai, otherFace, holder, "document.print"},
		"another printed name": {uidai, otherName, otherName, "document.print"},
		"another printed date": {uidai, older, older, "document.print"},
		"no portrait":          {uidai, faceless, faceless, "document.unproven"},
		"an unknown signer":    {forger, holder, holder, "document.unproven"},
	} {
		code, err := c.by.Code(c.signed, c.shown)
		require.NoError(t, err, "%s: signing", name)
		card := draw(code).Image
		r := verified(t, v, measurement.Evidence{Document: jpeg(t, card), Selfie: photo(t, "obama2")})
		assert.Equal(t, c.reason == "", r.Decision == ruleset.Accepted, "%s: accepted, with the reasons %q", name, codes(r))
		assert.Contains(t, codes(r), c.reason, "%s: reasons", name)
		if c.reason == "" {
			assert.Equal(t, holder.Portrait, document.FindSignedPortrait(t.Context(), card, trusted), "the portrait that a reviewer sees")
		}
	}

	front := measurement.Evidence{Document: jpeg(t, plain.Image), Selfie: photo(t, "obama2")}
	assert.Contains(t, codeList(verified(t, v, front)), "document.back_missing", "reasons of a front without the code")
	arrival, err := v.CheckDocument(t.Context(), front, measurement.DocumentFront)
	require.NoError(t, err, "checking the front on arrival")
	assert.Equal(t, measurement.Arrival{}, arrival, "the front is taken, and the back is asked for")
}

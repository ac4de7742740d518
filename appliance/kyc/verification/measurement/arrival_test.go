package measurement_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

func TestDocumentOnArrival(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	front, back := sides(t, draw(t, mrz.TD1, 7, nil))
	page, blank := passport(t).jpeg, jpeg(t, picture.New(800, 600))
	white := picture.New(800, 600)
	copy(white.Pix, bytes.Repeat([]byte{255}, len(white.Pix)))
	for _, c := range []struct {
		name             string
		front, back      []byte
		retake, oneSided bool
	}{
		{"a passport", page, nil, false, true},
		{"a shaken passport", jpeg(t, shaken(decoded(t, page), 24)), nil, true, false},
		{"nothing", blank, nil, true, false},
		{"a card's front", front, nil, false, false},
		{"a card's back first", back, nil, false, false},
		{"both sides", front, back, false, false},
		{"a blank back", front, blank, true, false},
		{"a white back", front, jpeg(t, white), true, false},
	} {
		side := measurement.DocumentFront
		if c.back != nil {
			side = measurement.DocumentBack
		}
		a, err := v.CheckDocument(t.Context(), measurement.Evidence{Document: c.front, DocumentBack: c.back, DocumentID: c.name}, side)
		require.NoError(t, err, c.name)
		assert.Equal(t, c.retake, a.Retake != "", "%s: Retake != : %+v", c.name, a)
		assert.Equal(t, c.oneSided, a.OneSided, "%s: OneSided", c.name)
	}
}

func TestVerificationUsesTheReadingOfTheArrivalOnce(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2"), DocumentID: "evi_1"}
	first := verified(t, v, in).Document.MRZ.Fields.Number
	if _, err := v.CheckDocument(t.Context(), in, measurement.DocumentFront); err != nil {
		t.Fatal(err)
	}
	in.Document = draw(t, mrz.TD3, 8, nil).jpeg // another number shows whether it is read
	for _, isReused := range []bool{true, false} {
		if got := verified(t, v, in).Document.MRZ.Fields.Number; (got == first) != isReused {
			t.Errorf("read %s after %s", got, first)
		}
	}
}

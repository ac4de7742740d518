package measurement_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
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
		a, err := v.CheckDocument(t.Context(), measurement.Evidence{Document: c.front, DocumentBack: c.back}, side)
		require.NoError(t, err, c.name)
		assert.Equal(t, c.retake, a.Retake != "", "%s: Retake != : %+v", c.name, a)
		assert.Equal(t, c.oneSided, a.OneSided, "%s: OneSided", c.name)
	}
}

// arrive checks the pictures in the order in which the capture page sends them.
func arrive(t *testing.T, v *measurement.Verifier, in measurement.Evidence) {
	t.Helper()
	_, err := v.CheckDocument(t.Context(), measurement.Evidence{Document: in.Document, Memo: in.Memo}, measurement.DocumentFront)
	require.NoError(t, err, "checking the front")
	if in.DocumentBack != nil {
		_, err = v.CheckDocument(t.Context(), in, measurement.DocumentBack)
		require.NoError(t, err, "checking the back")
	}
	_, err = v.CheckSelfie(t.Context(), in)
	require.NoError(t, err, "checking the selfie")
}

// untimed returns a result as JSON, without its times.
func untimed(t *testing.T, r *measurement.Result) string {
	t.Helper()
	r.TimingsMS = nil
	for i := range r.Signals {
		r.Signals[i].Milliseconds = 0
	}
	b, err := json.Marshal([]any{r, r.Template})
	require.NoError(t, err)
	return string(b)
}

func TestMemoChangesNoResult(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	later := measurement.New(e, rules(t), clock(today.AddDate(20, 0, 0)))
	packs := enginetest.Packs(t)
	older, err := e.WithPack(packs[len(packs)-1])
	require.NoError(t, err)
	defer older.Close()
	front, back := sides(t, draw(t, mrz.TD1, 7, nil))
	selfie, memo := photo(t, "obama2"), &measurement.Memo{}
	arrive(t, v, measurement.Evidence{Document: front, DocumentBack: back, Selfie: selfie, Memo: memo})
	for _, c := range []struct {
		name                string
		by                  *measurement.Verifier
		front, back, selfie []byte
	}{
		{"the same pictures", v, front, back, selfie},
		{"swapped sides", v, back, front, selfie},
		{"the back removed", v, front, nil, selfie},
		{"retakes", v, passport(t).jpeg, back, photo(t, "biden")},
		{"another day, without the waiver", later, front, back, selfie},
		{"another pack", v.WithEngine(older), front, back, selfie},
	} {
		in := measurement.Evidence{Document: c.front, DocumentBack: c.back, Selfie: c.selfie}
		fresh := untimed(t, verified(t, c.by, in))
		in.Memo = memo.Clone()
		assert.JSONEq(t, fresh, untimed(t, verified(t, c.by, in)), c.name)
	}
}

func TestArrivalsAddNoFaceWork(t *testing.T) {
	testtier.Full(t)
	e, err := engine.Open(enginetest.Config(t)) // its own, so that no other test's inferences count
	require.NoError(t, err)
	defer e.Close()
	inferences := func() (sum int64) {
		for _, n := range e.Faces.Networks() {
			runs, _ := n.InferenceStats()
			sum += runs
		}
		return sum
	}
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")}
	verified(t, v, in)
	oneCall := inferences()
	require.Positive(t, oneCall, "face inferences of one call")

	in.Memo = &measurement.Memo{}
	arrive(t, v, in)
	assert.NotContains(t, verified(t, v, in).TimingsMS, "decode_document", "stages after the arrival")
	assert.Equal(t, oneCall, inferences()-oneCall, "face inferences of a journey")
}

package measurement_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// Nothing but the person with the document is accepted.
func TestNotAccepted(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	doc, obama2, biden := passport(t), photo(t, "obama2"), decoded(t, photo(t, "biden"))
	black := jpeg(t, picture.New(640, 480))
	text := jpeg(t, cut(doc.Picture, 0.45, 0, 1, 0.75))
	grey := picture.New(300, 420)
	for i := range grey.Pix {
		grey.Pix[i] = 150
	}
	two := jpeg(t, beside(decoded(t, obama2), scaled(biden, biden.Width*4/5))) // too large for a bystander
	for _, c := range []struct {
		name    string
		in      measurement.Evidence
		want    ruleset.Outcome
		reasons []string
		also    []string // signals that fail as a consequence
	}{
		{"another person", measurement.Evidence{Document: doc.jpeg, Selfie: photo(t, "biden")}, ruleset.Rejected,
			[]string{ruleset.PossibleFace, ruleset.Match}, nil},
		{"a document without a face", measurement.Evidence{Document: draw(t, mrz.TD3, 7, grey).jpeg, Selfie: obama2},
			ruleset.Review, []string{ruleset.Portrait}, []string{ruleset.PossibleFace, ruleset.Match}},
		{"a selfie without a face", measurement.Evidence{Document: doc.jpeg, Selfie: text}, ruleset.Review, []string{ruleset.SelfieFace},
			[]string{ruleset.SingleFace, ruleset.EyeDistance, ruleset.NoAttack, ruleset.Liveness, ruleset.PossibleFace, ruleset.Match}},
		{"a document of text alone", measurement.Evidence{Document: text, Selfie: obama2}, ruleset.Review, []string{ruleset.MRZ, ruleset.Portrait},
			[]string{ruleset.MRZValid, ruleset.MRZTrusted, ruleset.Dates, ruleset.Unexpired, ruleset.Match}},
		{"a black document", measurement.Evidence{Document: black, Selfie: obama2}, ruleset.Review, []string{ruleset.MRZ, ruleset.Portrait}, nil},
		{"a black selfie", measurement.Evidence{Document: doc.jpeg, Selfie: black}, ruleset.Review, []string{ruleset.SelfieFace}, []string{ruleset.Match}},
		{"all black", measurement.Evidence{Document: black, DocumentBack: black, Selfie: black, Frames: [][]byte{black}},
			ruleset.Review, []string{ruleset.MRZ, ruleset.Portrait, ruleset.SelfieFace}, nil},
		{"the selfie for the document", measurement.Evidence{Document: obama2, Selfie: obama2}, ruleset.Review,
			[]string{ruleset.MRZ, ruleset.NotDocument}, []string{ruleset.MRZValid}},
		{"two faces in the selfie", measurement.Evidence{Document: doc.jpeg, Selfie: two}, ruleset.Review, []string{ruleset.SingleFace}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := verified(t, v, c.in)
			got := reasons(r)
			if r.Decision != c.want || !slices.Equal(got, c.reasons) {
				t.Fatalf("%s because of %v, want %s because of %v", r.Decision, got, c.want, c.reasons)
			}
			for _, name := range c.also {
				s := signal(t, r, name)
				assert.NotEqual(t, engine.Passed, s.Status, "Status: %+v", s)
				if s.Status == engine.Unavailable {
					assert.Nil(t, s.Value, "Value")
				}
			}
			for _, stage := range []string{"document", "portrait", "face"} {
				if !(r.TimingsMS[stage] > 0) {
					t.Errorf("stage %s is not timed: %v", stage, r.TimingsMS)
				}
			}
			for _, reason := range r.Reasons {
				if reason.Text == "" {
					t.Errorf("no text says what %s means", reason.Signal)
				}
			}
		})
	}
}

func TestExpired(t *testing.T) {
	e, in := enginetest.Cached(t), measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")}
	r := verified(t, measurement.New(e, rules(t), clock(today.AddDate(20, 0, 0))).WithSpecimenWaiver(), in)
	if got := reasons(r); r.Decision != ruleset.Rejected || !slices.Equal(got, []string{ruleset.Unexpired}) {
		t.Errorf("in twenty years: %s because of %v", r.Decision, got)
	}
	last := r.Document.MRZ.Fields.Expiry.ISO
	for days, want := range map[int]ruleset.Outcome{0: ruleset.Accepted, 1: ruleset.Rejected} {
		day, err := time.Parse(time.DateOnly, last)
		if err != nil {
			t.Fatal(err)
		}
		if r := verified(t, measurement.New(e, rules(t), clock(day.AddDate(0, 0, days))).WithSpecimenWaiver(), in); r.Decision != want {
			t.Errorf("%d days after %s: %s because of %v, want %s", days, last, r.Decision, reasons(r), want)
		}
	}
}

// The error names the unreadable picture.
func TestUnreadable(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	doc, selfie, broken := passport(t).jpeg, photo(t, "obama2"), photo(t, "obama")[:20000]
	for _, c := range []struct {
		name  string
		in    measurement.Evidence
		input measurement.Input
		index int
		want  error
	}{
		{"selfie cut off", measurement.Evidence{Document: doc, Selfie: broken}, measurement.Selfie, 0, picture.ErrTruncated},
		{"no selfie", measurement.Evidence{Document: doc}, measurement.Selfie, 0, picture.ErrEmpty},
		{"selfie is text", measurement.Evidence{Document: doc, Selfie: []byte("me")}, measurement.Selfie, 0, picture.ErrUnsupported},
		{"document cut off", measurement.Evidence{Document: broken, Selfie: selfie}, measurement.DocumentFront, 0, picture.ErrTruncated},
		{"no document", measurement.Evidence{Selfie: selfie}, measurement.DocumentFront, 0, picture.ErrEmpty},
		{"back cut off", measurement.Evidence{Document: doc, DocumentBack: broken, Selfie: selfie}, measurement.DocumentBack, 0, picture.ErrTruncated},
		{"empty back", measurement.Evidence{Document: doc, DocumentBack: []byte{}, Selfie: selfie}, measurement.DocumentBack, 0, picture.ErrEmpty},
		{"second frame cut off", measurement.Evidence{Document: doc, Selfie: selfie, Frames: [][]byte{selfie, broken, nil}},
			measurement.Frame, 1, picture.ErrTruncated},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := v.Verify(context.Background(), c.in)
			var refused *measurement.InputError
			assert.Nil(t, r, "Verify")
			require.ErrorAs(t, err, &refused)
			assert.Equal(t, c.input, refused.Input, "refused.Input")
			assert.Equal(t, c.index, refused.Index, "refused.Index")
			assert.ErrorIs(t, err, c.want)
		})
	}
}

// Also where both sides fail, whichever comes first.
func TestBothUnreadable(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	rounds := 20000
	if testing.Short() {
		rounds = 5000
	}
	for i := range rounds {
		_, err := v.Verify(context.Background(), measurement.Evidence{Document: []byte("paper"), Selfie: []byte("me")})
		var refused *measurement.InputError
		if !errors.As(err, &refused) {
			t.Fatalf("try %d: %#v does not say which picture", i, err)
		}
	}
}

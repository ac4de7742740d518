package faces_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
)

// onCircle returns a template that has a similarity to onCircle(1).
func onCircle(similarity float64) face.Template {
	vector := make([]float32, dimension)
	vector[0] = float32(similarity)
	vector[1] = float32(math.Sqrt(1 - similarity*similarity))
	return face.Template{Model: model, Vector: vector}
}

func TestLookFurtherByDateOfBirth(t *testing.T) {
	const size, fpir = 2000, pack.DefaultFPIR
	w := founded(t)
	w.many(home, 0, size-1)
	w.enrol(home, "ses_known", "sub_known", onCircle(1))
	w.flush()
	k := w.loaded().Manager

	thresholds := calibration().DuplicateThresholds(fpir, size, 1)
	require.Less(t, thresholds.BirthSelfie, thresholds.Selfie, "the threshold for one date of birth")
	p := faces.Probe{Template: onCircle((thresholds.BirthSelfie + thresholds.Selfie) / 2), WantsShortlist: true}
	bornWith := func(subject string, sharers int) *faces.Birth {
		return &faces.Birth{Sharers: sharers, IsOf: func(s string) (bool, error) { return s == subject, nil }}
	}
	search := func(birth *faces.Birth) *faces.Result {
		f, err := k.Identify(t.Context(), home, "sub_new", p)
		require.NoError(t, err, "searching")
		for range 2 { // as before a decision's turn, and in it
			f, err = k.UpdateSearch(t.Context(), home, "sub_new", p, f)
			require.NoError(t, err, "updating the search")
			require.NoError(t, k.LookFurther(home, p, birth, f), "looking further")
		}
		assert.Empty(t, f.Subjects.Candidates, "customers found by the selfie")
		return f
	}

	assert.Empty(t, search(nil).Subjects.Further, "customers found without a date")
	assert.Empty(t, search(bornWith("sub_other", 1)).Subjects.Further, "customers found with another date")
	assert.Empty(t, search(bornWith("sub_known", size/10)).Subjects.Further, "customers found with a date that many share")
	f := search(bornWith("sub_known", 1))
	require.Len(t, f.Subjects.Further, 1, "customers found with a rare date")
	assert.Equal(t, measurement.ByBirth, f.Subjects.Further[0].Basis, "what has found them")

	w.erase(home, "sub_known")
	f, err := k.UpdateSearch(t.Context(), home, "sub_new", p, f)
	require.NoError(t, err, "updating the search after an erasure")
	assert.Empty(t, f.Subjects.Further, "customers found after an erasure")
}

// BenchmarkShortlist measures what a full shortlist adds to a search: two decryptions for each of its faces.
func BenchmarkShortlist(b *testing.B) {
	w := founded(b)
	for i := range pack.ShortlistSize {
		w.enrol(home, fmt.Sprint("ses_", i), fmt.Sprint("sub_", i), onCircle(1))
	}
	w.flush()
	k := w.loaded().Manager
	near := onCircle(calibration().DuplicateThresholds(pack.DefaultFPIR, pack.ShortlistSize, 1).Selfie - 0.1)
	p := faces.Probe{Template: near, Mean: near.Vector, WantsShortlist: true}
	for b.Loop() {
		f, err := k.Identify(b.Context(), home, "sub_new", p)
		require.NoError(b, err, "searching")
		require.NoError(b, k.LookFurther(home, p, nil, f), "looking further")
	}
}

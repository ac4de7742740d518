package face

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTrackStaysWithTheCustomer(t *testing.T) {
	at := func(x, side float64) Face {
		b := Box{x - side/2, 240 - side/2, side, side}
		return Face{Box: b, box: b}
	}
	customer, behind := at(320, 100), at(500, 59)
	passing, photograph := at(100, 120), at(150, 200)
	for name, c := range map[string]struct {
		found      []Face
		first      *Face
		want       Face
		hasCompany bool
		err        error
	}{
		"nobody":                     {err: ErrNoFace},
		"a bystander":                {found: []Face{customer, behind}, want: customer},
		"the largest at the start":   {found: []Face{passing, customer}, want: passing, hasCompany: true},
		"a larger passer-by":         {found: []Face{passing, customer}, first: &customer, want: customer, hasCompany: true},
		"only the bystander is left": {found: []Face{behind}, first: &customer, err: ErrNoFace},
		"a large photograph":         {found: []Face{photograph, customer}, first: &customer, want: photograph},
	} {
		got, hasCompany, err := chooseTracked(c.found, c.first)
		assert.ErrorIs(t, err, c.err, "%s: the error", name)
		assert.Equal(t, c.want, got, "%s: the tracked face", name)
		assert.Equal(t, c.hasCompany, hasCompany, "%s: whether it has company", name)
	}
}

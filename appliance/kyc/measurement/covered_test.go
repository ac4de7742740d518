package measurement_test

import (
	"fmt"
	"image"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// paintMRZ returns a passport in which paint has changed the pixels of the characters in cells, whose X counts columns and whose Y counts lines.
func paintMRZ(s *specimen.Specimen, cells image.Rectangle, paint func(x, y int, pixel []byte)) *picture.Picture {
	p := scaled(s.Image, s.Image.Width)
	column := func(k int) int { return int(float64(p.Width) * (0.5 + float64(k-22)*2.54/125)) }
	for y := s.LineBoxes[cells.Min.Y].Min.Y; y < s.LineBoxes[cells.Max.Y-1].Max.Y; y++ {
		for x := column(cells.Min.X); x < column(cells.Max.X); x++ {
			paint(x, y, p.Pix[3*(y*p.Width+x):][:3])
		}
	}
	return p
}

func holderBornOn(birth, expiry string) *mrz.Fields {
	return &mrz.Fields{
		DocumentCode: "P",
		Issuer:       "UTO",
		Nationality:  "UTO",
		Surname:      "ERIKSSON",
		GivenNames:   "ANNA MARIA",
		Number:       "074512345",
		Sex:          "F",
		Birth:        mrz.Date{Raw: birth},
		Expiry:       mrz.Date{Raw: expiry},
	}
}

// The passport is a child's and has expired, so that any conclusion from the rest of its MRZ would show.
func TestCoveredMRZIsOnlyARetake(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	s := drawWith(t, specimen.Options{Format: mrz.TD3, Fields: holderBornOn("150812", "210415"), Portrait: decoded(t, photo(t, "obama"))})
	covers := []image.Rectangle{image.Rect(0, 0, 2, 1), image.Rect(0, 0, 8, 2), image.Rect(0, 1, 6, 2), image.Rect(20, 0, 25, 1)}
	for from := 0; from <= 40; from += testtier.Sweep(20, 2) {
		covers = append(covers, image.Rect(from, 0, from+4, 1), image.Rect(from, 1, from+4, 2))
	}
	colours := [][]byte{{235, 190, 165}, {90, 60, 45}, {20, 20, 20}, {245, 245, 240}}
	for i, cells := range covers {
		t.Run(fmt.Sprint(cells), func(t *testing.T) {
			p := paintMRZ(s, cells, func(_, _ int, pixel []byte) { copy(pixel, colours[i%len(colours)]) })
			r := verified(t, v, measurement.Evidence{Document: jpeg(t, p), Selfie: photo(t, "obama2")})
			assert.NotEmpty(t, r.Reasons, "the reasons")
			assert.Nil(t, r.Document.UsableIdentity(), "the identity")
			for _, reason := range r.Reasons {
				assert.Equal(t, ruleset.Retake, reason.Class, "the class of %s, for the MRZ %+v", reason.Code, r.Document.MRZ)
			}
			for _, one := range r.Signals {
				if one.Status == engine.Failed {
					assert.NotContains(t, []string{ruleset.Print, ruleset.Dates, ruleset.Unexpired, ruleset.MinimumAge}, one.Name, "a failed signal")
				}
			}
		})
	}
}

func TestOrnamentBehindMRZ(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today))
	o := specimen.Options{Format: mrz.TD3, Fields: holderBornOn("740812", "310415"), Portrait: decoded(t, photo(t, "obama"))}
	read := func(cells image.Rectangle) *document.Document {
		d, _, err := v.Read(t.Context(), paintMRZ(drawWith(t, o), cells, func(x, y int, pixel []byte) {
			if (x+2*y)%37 < 12 {
				copy(pixel, []byte{pixel[1] / 2, pixel[1] / 2, pixel[1] / 2})
			}
		}))
		require.NoError(t, err)
		require.NotNil(t, d.MRZ, "the MRZ with an ornament at %v", cells)
		return d
	}
	padding, name, birth := image.Rect(36, 0, 42, 1), image.Rect(6, 0, 11, 1), image.Rect(13, 1, 18, 2)
	for _, cells := range []image.Rectangle{padding, name, birth} {
		d := read(cells)
		assert.True(t, d.Trusted, "trust with an ornament at %v", cells)
		assert.Equal(t, drawWith(t, o).Lines, d.MRZ.Lines, "the MRZ with an ornament at %v", cells)
	}
	o.Alter = func(f *mrz.Fields) { f.Surname = "OTHERWISE" }
	d := read(name)
	assert.False(t, d.Trusted, "trust in a presumed name that is not printed")
	assert.NotEmpty(t, d.MRZ.Hidden, "the hidden characters of that name")
	assert.Empty(t, d.Conflicts, "the conflicts with that name")
}

func TestLongNumberIsWholeAndStillOnFile(t *testing.T) {
	testtier.Full(t)
	f := holderBornOn("740812", "310415")
	short, whole := f.Number, "001"+f.Number
	f.DocumentCode, f.Optional = "ID", whole
	s := drawWith(t, specimen.Options{Format: mrz.TD1, Fields: f, Portrait: decoded(t, photo(t, "obama")), Alter: func(f *mrz.Fields) { f.Number = whole }})
	front, back := s.Sides()
	d, _, err := measurement.New(enginetest.Cached(t), rules(t), clock(today)).Read(t.Context(), front, back)
	require.NoError(t, err)
	require.True(t, d.Trusted, "trust in %s", strings.Join(s.Lines, " "))
	assert.Equal(t, document.ChipAgrees, d.CompareChip(s.Lines), "the chip")
	assert.True(t, d.Fields[document.FieldNumber].Agree, "whether the sources agree on the number")
	assert.Equal(t, whole, d.Values()[document.FieldNumber], "the number that is returned")
	assert.Equal(t, whole, d.PersonalNumber(), "the personal number")
	assert.Equal(t, short, standing.CertainIdentity(d).Number, "the number of the indexes")
	assert.Equal(t, []string{whole, short}, measurement.HolderQuery(d).Documents, "the numbers that are screened and searched")
}

package document_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/forgery"
	"gatehouse/store/testtier"
)

// holder draws a document for a birth date (YYMMDD). alter changes the printed data.
func holder(t *testing.T, f mrz.Format, birth string, alter func(*mrz.Fields)) *picture.Picture {
	t.Helper()
	portrait, err := engine.Decode(context.Background(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	fields := mrz.Fields{DocumentCode: "P", Issuer: "UTO", Nationality: "UTO", Surname: "Muster", GivenNames: "Erika",
		Number: "C01X00T47", Sex: "F", Birth: mrz.Date{Raw: birth}, Expiry: mrz.Date{Raw: "310303"}}
	if f == mrz.TD1 {
		fields.DocumentCode = "I"
	}
	s, err := specimen.Draw(specimen.Options{Format: f, Fields: &fields, Alter: alter, Portrait: portrait, Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
	if err != nil {
		t.Fatal(err)
	}
	return s.Image
}

// The printed year is read if the MRZ's two digits are ambiguous.
func TestReadsTheYearOfBirth(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	for _, c := range []struct {
		inMRZ, printed string
		certain        bool
	}{
		{"250812", "1925-08-12", true},
		{"250812", "2025-08-12", true},
		{"060812", "2006-08-12", true},
		{"060812", "2006-10-13", false},
	} {
		p := holder(t, mrz.TD3, c.inMRZ, func(f *mrz.Fields) { f.Birth.ISO = c.printed })
		d, err := e.Documents.Read(context.Background(), p, document.Options{Today: today, Text: document.TextCompared})
		if err != nil {
			t.Fatal(err)
		}
		if b := d.MRZ.Fields.Birth; b.Uncertain == c.certain || d.Trusted != c.certain || c.certain && b.ISO != c.printed {
			t.Errorf("%s, printed %s: %+v, trusted %t", c.inMRZ, c.printed, b, d.Trusted)
		}
	}
}

// An identity card's MRZ is read on one side and its printed data on the other, in any orientation.
func TestCrossCheckOfTheOtherSide(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	back := holder(t, mrz.TD1, "250812", func(f *mrz.Fields) { *f = mrz.Fields{} })
	for name, c := range map[string]struct {
		turns    int // quarter turns
		alter    func(*mrz.Fields)
		conflict string
	}{
		"upright":     {0, func(f *mrz.Fields) { f.Birth.ISO = "1925-08-12" }, ""},
		"on its side": {1, func(f *mrz.Fields) { f.Birth.ISO = "1925-08-12" }, ""},
		"upside down": {2, func(f *mrz.Fields) { f.Birth.ISO = "1925-08-12" }, ""},
		"of another":  {0, func(f *mrz.Fields) { f.Birth.ISO, f.Number = "1925-08-12", "D99X11T35" }, "number"},
	} {
		other := holder(t, mrz.TD1, "250812", c.alter)
		clear(other.Pix[len(other.Pix)*6/10:]) // The front has no MRZ.
		other = other.Rotate(c.turns)
		read, best, err := e.Documents.ReadSides(t.Context(), []*picture.Picture{other, back}, document.Options{Today: today, Text: document.TextCompared})
		if err != nil || best != 1 || !read[0].IsLinked() {
			t.Fatalf("%s: side %d, %v", name, best, err)
		}
		d := read[best]
		if d.MRZ.Fields.Birth.ISO != "1925-08-12" || d.Fields["surname"].Agreement != document.Confirmed {
			t.Errorf("%s: born %+v, fields %+v", name, d.MRZ.Fields.Birth, d.Fields)
		}
		if d.Trusted != (c.conflict == "") || d.Trusted == (len(d.Conflicts) > 0) || !d.Trusted && d.Conflicts[0].Field != c.conflict {
			t.Errorf("%s: trusted %t, conflicts %+v", name, d.Trusted, d.Conflicts)
		}
	}
}

// Every crude forgery of the printed data or the MRZ is a conflict, and a page without printed data confirms
// nothing. A few lines suffice to confirm the genuine document.
func TestForgeries(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	portrait, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	read := func(p *picture.Picture) *document.Document {
		d, err := e.Documents.Read(t.Context(), p, document.Options{Today: today, Text: document.TextCompared})
		if err != nil || d.Print == nil {
			t.Fatalf("the print was not compared: %v", err)
		}
		return d
	}
	if d := read(draw(t, mrz.TD3, 3, true).Image); d.Print.Confirmed != 5 || !d.Print.Sufficient || d.Print.Overprint != "SPECIMEN" {
		t.Errorf("genuine: %+v, want all fields confirmed and the overprint", d.Print)
	}
	for i, kind := range forgery.Kinds() {
		if kind == forgery.Ghost {
			continue
		}
		f, err := forgery.Draw(kind, specimen.Options{Format: mrz.TD3, Seed: uint64(i), Portrait: portrait, Today: today,
			Font: enginetest.Asset(t, "OCRB.otf")}, nil)
		if err != nil {
			t.Fatal(err)
		}
		d := read(f.Image)
		blank := kind == forgery.BlankSheet || kind == forgery.PatternedSheet
		if d.Print.Sufficient || !d.Print.Legible || blank != (len(d.Conflicts) == 0) {
			t.Errorf("%s, %s: %+v, conflicts %+v", kind, f.Change, d.Print, d.Conflicts)
		}
	}
}

// The MRZ's names on a second picture do not outweigh other names on the page.
func TestNamesElsewhere(t *testing.T) {
	testtier.Full(t)
	forged := holder(t, mrz.TD3, "640812", func(f *mrz.Fields) { f.Surname, f.GivenNames = "Lindqvist", "Marta" })
	note := holder(t, mrz.TD3, "640812", nil)
	clear(note.Pix[len(note.Pix)*6/10:])
	read, _, err := enginetest.Shared(t).Documents.ReadSides(t.Context(), []*picture.Picture{forged, note},
		document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	assert.Len(t, read[0].Conflicts, 2, "read[0].Conflicts")
}

// A card's front has no MRZ, and is known by its title.
func TestFrontOfACard(t *testing.T) {
	front := holder(t, mrz.TD1, "640812", nil)
	clear(front.Pix[len(front.Pix)*6/10:])
	d, err := enginetest.Shared(t).Documents.Read(t.Context(), front, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	assert.Nil(t, d.MRZ, "MRZ")
	assert.Equal(t, document.IdentityCard, d.Type, "Type")
}

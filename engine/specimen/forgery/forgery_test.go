package forgery_test

import (
	"bytes"
	"image"
	"slices"
	"testing"
	"time"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/forgery"
	"gatehouse/store/testtier"
)

// plain returns a picture of one colour, which stands in for a portrait.
func plain(r, g, b byte) *picture.Picture {
	p := picture.New(30, 40)
	p.Pix = bytes.Repeat([]byte{r, g, b}, 30*40)
	return p
}

func genuine(t *testing.T, f mrz.Format, seed uint64) (specimen.Options, *specimen.Specimen) {
	t.Helper()
	o := specimen.Options{
		Format: f, Seed: seed, Portrait: plain(200, 140, 110),
		Today: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC), Font: enginetest.Asset(t, "OCRB.otf"),
	}
	s, err := specimen.Draw(o)
	if err != nil {
		t.Fatal(err)
	}
	return o, s
}

// changed returns the rectangle around the pixels in which two pictures differ.
func changed(a, b *picture.Picture) image.Rectangle {
	var r image.Rectangle
	for i := range a.Pix {
		if a.Pix[i] != b.Pix[i] {
			x, y := i/3%a.Width, i/3/a.Width
			r = r.Union(image.Rect(x, y, x+1, y+1))
		}
	}
	return r
}

// differences names the printed fields and the MRZ lines in which two documents differ.
func differences(a, b *specimen.Specimen) (fields []forgery.Kind, lines int) {
	name := func(f mrz.Fields) string { return mrz.Transliterate(f.Surname + " " + f.GivenNames) }
	for kind, differs := range map[forgery.Kind]bool{
		forgery.Name:   name(a.Fields) != name(b.Fields),
		forgery.Birth:  a.Fields.Birth.ISO != b.Fields.Birth.ISO,
		forgery.Number: a.Fields.Number != b.Fields.Number,
		forgery.Expiry: a.Fields.Expiry.ISO != b.Fields.Expiry.ISO,
	} {
		if differs {
			fields = append(fields, kind)
		}
	}
	for i := range a.Lines {
		if a.Lines[i] != b.Lines[i] {
			lines++
		}
	}
	return fields, lines
}

func TestEachKindForgesItsPartOnly(t *testing.T) {
	testtier.Full(t)
	for seed, format := range specimen.Formats() {
		o, s := genuine(t, format, uint64(seed))
		mrzBox := s.LineBoxes[0].Union(s.LineBoxes[len(s.LineBoxes)-1])
		for _, kind := range forgery.Kinds() {
			f, err := forgery.Draw(kind, o, plain(20, 20, 20))
			if err != nil {
				t.Fatalf("%s of %s: %v", kind, format, err)
			}
			fields, lines := differences(s, f.Specimen)
			where := changed(s.Image, f.Image)
			inPrint := !where.Empty() && !where.Overlaps(mrzBox) && !where.Overlaps(s.PortraitBox)
			var ok bool
			switch kind {
			case forgery.MRZ:
				ok = len(fields) == 0 && lines == format.Lines() && !where.Empty() && where.In(mrzBox)
			case forgery.MRZLine:
				ok = len(fields) == 0 && lines == 1 && !where.Empty() && slices.ContainsFunc(s.LineBoxes, where.In)
			case forgery.BlankSheet, forgery.PatternedSheet:
				ok = len(fields) == 4 && lines == 0 && mrzBox.In(where)
			case forgery.Ghost:
				ok = len(fields) == 0 && lines == 0 && inPrint && where.Dx() < s.PortraitBox.Dx()*2/3
			default:
				ok = slices.Equal(fields, []forgery.Kind{kind}) && lines == 0 && inPrint
			}
			if !ok {
				t.Errorf("%s of %s (%s) changed fields %q, %d MRZ lines and the pixels in %v", kind, format, f.Change, fields, lines, where)
			}
		}
	}
}

func TestDrawRefusesWhatItCannotForge(t *testing.T) {
	o, _ := genuine(t, mrz.TD1, 1)
	for _, kind := range []forgery.Kind{"hologram", forgery.Ghost} {
		if _, err := forgery.Draw(kind, o, nil); err == nil {
			t.Errorf("%s without a stranger's portrait: no error", kind)
		}
	}
}

func TestCopiesFollowTheirSeed(t *testing.T) {
	testtier.Full(t)
	_, s := genuine(t, mrz.TD1, 1)
	for name, recapture := range map[string]func(seed uint64) *picture.Picture{
		"photocopy": func(seed uint64) *picture.Picture { return forgery.Photocopy(s.Image, forgery.BlackAndWhite, seed) },
		"screen": func(seed uint64) *picture.Picture {
			p, err := forgery.PhotographScreen(t.Context(), s.Image, seed)
			if err != nil {
				t.Fatal(err)
			}
			return p
		},
	} {
		first := recapture(1)
		if !bytes.Equal(first.Pix, recapture(1).Pix) {
			t.Errorf("%s: one seed gave two pictures", name)
		}
		if bytes.Equal(first.Pix, recapture(2).Pix) {
			t.Errorf("%s: two seeds gave one picture", name)
		}
	}
}

package document_test

import (
	"slices"
	"testing"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestFrontOfAnotherPersonIsRead(t *testing.T) {
	testtier.Full(t)
	sides := []*picture.Picture{drawCardFront(t, specimen.EULicence).Image, holder(t, mrz.TD1, "550823", func(f *mrz.Fields) { *f = mrz.Fields{} })}
	read, best, err := enginetest.Shared(t).Documents.ReadSides(t.Context(), sides, document.Options{Today: today, Text: document.TextCompared})
	if err != nil {
		t.Fatal(err)
	}
	d := read[best]
	if want := (document.Holder{Surname: "ERIKSSON", GivenNames: "ANNA MARIA", Birth: "1974-08-12"}); !slices.Equal(d.OtherHolders(), []document.Holder{want}) {
		t.Errorf("other holders: %+v", d.OtherHolders())
	}
	if expiry := d.Fields[document.FieldExpiry].Visual; expiry != "2031-04-05" || d.Trusted || d.Identity().Surname != "MUSTER" {
		t.Errorf("printed expiry %q, trusted %t, holder %+v", expiry, d.Trusted, d.Identity())
	}
}

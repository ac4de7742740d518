package document

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/engine/document/mrz"
)

func TestChipCorrectsOnlyDoubtfulReadings(t *testing.T) {
	signed := []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}
	for _, c := range []struct {
		name, surname string
		certain       bool
		printed       Agreement
		want          ChipAgreement
	}{
		{"the same", "ERIKSSON", false, "", ChipAgrees},
		{"misread, and printed as signed", "FRIKSSON", false, Confirmed, ChipAgrees},
		{"printed as it was read", "FRIKSSON", false, Similar, ChipNotCompared},
		{"read with certainty", "FRIKSSON", true, Confirmed, ChipDiffers},
		{"no error of OCR", "ERIKSSAN", false, Confirmed, ChipDiffers},
		{"too many errors", "FRLXSSOM", false, Confirmed, ChipDiffers},
	} {
		lines := []string{strings.Replace(signed[0], "ERIKSSON", c.surname, 1), signed[1]}
		d := (&Document{today: time.Date(2011, 1, 1, 0, 0, 0, 0, time.UTC)}).OfChip(lines)
		d.MRZ.Trusted = c.certain
		d.correctMRZ(signed)
		d.Fields[FieldSurname] = d.Fields[FieldSurname].withPrint(c.surname, c.printed)
		got := d.CompareChip(signed)
		f := d.Fields[FieldSurname]
		if got != c.want || f.Has(FromChip) == (got == ChipNotCompared) || f.Agree == (got == ChipDiffers) ||
			got == ChipAgrees && (!d.Trusted || d.MRZ.Format != mrz.TD3 || f.Value != "ERIKSSON") {
			t.Errorf("%s: %d, want %d: %+v", c.name, got, c.want, f)
		}
		if d.RemoveChip(); d.Fields[FieldSurname].Has(FromChip) || !d.Fields[FieldSurname].Agree || slices.Contains(d.Signed, FromChip) {
			t.Errorf("%s: the chip is still there: %+v", c.name, d)
		}
	}
}

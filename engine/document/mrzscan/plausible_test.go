package mrzscan

import (
	"testing"

	"gatehouse/engine/document/mrz"
)

// A card's heading that is forced into a visa's grammar may have a country code, and check digits that hold by chance.
func TestHeadingIsNoMRZ(t *testing.T) {
	for dates, want := range map[[2]string]bool{{"740812", "320415"}: true, {"444444", "320415"}: false, {"444444", "858585"}: false} {
		checked := func(s string) string { return s + string(mrz.CheckDigit(s)) }
		lines := []string{"VIUTOREPUBLICOFUTOPIAIDENTITYCARDABC", checked("REPUBL1C0") + "UTO" + checked(dates[0]) + "F" + checked(dates[1]) + "ABCDEFGH"}
		read := make([]decodedLine, len(lines))
		for i, l := range lines {
			read[i] = decodedLine{text: l, alternatives: make([]mrz.Probabilities, len(l))}
			for k := range l {
				read[i].alternatives[k][mrz.Index(l[k])] = 1
			}
		}
		if got := newCandidate(mrz.MRVB, read, 0, nil).isPlausible(); got != want {
			t.Errorf("with the dates %s: plausible %t, want %t", dates, got, want)
		}
	}
}

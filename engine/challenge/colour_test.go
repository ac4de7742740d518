package challenge

import (
	"math/rand/v2"
	"testing"

	"gatehouse/store/testtier"
)

// lit returns the tints that colours cause at the given times.
func lit(colours []Colour, timesMS []int64, lagMS int64, strength float64) []tint {
	var tints []tint
	for _, at := range timesMS {
		s := shownTint(colours, at-lagMS)
		tints = append(tints, tint{strength * s[0], strength * s[1]})
	}
	return detrend(tints)
}

func everyMS(interval int64) (times []int64) {
	for at := int64(0); at <= 3600; at += interval {
		times = append(times, at)
	}
	return times
}

func TestResponse(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	colours, other, times := drawColours(random).Colours, drawColours(random).Colours, everyMS(colourIntervalMS)
	none, whiteBalance := lit(colours, times, 0, 0), lit(colours, times, 600, -0.03)
	balanced := lit(colours, times, 100, 0.02)
	for i, w := range whiteBalance {
		balanced[i] = tint{balanced[i][0] + w[0], balanced[i][1] + w[1]}
	}
	for _, c := range []struct {
		name           string
		onFace, behind []tint
		confirmed      bool
	}{
		{"a fast device", lit(colours, times, 30, 0.02), none, true},
		{"a slow device", lit(colours, times, 350, 0.02), none, true},
		{"white balance stronger than the response", balanced, whiteBalance, true},
		{"daylight", lit(colours, times, 100, 0.0003), none, false},
		{"as strong behind", lit(colours, times, 100, 0.05), lit(colours, times, 100, 0.05), false},
		{"a television behind", none, lit(other, times, 100, 0.1), false},
		{"late", lit(colours, times, 700, 0.02), none, false},
		{"early", lit(colours, times, -400, 0.02), none, false},
		{"other colours", lit(other, times, 100, 0.05), none, false},
	} {
		if r := measureResponse(colours, times, c.onFace, c.behind); r.isConfirmed() != c.confirmed {
			t.Errorf("%s: %+v, confirmed %t", c.name, r, r.isConfirmed())
		}
	}
}

func TestOtherSequencesAreRarelyConfirmed(t *testing.T) {
	testtier.Full(t)
	const tries = 1000
	random := rand.New(rand.NewPCG(4, 4))
	for _, times := range [][]int64{everyMS(colourIntervalMS), everyMS(500), everyMS(700)} {
		confirmed := 0
		for range tries {
			recorded := drawColours(random).Colours
			r := measureResponse(drawColours(random).Colours, times, lit(recorded, times, 150, 0.05), make([]tint, len(times)))
			if r.isConfirmed() {
				confirmed++
			}
		}
		// The two movements before the colours divide this by about 10.
		if t.Logf("%d frames: %d of %d", len(times), confirmed, tries); confirmed > tries/30 {
			t.Errorf("%d frames: %d of %d other sequences are confirmed", len(times), confirmed, tries)
		}
	}
}

package challenge

import (
	"math/rand/v2"
	"testing"
)

// turning returns a track with the given yaws, spread over a step.
func turning(yaws ...float64) (track []Pose) {
	for i, yaw := range yaws {
		track = append(track, Pose{AtMS: int64(i * movementMS / (len(yaws) - 1)), Yaw: yaw, Width: 90, Height: 100})
	}
	return track
}

func TestTurnsAsPeopleMakeThem(t *testing.T) {
	for _, c := range []struct {
		name              string
		yaws              []float64
		shown, continuous bool
	}{
		{"holds", []float64{0, 1, 0, 8, 22, 30, 31, 29, 30, 32, 30, 29, 30, 31, 30, 30}, true, true},
		{"timid, with jitter", []float64{0, 2, -2, 1, 6, 12, 16, 12, 17, 13, 16, 12, 15, 13, 16, 14}, true, true},
		{"overshoots", []float64{0, 0, 10, 45, 62, 48, 30, 26, 28, 27, 28, 28, 27, 28, 28, 27}, true, true},
		{"returns at once", []float64{0, 0, 12, 26, 14, -4, -6, -1, 0, 0, 1, 0, 0, 0, 0, 0}, true, true},
		{"reacts late", []float64{0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 1, 5, 14, 22}, true, true},
		{"glances back and goes again", []float64{0, 0, 12, 28, 30, 29, 15, 2, 0, 1, 14, 30, 31, 30, 30, 30}, true, true},
		{"still returning from the right", []float64{-18, -9, -2, 0, 9, 20, 26, 27, 27, 26, 27, 27, 26, 27, 27, 27}, true, true},
		{"a slow phone", []float64{0, 0, 28, 30, 2, 0}, true, true},
		{"only returns from the right", []float64{-20, -12, -3, 0, 1, 0}, false, true},
		{"starts turned", []float64{28, 30, 45, 50, 50, 50}, false, true},
		{"does not move", []float64{0, 3, -2, 5, 4, 1}, false, true},
		{"turns the other way", []float64{0, 0, -15, -30, -30, -30}, false, true},
		{"turns both ways", []float64{0, 28, 30, 0, -28, -30}, false, true},
		{"shuffled", []float64{0, 30, 1, 31, 29, 0, 30, 8, 32, 30, 22, 29, 30, 31, 30, 30}, true, false},
	} {
		track := turning(c.yaws...)
		if shown, continuous := showsOnly(TurnLeft, track), isContinuous(TurnLeft, track); shown != c.shown || continuous != c.continuous {
			t.Errorf("%s: shown %t, continuous %t", c.name, shown, continuous)
		}
	}
}

func TestLookingUpChangesBothPitches(t *testing.T) {
	for _, c := range []struct {
		name             string
		pitch, nosePitch float64
		shown            bool
	}{{"a raised head", 14, 18, true}, {"an open mouth", 20, 1, false}, {"a tilted picture", 1, 20, false}} {
		track := turning(0, 0)
		if track[1].Pitch, track[1].NosePitch = c.pitch, c.nosePitch; showsOnly(LookUp, track) != c.shown {
			t.Errorf("%s: shown is %t", c.name, !c.shown)
		}
	}
}

func TestNoTrackAnswersTwoSteps(t *testing.T) {
	random, answered := rand.New(rand.NewPCG(5, 5)), map[Kind]int{}
	for range 20_000 {
		track := turning(0, 0, 0, 0)
		for i := range track {
			size, pitch := 1+0.2*random.NormFloat64(), 10*random.NormFloat64()
			track[i] = Pose{Yaw: 15 * random.NormFloat64(), Pitch: pitch, NosePitch: pitch, Width: 90 * size, Height: 100 * size}
		}
		var answers []Kind
		for _, k := range movements() {
			if showsOnly(k, track) {
				answers = append(answers, k)
				answered[k]++
			}
		}
		if len(answers) > 1 {
			t.Fatalf("%+v answers %v", track, answers)
		}
	}
	if len(answered) != len(movements()) {
		t.Errorf("the tracks answer only %v", answered)
	}
}

func TestTimesMustCoverTheStep(t *testing.T) {
	for _, c := range []struct {
		name  string
		times []int64
		even  bool
	}{
		{"as asked", everyMS(movementIntervalMS), true},
		{"a slow phone", []int64{400, 900, 2000, 2300, 2500, 2900}, true},
		{"a slow customer", []int64{0, 1200, 2400, 3600, 4800, 6000}, true},
		{"late", []int64{900, 1400, 2000, 2600, 3200, 3800}, false},
		{"a gap", []int64{0, 200, 400, 3200, 3400, 3600}, false},
		{"a burst", []int64{0, 10, 20, 30, 40, 50}, false},
		{"backwards", []int64{0, 1200, 600, 1800, 2400, 3000}, false},
		{"twice the same", []int64{0, 1000, 1000, 1800, 2400, 3000}, false},
		{"negative", []int64{-500, 500, 1000, 1800, 2400, 3000}, false},
	} {
		if o := (Observation{Step: Movement(TurnLeft), TimesMS: c.times}); o.isEvenlyTimed() != c.even {
			t.Errorf("%s: evenly timed is %t", c.name, !c.even)
		}
	}
}

package challenge

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

// turning returns a track with the given yaws, spread over a step.
func turning(yaws ...float64) (track []pose) {
	for i, yaw := range yaws {
		track = append(track, pose{atMS: int64(i * movementMS / (len(yaws) - 1)), yaw: yaw, size: 90})
	}
	return track
}

func TestTurnsAsPeopleMakeThem(t *testing.T) {
	for _, c := range []struct {
		name string
		yaws []float64
		want Finding
	}{
		{"holds", []float64{0, 1, 0, 8, 22, 30, 31, 29, 30, 32, 30, 29, 30, 31, 30, 30}, ""},
		{"timid, with jitter", []float64{0, 2, -2, 1, 6, 12, 16, 12, 17, 13, 16, 12, 15, 13, 16, 14}, ""},
		{"overshoots", []float64{0, 0, 10, 45, 62, 48, 30, 26, 28, 27, 28, 28, 27, 28, 28, 27}, ""},
		{"returns at once", []float64{0, 0, 12, 26, 14, -4, -6, -1, 0, 0, 1, 0, 0, 0, 0, 0}, ""},
		{"reacts late", []float64{0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 1, 5, 14, 22}, ""},
		{"glances back and goes again", []float64{0, 0, 12, 28, 30, 29, 15, 2, 0, 1, 14, 30, 31, 30, 30, 30}, ""},
		{"still returning from the right", []float64{-18, -9, -2, 0, 9, 20, 26, 27, 27, 26, 27, 27, 26, 27, 27, 27}, ""},
		{"a slow phone", []float64{0, 0, 28, 30, 2, 0}, ""},
		{"begins the other way", []float64{0, -9, -3, 15, 25, 25}, ""},
		{"only returns from the right", []float64{-20, -12, -3, 0, 1, 0}, NoMovement},
		{"does not move", []float64{0, 3, -2, 5, 4, 1}, NoMovement},
		{"starts turned", []float64{28, 30, 45, 50, 50, 50}, Unclear},
		{"shuffled", []float64{0, 30, 1, 31, 29, 0, 30, 8, 32, 30, 22, 29, 30, 31, 30, 30}, Unclear},
		{"turns the other way first", []float64{0, -28, -30, 0, 28, 30}, WrongMovement},
	} {
		assert.Equal(t, c.want, checkMovement(TurnLeft, turning(c.yaws...)), "%s: checkMovement", c.name)
	}
}

func TestNoTrackAnswersTwoStepsWhereverItIsCut(t *testing.T) {
	random, answered := rand.New(rand.NewPCG(5, 5)), map[Kind]int{}
	for range 20_000 {
		track, answers := turning(0, 0, 0, 0), map[Kind]bool{}
		for i := range track {
			track[i] = pose{yaw: 15 * random.NormFloat64(), pitch: 10 * random.NormFloat64(), size: 90 + 10*random.NormFloat64()}
			for _, k := range movements() {
				if checkMovement(k, track[:i+1]) == "" {
					answers[k] = true
					answered[k]++
				}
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
		{"ended when the movement was seen", []int64{0, 240, 480, 720, 960, 1200}, true},
		{"late", []int64{900, 1400, 2000, 2600, 3200, 3800}, false},
		{"a gap", []int64{0, 200, 400, 3200, 3400, 3600}, false},
		{"a burst", []int64{0, 10, 20, 30, 40, 50}, false},
		{"backwards", []int64{0, 1200, 600, 1800, 2400, 3000}, false},
		{"twice the same", []int64{0, 1000, 1000, 1800, 2400, 3000}, false},
		{"negative", []int64{-500, 500, 1000, 1800, 2400, 3000}, false},
	} {
		if isEvenlyTimed(Movement(TurnLeft), c.times) != c.even {
			t.Errorf("%s: evenly timed is %t", c.name, !c.even)
		}
	}
}

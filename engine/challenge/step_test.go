package challenge

import (
	"math/rand/v2"
	"slices"
	"testing"

	"gatehouse/engine/face"
)

// play draws a whole try. answer gives the finding of step n.
func play(t *testing.T, random *rand.Rand, flash bool, answer func(n int, k Kind) Finding) (v Verdict, kinds []Kind) {
	for try := (Try{Flash: flash}); ; {
		v, err := Judge(nil, try) // there are no templates to compare
		if err != nil {
			t.Fatal(err)
		}
		if v.Over {
			return v, kinds
		}
		step := Next(random, v)
		try.Done, kinds = append(try.Done, Observation{Step: step, Finding: answer(len(kinds), step.Kind)}), append(kinds, step.Kind)
	}
}

func TestRepeatsAndSlips(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, c := range []struct {
		name        string
		flash       bool
		first, want []Finding
		steps       int
	}{
		{"confirmed colours", true, nil, nil, 3},
		{"daylight", true, []Finding{Unclear}, nil, 6},
		{"no flash", false, nil, nil, 5},
		{"a slip after confirmed colours", true, []Finding{"", WrongMovement}, nil, 4},
		{"a slip", false, []Finding{WrongMovement}, nil, 7},
		{"three repeats", false, []Finding{Unclear, FaceLost, NoMovement}, nil, 8},
		{"two slips", false, []Finding{WrongMovement, "", Flat}, []Finding{Flat, WrongMovement}, 3},
		{"four repeats", false, []Finding{Unclear, Unclear, NoMovement, Unclear}, []Finding{NoMovement, Unclear}, 4},
	} {
		for range 200 {
			hasTurn := false
			v, kinds := play(t, random, c.flash, func(n int, k Kind) Finding {
				if n < len(c.first) && c.first[n] != "" {
					return c.first[n]
				}
				hasTurn = hasTurn || k.isSideways()
				return ""
			})
			extra := len(kinds) - c.steps // a turn is added if none was drawn
			if v.Passed != (c.want == nil) || !slices.Equal(v.Findings, c.want) || v.Passed && !hasTurn || extra < 0 || extra > 1 ||
				c.flash != (slices.Index(kinds, Colours) == 0) {
				t.Fatalf("%s: %+v after %v", c.name, v, kinds)
			}
		}
	}
}

func TestLoopOfAllMovementsRarelyPassesASession(t *testing.T) {
	const tries = 200_000
	random, passed := rand.New(rand.NewPCG(2, 2)), 0
	for range tries {
		if v, _ := play(t, random, false, func(n int, k Kind) Finding {
			if k != movements()[n%4] {
				return WrongMovement
			}
			return ""
		}); v.Passed {
			passed++
		}
	}
	if rate := float64(passed) / tries; rate > 1.1/528 { // five tries then stay below 1 %
		t.Errorf("%d of %d tries pass", passed, tries)
	}
}

func TestPassiveLivenessFailsOnlyIfAllStepsAgree(t *testing.T) {
	attack, live, tooNear := face.Liveness{Verdict: face.Attack}, face.Liveness{Verdict: face.Live}, face.Liveness{Verdict: face.NotAssessable}
	if judgeLiveness([]face.Liveness{attack, tooNear, attack}) != NotLive || judgeLiveness([]face.Liveness{attack, live}) != "" ||
		judgeLiveness([]face.Liveness{tooNear}) != "" {
		t.Error("a screen passes, or a customer fails")
	}
}

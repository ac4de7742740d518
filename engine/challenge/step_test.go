package challenge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// drawPath draws a whole challenge in which the colours get the given response.
func drawPath(random *rand.Rand, flash bool, r Response) (kinds []Kind) {
	var done []Observation
	for {
		step, more := Next(random, flash, done)
		if !more {
			return kinds
		}
		done, kinds = append(done, Observation{Step: step, Response: r}), append(kinds, step.Kind)
	}
}

func TestPathsGrowWithoutConfirmedColours(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	confirmed := Response{Strength: 0.05, Correlation: 0.95}
	for _, c := range []struct {
		name            string
		flash           bool
		response        Response
		steps, colourAt int
	}{
		{"confirmed", true, confirmed, 3, 2},
		{"daylight", true, Response{Strength: 0.001, Correlation: 0.9}, MaxSteps, 2},
		{"other colours", true, Response{Strength: 0.05, Correlation: 0.2}, MaxSteps, 2},
		{"no flash", false, confirmed, 5, -1},
	} {
		for range 100 {
			path := drawPath(random, c.flash, c.response)
			turns := slices.ContainsFunc(path[:2], Kind.isSideways)
			if len(path) != c.steps || slices.Index(path, Colours) != c.colourAt || !turns {
				t.Fatalf("%s: %v", c.name, path)
			}
		}
	}
}

func TestNoRecordingFitsThreeTriesOnceInAHundred(t *testing.T) {
	const draws = 100_000
	random, counts, most := rand.New(rand.NewPCG(2, 2)), map[string]int{}, 0
	for range draws {
		path := fmt.Sprint(drawPath(random, false, Response{}))
		counts[path]++
		most = max(most, counts[path])
	}
	t.Logf("%d paths; the most frequent has %d of %d", len(counts), most, draws)
	if 3*most >= draws/100 {
		t.Errorf("one path is drawn %d times in %d", most, draws)
	}
}

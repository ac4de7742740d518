package challenge

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

func TestDimFramesNeitherAccuseNorExcuse(t *testing.T) {
	step := func(l face.Liveness, f Finding) []Observation {
		return []Observation{{Step: Movement(TurnLeft), Liveness: l, Finding: f}}
	}
	attack, live := face.Liveness{Live: 0.1, Verdict: face.Attack, Threshold: 0.7}, face.Liveness{Live: 0.9, Verdict: face.Live, Threshold: 0.7}
	black := face.Liveness{Live: 0.9, Verdict: face.NotAssessable, Threshold: 0.7, Defect: face.Dark}
	dim := func(l face.Liveness, n int) []Observation { return slices.Repeat(step(inDimLight(l)), n) }
	for name, c := range map[string]struct {
		done []Observation
		want []Finding
	}{
		"dim, like an attack":            {dim(attack, 4), []Finding{Unclear}},
		"too dark to be assessed":        {dim(black, 4), []Finding{Unclear}},
		"dim, but clearly live":          {dim(live, 5), nil},
		"a screen that then looks live":  {slices.Concat(step(attack, ""), dim(live, 4)), []Finding{NotLive}},
		"a screen that then gets darker": {slices.Concat(step(attack, ""), step(attack, ""), dim(attack, 4)), []Finding{NotLive}},
	} {
		v, err := Judge(nil, Try{Done: c.done})
		require.NoError(t, err)
		assert.True(t, v.Over, "%s: want the try to be over", name)
		assert.Equal(t, c.want, v.Findings, "%s: the findings", name)
	}
}

func TestDarkSkinIsNotDimLight(t *testing.T) {
	for wall, want := range map[byte]bool{170: false, 90: true} {
		s := sighting{picture: picture.New(120, 120), face: face.Face{Box: face.Box{X: 40, Y: 40, W: 40, H: 40}}}
		for i := range s.picture.Pix {
			s.picture.Pix[i] = wall
			if s.face.Box.Contains(face.Point{float64(i / 3 % 120), float64(i / 3 / 120)}) {
				s.picture.Pix[i] = wall / 4
			}
		}
		assert.Equal(t, want, isDim(&s), "whether a dark face before a wall of %d levels is dim", wall)
	}
}

func TestInconclusiveLivenessNeitherAccusesNorPasses(t *testing.T) {
	step := Observation{
		Step:     Movement(TurnLeft),
		Liveness: face.Liveness{Live: 0.1, Verdict: face.Unsure, Inconclusive: true},
	}

	verdict, err := Judge(nil, Try{Done: slices.Repeat([]Observation{step}, longPath)})
	require.NoError(t, err)

	assert.False(t, verdict.Passed, "whether the try has passed")
	assert.Equal(t, []Finding{LivenessDoubtful}, verdict.Findings, "the findings")
	assert.False(t, LivenessDoubtful.IsEvidence(), "whether the finding is evidence")
}

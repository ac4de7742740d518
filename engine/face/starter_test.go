package face

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/pack"
)

func TestStarterOnlyDoubts(t *testing.T) {
	analyser := &Analyser{
		calibration: &pack.Calibration{Liveness: pack.LivenessCalibration{Live: 0.5, Attack: 0.3}},
		isStarter:   true,
	}
	verdictOf := func(scores ...float64) Verdict {
		frames := make([]Liveness, len(scores))
		for i, score := range scores {
			frames[i].Live = score
			analyser.setVerdict(&frames[i])
		}
		return analyser.FuseLiveness(frames).Verdict
	}

	assert.Equal(t, Live, verdictOf(0.9), "verdict on a high score")
	assert.Equal(t, Unsure, verdictOf(0), "verdict on the lowest score")
	assert.Equal(t, Unsure, verdictOf(0, 0.1), "verdict on several low scores")
	assert.Equal(t, Unsure, verdictOf(0, 1, 1), "verdict if other frames outweigh a low score")

	analyser.isStarter = false
	assert.Equal(t, Attack, verdictOf(0), "verdict of another pack on the lowest score")
}

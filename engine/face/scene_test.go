package face

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSceneOnlyLowersAndNeverAccuses(t *testing.T) {
	const live, attack = 0.7, 0.3
	r := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		score, logit := min(1, live+0.4*r.Float64()), 10*r.NormFloat64()
		got := Liveness{Live: score, Spoof2D: 1 - score, Verdict: Live, Threshold: live}.withScene(logit, attack)
		require.True(t, attack <= got.Live && got.Live <= score, "logit %g: %+v, want a score from %g to %g", logit, got, attack, score)
		require.Equal(t, map[bool]Verdict{true: Live, false: Unsure}[got.Live >= live], got.Verdict, "the verdict of %+v", got)
		require.InDelta(t, 1, got.Live+got.Spoof2D, 1e-9, "the sum of the probabilities")
	}
}

func TestBackgroundDoesNotTellAnAttackFromADoubt(t *testing.T) {
	for verdict, score := range map[Verdict]float64{Live: 0.9, Unsure: 0.5, Attack: 0.1} {
		l := Liveness{Live: score, Verdict: verdict, Threshold: 0.7}
		assert.Equal(t, l, l.withScene(2, 0.3), "%s in a harmless scene", verdict)
		got := l.withScene(-4, 0.3)
		assert.True(t, got.Background, "Background of %s in a suspect scene", verdict)
		assert.Equal(t, verdict == Attack, got.Verdict == Attack, "whether %s is an attack in a suspect scene", verdict)
	}
	assert.False(t, Liveness{Live: 0.99, Verdict: Live, Threshold: 0.7}.withScene(-1, 0.3).Background, "Background of a face that passes anyway")
}

func TestOnlyGreyCancelsAnAttack(t *testing.T) {
	for name, c := range map[string]struct {
		checks Visibility
		want   Verdict
	}{
		"not human":          {NewVisibility(0, 9, 1, 1, 0), Attack},
		"masked":             {NewVisibility(1, 9, 0, 1, 0), Attack},
		"dark glasses":       {NewVisibility(1, 9, 1, 0, 0), Attack},
		"turned":             {NewVisibility(1, 9, 1, 1, 45), Attack},
		"grey":               {NewVisibility(1, 0, 1, 1, 0), NotAssessable},
		"grey and not human": {NewVisibility(0, 0, 1, 1, 0), NotAssessable},
	} {
		assert.Equal(t, c.want, Liveness{Verdict: Attack}.withChecks(c.checks).Verdict, "%s: the verdict of an attack", name)
		assert.Equal(t, NotAssessable, Liveness{Verdict: Live}.withChecks(c.checks).Verdict, "%s: the verdict of a live face", name)
	}
}

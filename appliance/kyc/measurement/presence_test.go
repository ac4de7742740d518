package measurement

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
)

func TestPresence(t *testing.T) {
	rules, err := ruleset.Default()
	require.NoError(t, err, "loading the rules")
	v := New(enginetest.Cached(t), rules, time.Now)
	if v.engine.Pack().IsStarter() {
		assert.False(t, v.maySettleDoubts(v.policy), "whether a challenge settles a doubt of the starter pack")
		return
	}

	passed, moved := ChallengeTry{Result: TryPassed, HasColours: true}, ChallengeTry{Result: TryPassed}
	slipped := ChallengeTry{Result: TryFailed, Findings: []string{string(challenge.WrongMovement)}}
	screen := ChallengeTry{Result: TryFailed, Findings: []string{string(challenge.NotLive)}}
	attack := still{liveness: face.Liveness{Verdict: face.Attack}, isClear: true}
	const doubt, attacked, several = ruleset.ReasonDoubtful, "liveness.attack", "selfie.several_faces"
	addBystander := func(m *Measurements) {
		m.work.faces = 2
		(&signalList{m.result.Signals}).find(ruleset.SingleFace).Status = engine.Failed
	}

	for name, c := range map[string]struct {
		selfie string
		tries  []ChallengeTry
		change func(*Measurements)
		want   string // a reason, or "" for an approval
	}{
		"doubt":                     {doubt, nil, nil, doubt},
		"doubt and challenge":       {doubt, []ChallengeTry{slipped, passed}, nil, ""},
		"movements alone":           {doubt, []ChallengeTry{moved}, nil, doubt},
		"colours in a failed try":   {doubt, []ChallengeTry{{Result: TryFailed, HasColours: true}, moved}, nil, doubt},
		"doubt and failed try":      {doubt, []ChallengeTry{slipped}, nil, doubt},
		"challenge of another":      {doubt, []ChallengeTry{passed}, func(m *Measurements) { m.work.challengeMatch.Similarity = 0 }, doubt},
		"challenge of no holder":    {doubt, []ChallengeTry{passed}, func(m *Measurements) { m.work.holderMatch = &face.Comparison{} }, doubt},
		"a frame like an attack":    {doubt, []ChallengeTry{passed}, func(m *Measurements) { m.work.hasAttackFrame = true }, doubt},
		"a tenant's own limit":      {doubt, []ChallengeTry{passed}, requireLiveness(2), doubt},
		"too little to judge":       {"liveness.not_assessed", []ChallengeTry{passed}, nil, "liveness.not_assessed"},
		"attack and challenge":      {Replayed, []ChallengeTry{passed}, nil, attacked},
		"replaced attack":           {"", []ChallengeTry{passed}, func(m *Measurements) { m.work.replaced = []still{attack} }, attacked},
		"attack in an earlier try":  {"", []ChallengeTry{screen, passed}, nil, attacked},
		"attack hidden by frames":   {doubt, nil, func(m *Measurements) { m.work.alone = &attack.liveness }, attacked},
		"attack with a second face": {Replayed, nil, addBystander, attacked},
		"bystander":                 {"", nil, addBystander, ""},
		"bystander and doubt":       {doubt, nil, addBystander, several},
		"bystander and challenge":   {doubt, []ChallengeTry{passed}, addBystander, ""},
		"two near faces":            {several, nil, nil, several},
	} {
		t.Run(name, func(t *testing.T) {
			run, err := v.Simulate(name, []Specimen{{Input: Selfie, Name: c.selfie}})
			require.NoError(t, err, "simulating")
			m, err := run.Wait()
			require.NoError(t, err, "measuring")
			m.standalone = true
			m.SkipCounterfactual()
			if c.change != nil {
				c.change(m)
			}

			r, err := m.WithPresence(Presence{Tries: c.tries}).Decide(t.Context(), nil)
			require.NoError(t, err, "deciding")
			var codes []string
			for _, reason := range r.Reasons {
				codes = append(codes, reason.Code)
			}
			assert.Equal(t, c.want == attacked, r.HasAttack, "whether there was a clear attack")
			if c.want == "" {
				assert.Empty(t, codes, "reasons")
			} else {
				assert.Contains(t, codes, c.want, "reasons")
			}
		})
	}
}

func requireLiveness(threshold float64) func(*Measurements) {
	return func(m *Measurements) {
		m.policy = &ruleset.Policy{Rules: m.policy.Rules, Thresholds: ruleset.Thresholds{ruleset.Liveness: threshold}}
	}
}

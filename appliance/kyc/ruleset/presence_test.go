package ruleset_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// withPresence returns passing signals, with these passed signals as the only ones about presence.
func withPresence(passed ...string) []engine.Signal {
	all := slices.DeleteFunc(failing(), func(s engine.Signal) bool { return ruleset.IsPresenceSignal(s.Name) })
	for _, name := range passed {
		all = append(all, engine.Signal{Name: name, Status: engine.Passed})
	}
	return all
}

func TestMinimumPresence(t *testing.T) {
	const below = "review presence.insufficient"
	web, link := ruleset.Origin{Channel: "web"}, ruleset.Origin{Channel: "web", HasTicket: true}
	attended, challenge := []string{ruleset.Attended}, []string{ruleset.Challenge, ruleset.ChallengePerson}
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		for _, c := range []struct {
			minimum ruleset.MinimumPresence
			from    ruleset.Origin
			passed  []string
			want    string
		}{
			{ruleset.MinimumPresence{}, web, nil, ""},
			{ruleset.MinimumPresence{}, web, []string{ruleset.PresenceSufficient}, ""},
			{ruleset.MinimumPresence{}, link, []string{ruleset.PresenceSufficient}, below}, // as in a dry run
			{ruleset.MinimumPresence{}, link, attended, below},
			{ruleset.MinimumPresence{}, link, challenge[:1], below},
			{ruleset.MinimumPresence{}, link, challenge, ""},
			{ruleset.MinimumPresence{CaptureLink: "attended"}, link, attended, ""},
			{ruleset.MinimumPresence{CaptureLink: "photo", Web: "challenge"}, link, attended, below},
			{ruleset.MinimumPresence{Web: "attended"}, web, nil, below},
			{ruleset.MinimumPresence{Web: "attended"}, web, challenge, ""},
			{ruleset.MinimumPresence{App: "challenge"}, web, nil, ""},
		} {
			got := reasons(decided(t, rules, c.minimum.Apply(withPresence(c.passed...), c.from)))
			assert.Equal(t, c.want, got, "%s, %+v: reasons", name, c)
		}
		for signal, code := range map[string]string{ruleset.Challenge: "challenge_failed", ruleset.ChallengePerson: "other_person"} {
			signals := append(withPresence(), engine.Signal{Name: signal, Status: engine.Failed})
			got := reasons(decided(t, rules, signals))
			assert.Equal(t, "review presence."+code, got, "%s, %s: reasons", name, signal)
			assert.True(t, ruleset.RevealsSuspicion(signal), "%s, %s: RevealsSuspicion", name, signal)
		}
	}
}

func TestChallengeNeverRejects(t *testing.T) {
	low := 0.1
	failed := append(withPresence(), engine.Signal{Name: ruleset.Challenge, Status: engine.Failed},
		engine.Signal{Name: ruleset.ChallengePerson, Status: engine.Failed, Value: &low},
		engine.Signal{Name: ruleset.PresenceSufficient, Status: engine.Failed})
	for _, c := range []struct {
		when    string
		signals []engine.Signal
		want    ruleset.Outcome
	}{
		{`failed("presence.challenge")`, failed, ruleset.Review},
		{`failed("presence.sufficient")`, failed, ruleset.Review},
		{`value("presence.same_person") < 0.2`, failed, ruleset.Review},
		{`!passed("presence.challenge") && !passed("presence.attended")`, withPresence(), ruleset.Review},
		{`failed("presence.challenge") || passed("document.zone")`, failed, ruleset.Rejected},
	} {
		rules := compiled(t, strings.Replace(document(c.when), `"review","reason":"code"`, `"rejected","reason":"code"`, 1))
		if d := decided(t, rules, c.signals); d.Outcome != c.want || d.Reasons[0].Code != "code" {
			t.Errorf("%s: %s for %s", c.when, d.Outcome, reasons(d))
		}
	}
}

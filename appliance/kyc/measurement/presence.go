package measurement

import (
	"context"
	"strings"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine/picture"
)

// These are the results of a ChallengeTry.
const (
	TryPassed      = "passed"
	TryFailed      = "failed"
	TryInterrupted = "interrupted" // not judged: it was abandoned or not measurable, a step came late, or its link was replaced
)

// These are the findings of the server, beside those of package challenge.
const (
	FindingEarly         = "too_early"
	FindingLate          = "too_late"
	FindingModelsChanged = "models_changed"
	FindingLinkReplaced  = "link_replaced"
)

// ChallengeTry describes one try at the challenge. It holds no biometric data.
type ChallengeTry struct {
	StartedAt time.Time `json:"started_at"`
	Result    string    `json:"result"`
	// NoFlash is set if the customer declined flashing colours.
	NoFlash  bool     `json:"no_flash,omitempty"`
	Steps    []string `json:"steps,omitempty"` // those that were answered
	Findings []string `json:"findings,omitempty"`
	// Chain is the last link of the hash chain over the nonce and all frames.
	Chain string `json:"chain"`
}

// Presence is what a session holds about whether the customer was there.
type Presence struct {
	ruleset.Origin
	Attended bool
	Tries    []ChallengeTry
}

// WithPresence returns a copy of m that is decided with what is known of the customer's presence.
func (m *Measurements) WithPresence(p Presence) *Measurements {
	own := *m
	own.presence = p
	return &own
}

// compareWithChallenge compares the selfie with a frame of the passed challenge. Embedding the frame anew lets any pack
// decide, whichever has judged the challenge. A frame without a face leaves the comparison unavailable.
func (v *verification) compareWithChallenge(ctx context.Context, frame []byte) error {
	if frame == nil {
		return nil
	}
	p, err := v.v.engine.Decode(ctx, frame)
	if picture.IsRefusal(err) { // the customer cannot retake it
		return nil
	}
	if err != nil {
		return err
	}
	found, err := v.v.engine.Faces.Detect(ctx, p)
	if err != nil || len(found) == 0 {
		return err
	}
	who, err := v.embed(ctx, p, found[0])
	if err != nil || who == nil {
		return err
	}
	c, err := v.v.engine.Faces.Compare(v.selfie.template, who.template)
	v.challengeMatch = &c
	return err
}

// addPresenceSignals adds the signals about attendance and the challenge.
func (m *Measurements) addPresenceSignals(l *signalList) {
	if m.presence.Attended {
		l.addFact(ruleset.Attended, true, 0)
	}
	var judged *ChallengeTry
	for _, t := range m.presence.Tries {
		if t.Result != TryInterrupted {
			judged = &t
		}
	}
	switch {
	case judged == nil && len(m.presence.Tries) > 0:
		l.addMissing(ruleset.Challenge, "no try was finished")
	case judged == nil:
	case judged.Result == TryFailed:
		l.addFact(ruleset.Challenge, false, 0).Note = strings.ReplaceAll(strings.Join(judged.Findings, ", "), "_", " ")
	default:
		l.addFact(ruleset.Challenge, true, 0)
		m.work.addChallengePerson(l)
	}
}

func (v *verification) addChallengePerson(l *signalList) {
	c := v.challengeMatch
	if c == nil {
		l.addMissing(ruleset.ChallengePerson, "the faces were not compared")
		return
	}
	threshold := v.v.engine.Pack().Calibration.Match.Match
	s := l.addMeasured(ruleset.ChallengePerson, c.Similarity, threshold, c.Similarity >= threshold, 0)
	s.FMR, s.Model = &c.FMR, c.Model
}

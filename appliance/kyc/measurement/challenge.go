package measurement

import (
	"context"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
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
	NoFlash bool `json:"no_flash,omitempty"`
	// HasColours is set if the face has reflected them.
	HasColours bool     `json:"has_colours,omitempty"`
	Steps      []string `json:"steps,omitempty"` // those that were answered
	Findings   []string `json:"findings,omitempty"`
	// Chain is the last link of the hash chain over the nonce and all frames.
	Chain string `json:"chain"`
}

// IsAttack reports whether the try has clearly shown a print or a screen.
func (t ChallengeTry) IsAttack() bool { return slices.Contains(t.Findings, string(challenge.NotLive)) }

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
	v.challenger, v.challengeMatch = who, &c
	return err
}

// compareChallengeWithHolder compares the face in the challenge with the one that the selfie must match. Without that, a selfie
// that blends two people could join one's challenge to the other's document.
func (v *verification) compareChallengeWithHolder() error {
	if v.challenger == nil {
		return nil
	}
	holders := v.v.scope.OnFile
	if portrait := v.matchedPortrait(); portrait != nil {
		holders = []face.Template{portrait.template}
	}
	i := slices.IndexFunc(holders, func(t face.Template) bool { return t.Model == v.challenger.template.Model })
	if i < 0 {
		return nil
	}

	c, err := v.v.engine.Faces.Compare(holders[i], v.challenger.template)
	v.holderMatch = &c
	return err
}

// addChallengeSignals adds the signals about attendance and the challenge.
func (m *Measurements) addChallengeSignals(l *signalList) {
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
	if m.presence.NeedsVoucher && ruleset.Presence(l.signals) == ruleset.PresencePhoto {
		l.addFact(ruleset.Attended, false, 0)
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

package capture

import (
	"net/http"

	"gatehouse/appliance/kyc/capture/liveness"
)

func (v *visit) showChallenge() error {
	if !v.wantsJSON() {
		return v.next()
	}
	return v.sendChallenge(v.Challenges.Status(v.r.Context(), v.caller.Caller, v.caller.Session))
}

func (v *visit) startChallenge() error {
	f, err := v.readFields()
	if err != nil {
		return err
	}
	if err := v.checkChallengeIsDue(); err != nil {
		return err
	}
	return v.sendChallenge(v.Challenges.Start(v.r.Context(), v.caller.Caller, v.caller.Session, f.NoFlash))
}

func (v *visit) putStep() error {
	if err := v.checkChallengeIsDue(); err != nil {
		return err
	}
	parts, err := v.openForm(challengeLabel, maxStepBytes)
	if err != nil {
		return err
	}
	manifest, frames, err := parts.step(&v.claim)
	if err != nil {
		return err
	}
	return v.sendChallenge(v.Challenges.Step(v.r.Context(), v.caller.Caller, v.caller.Session, manifest, frames))
}

// checkChallengeIsDue admits the challenge only after the consent and the pictures.
func (v *visit) checkChallengeIsDue() error {
	view, err := v.Tickets.View(v.r.Context(), v.caller, v.language())
	if err == nil && !view.CanChallenge {
		return errWrongStep
	}
	return err
}

func (v *visit) sendChallenge(status *liveness.Status, err error) error {
	if err != nil {
		return err
	}
	return v.sendJSON(http.StatusOK, status)
}

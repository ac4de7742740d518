package standing

import (
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// suspicion is a check whose failure is a finding. docs/reference/session-details.md lists them.
type suspicion struct {
	signal, reason string
	// ofFace means that the finding is attached to the selfie. A search's result is not, or it would pass to every look-alike.
	ofFace bool
}

func suspicions() []suspicion {
	return []suspicion{
		{ruleset.PossibleFace, "match.other_person", true},
		{ruleset.SamePerson, "selfie.other_person", true},
		{ruleset.ChallengePerson, "presence.other_person", true},
		{ruleset.NoAttack, "liveness.attack", true},
		{ruleset.SameFace, ReasonOtherFace, true},
		{ruleset.Print, "document.print", true},
		{ruleset.Ghost, "document.ghost", true},
		{ruleset.Dates, "document.impossible_date", true},
		{ruleset.ChipAuthentic, "chip.invalid", true},
		{ruleset.ChipOriginal, "chip.copy", true},
		{ruleset.ChipData, "chip.other_document", true},
		{ruleset.ChipPortrait, "chip.other_person", true},
		{ruleset.RegistryFace, "registry.other_person", true},
		{ruleset.NotListed, "blocklist.face", false},
		{ruleset.Unique, "duplicate.face", false},
		{ruleset.Attempts, "duplicate.attempts", false},
	}
}

// checks reads the signals of a decision. Findings rest on them, because a tenant's rules may give any reason code.
type checks struct {
	*records.Decision
	session *command.Session
	// otherHolder means that the document is on file with another face, and sameHolder that the applicant is under another reference.
	otherHolder, sameHolder bool
	otherPortrait, isReplay bool // as in Assessment
	setAside                []records.SetAside
	// isStrangersDocument means that no usable selfie has come, and the portrait clearly differs from the face on file.
	isStrangersDocument bool
}

func (c checks) signal(name string) engine.Signal {
	if i := slices.IndexFunc(c.Signals, func(s engine.Signal) bool { return s.Name == name }); i >= 0 {
		return c.Signals[i]
	}
	return engine.Signal{}
}

func (c checks) failed(name string) bool { return c.signal(name).Status == engine.Failed }
func (c checks) passed(name string) bool { return c.signal(name).Status == engine.Passed }

func (c checks) marks(documents [][]byte) *command.Marks {
	m := &command.Marks{Documents: documents, OtherIdentity: c.failed(ruleset.SameIdentity), OtherHolder: c.otherHolder}
	m.Replayed = slices.ContainsFunc([]string{ruleset.NotDocument, ruleset.SamePerson, ruleset.ChallengePerson}, c.failed)
	// After an attack, a live selfie may be a better replay, which must not stop a customer. Any other face counts, or a fraudster
	// could keep their own out of the finding by sending an attack first.
	isNoCustomer := c.passed(ruleset.Unique) && !c.passed(ruleset.SameFace) && !state.IsReauthentication(c.session)
	isAttacker := c.passed(ruleset.Liveness) && (isNoCustomer || c.failed(ruleset.PossibleFace))
	m.Replayed = m.Replayed || c.isReplay
	if !m.Replayed && c.failed(ruleset.NoAttack) && !isAttacker {
		// It stops nobody until staff reject the session for a fraud other than the replay.
		m.Replayed = true
		m.FollowsAttack = c.hasOtherSelfie()
	}
	hasPassedAsLive := c.passed(ruleset.Liveness) || c.passed(ruleset.ChallengePerson)
	m.Live = !m.Replayed && hasPassedAsLive
	hasUsableFace := c.passed(ruleset.NoAttack) || c.failed(ruleset.Liveness) || c.passed(ruleset.Match) || c.failed(ruleset.Match)
	if !m.Live && !m.Replayed && hasUsableFace {
		m.Live = c.failed(ruleset.PossibleFace) // a replay would show the document's holder
		m.Unproven = !m.Live
	}
	m.OtherFace = c.failed(ruleset.SameFace) && c.signal(ruleset.SameFace).FMR != nil || state.IsReauthentication(c.session) && c.failed(ruleset.Match)
	// Without a face on file, whoever is not the holder of the customer's document is not the customer either.
	isStolen := c.passed(ruleset.SameIdentity) && c.failed(ruleset.PossibleFace) && !c.passed(ruleset.SameFace)
	// A poor selfie of the customer may differ from their portrait too, so something else must agree.
	isBorneOut := c.showsHolder() || c.failed(ruleset.PossibleFace) || m.OtherIdentity
	hasOtherPortrait := c.isStrangersDocument || (c.otherPortrait && isBorneOut)
	m.OtherFace = m.OtherFace || isStolen || hasOtherPortrait
	return m
}

// hasOtherSelfie reports whether the last selfie is not the attack that the session has seen, although it may be doubtful.
func (c checks) hasOtherSelfie() bool {
	live, limit := c.signal(ruleset.Liveness), c.signal(ruleset.NoAttack).Threshold
	isAboveAttack := live.Value != nil && limit != nil && *live.Value >= *limit
	isOnlyDoubtful := c.failed(ruleset.Liveness) && isAboveAttack
	return c.passed(ruleset.Liveness) || isOnlyDoubtful
}

// lacksUsableSelfie reports whether a verification has no selfie that shows who has come.
func (c checks) lacksUsableSelfie() bool {
	isCompared := c.passed(ruleset.Match) || c.failed(ruleset.Match) || c.passed(ruleset.SameFace)
	return state.NeedsSelfie(c.session.Kind) && !isCompared
}

// showsHolder reports whether the face that was compared with those on file is the document's.
func (c checks) showsHolder() bool {
	return c.passed(ruleset.Match) || !state.NeedsSelfie(c.session.Kind)
}

// isExcused reports whether a failed check has an innocent explanation.
func (c checks) isExcused(signal string) bool {
	switch signal {
	case ruleset.PossibleFace:
		return c.failed(ruleset.AdultPortrait)
	case ruleset.SameFace: // a mistyped reference, or a picture on file that cannot be read
		return c.failed(ruleset.SameIdentity) || c.signal(signal).FMR == nil
	case ruleset.RegistryFace: // a misread number, or a poor selfie
		return !c.passed(ruleset.RegistryData) || c.signal(ruleset.Match).Status == engine.Unavailable
	case ruleset.Unique: // a customer under a second reference
		return c.sameHolder
	case ruleset.Print, ruleset.Dates: // it may be misread
		return !slices.ContainsFunc(c.Reasons, func(r records.Reason) bool { return r.Signal == signal && r.Class != ruleset.Retake }) &&
			(!c.passed(ruleset.MRZTrusted) || c.failed(ruleset.PrintLegible))
	}
	return false
}

// suspicion returns the finding that the checks give, or nil. Anybody can fail a re-authentication under a customer's
// reference, so its rejection gives none, unless there was an attack.
func (c checks) suspicion(u *keys.Subject) (f *command.Finding, err error) {
	isFailedAttempt := c.Outcome == state.Rejected && state.IsReauthentication(c.session) && !c.failed(ruleset.NoAttack)
	if c.Outcome == state.Approved || isFailedAttempt {
		return nil, nil
	}
	var codes []string
	if c.otherHolder && c.showsHolder() {
		codes = append(codes, ReasonOtherHolder)
	}
	if c.otherPortrait && c.showsHolder() && !c.failed(ruleset.SameIdentity) {
		codes = append(codes, ReasonOtherFace)
	}
	for _, d := range c.setAside {
		codes = append(codes, d.Suspicions...)
	}
	ofFace := len(codes) > 0
	for _, one := range suspicions() {
		if c.failed(one.signal) && !c.isExcused(one.signal) && !slices.Contains(codes, one.reason) {
			codes, ofFace = append(codes, one.reason), ofFace || one.ofFace
		}
	}
	if len(codes) == 0 {
		return nil, nil
	}
	f = &command.Finding{Face: ofFace}
	f.Sealed, err = records.SealJSON(u, reasonsPlace(c.session.Id), slices.Compact(codes))
	return f, err
}

package records

import (
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// SealChallengeTries encrypts the list of a session's tries at the challenge.
func SealChallengeTries(u *keys.Subject, session string, tries []measurement.ChallengeTry) ([]byte, error) {
	return SealJSON(u, Place("sessions", "challenge_tries", session), tries)
}

// ChallengeTries decrypts a session's tries at the challenge, the oldest first. A pass that a new link has revoked counts
// as interrupted; the state machine cannot write that into the encrypted list.
func (s *Store) ChallengeTries(row *command.Session) (tries []measurement.ChallengeTry, err error) {
	if len(row.Challenge.GetTries()) == 0 {
		return nil, nil
	}
	u, err := s.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	if err := OpenJSON(u, Place("sessions", "challenge_tries", row.Id), row.Challenge.Tries, &tries); err != nil {
		return nil, DamagedError(err, "the challenge of session "+row.Id)
	}
	if last := len(tries) - 1; last >= 0 && tries[last].Result == measurement.TryPassed && !row.Challenge.Passed {
		tries[last].Result, tries[last].Findings = measurement.TryInterrupted, []string{measurement.FindingLinkReplaced}
	}
	return tries, nil
}

// Origin returns what selects a session's minimum presence. A session without a selfie needs none.
func Origin(row *command.Session) ruleset.Origin {
	if !state.TakesSelfie(row) {
		return ruleset.Origin{}
	}
	return ruleset.Origin{Channel: row.Consent.GetChannel(), HasTicket: row.Ticket != nil, IsFromBank: state.IsSelfieFromBank(row)}
}

package state

import (
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// These are the values of Evidence.Judged.
const (
	JudgedHarmless = "harmless" // it is live, or too poor to say anything
	JudgedDoubt    = "doubt"    // or it has too little around the face
	JudgedAttack   = "attack"
)

// IsAdvised reports whether e, which may be nil, is a selfie that was refused on arrival and has not passed liveness. That is only
// advice: a program of an earlier release submits it anyway, and the verification then judges it.
func IsAdvised(e *command.Evidence) bool {
	return e.GetOnArrival() && (e.Judged == JudgedDoubt || e.Judged == JudgedAttack)
}

// mayShowAttack reports whether evidence must outlive its replacement, because it is an attack or nobody has looked.
func mayShowAttack(e *command.Evidence) bool {
	isUnseen := e.Slot == SlotSelfie && e.Judged == "" && e.Refused == "" && e.Specimen == ""
	return isUnseen || e.Judged == JudgedAttack
}

// HasUndecidedAttack reports whether an open session has seen an attack since its last decision, if any.
func HasUndecidedAttack(s *command.Session) bool {
	return slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool { return e.Tries > 0 && e.Judged == JudgedAttack })
}

// chargeAdvice counts the advice on a re-authentication's selfie as an attempt, because it tells an attacker as much as a submission
// does. The last attempt gets no advice, and is left for the submission.
func (a *applier) chargeAdvice(s *command.Session, e *command.Evidence, limit uint32) error {
	if !IsAdvised(e) || !usesAttempts(s) {
		return nil
	}
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil {
		return err
	}
	if u.Reauthentications+1 >= cmp.Or(limit, DefaultMaxReauthentications) {
		e.Refused, e.OnArrival = "", false
		return nil
	}

	u.Reauthentications++
	return a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u)
}

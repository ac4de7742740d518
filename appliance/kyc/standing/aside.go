package standing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ReasonSetAside is the reason of a session whose customer has replaced a document, if something speaks against that one.
const ReasonSetAside = "document.set_aside"

// reasonOtherPerson is the reason of a selfie that clearly shows another person than the portrait.
const reasonOtherPerson = "match.other_person"

// JudgeSetAside returns what stays of the result for a document that was set aside: its suspicions under every rule set, and other
// signs of a fake if the rules act on them. A poor picture or a doubtful match does not stay, because the document proves nothing.
func JudgeSetAside(r *measurement.Result) records.SetAside {
	out := records.SetAside{Document: r.Document}
	c := checksOf(r)
	signs := []string{ruleset.NotPhotocopy, ruleset.NotScreen, ruleset.Validity, ruleset.NotSpecimen, ruleset.NotDocument}
	doubt := func(signal string) {
		text := fmt.Sprintf("the check %q failed", ruleset.Lookup(signal).Label)
		if signal == ruleset.PossibleFace {
			text = "its portrait does not match the selfie"
		}
		out.Doubts = append(out.Doubts, text)
	}
	for _, reason := range r.Reasons {
		if slices.Contains(signs, reason.Signal) && c.failed(reason.Signal) {
			doubt(reason.Signal)
		}
	}
	for _, one := range suspicions() {
		isOfDocument := strings.HasPrefix(one.signal, "document.") || one.signal == ruleset.PossibleFace
		if isOfDocument && c.raises(one) {
			out.Suspicions = append(out.Suspicions, one.reason)
			doubt(one.signal)
		}
	}
	return out
}

// JudgeReplaced is JudgeSetAside for a single picture that was not refused for its document. If it is poor, only its name stays.
// So it is with a back, whose ghost portrait could pass for the portrait.
func JudgeReplaced(r *measurement.Result, isBack bool) records.SetAside {
	if r.Document.UsableIdentity() == nil {
		return records.SetAside{Unsure: true}
	}
	if isPoor, _ := poorPictures(r); isPoor || isBack {
		return records.SetAside{Document: r.Document, Unsure: true}
	}
	return JudgeSetAside(r)
}

// poorPictures reports whether the rules ask for a better picture of the document, and for a better selfie. A retake that they
// make of a suspicion does not count.
func poorPictures(r *measurement.Result) (document, selfie bool) {
	c := checksOf(r)
	for _, reason := range r.Reasons {
		isSuspicion := slices.ContainsFunc(suspicions(), func(one suspicion) bool { return one.signal == reason.Signal && c.raises(one) })
		isUnaccepted := reason.Signal == ruleset.DocumentAccepted || reason.Signal == ruleset.Unexpired
		isOfAttack := reason.Signal == ruleset.Liveness && c.failed(ruleset.NoAttack) // an attack fails both checks
		if reason.Class != ruleset.Retake || isSuspicion || isUnaccepted || isOfAttack {
			continue
		}
		switch ruleset.Lookup(reason.Signal).Picture {
		case "", ruleset.MissingSide:
		case ruleset.Selfie:
			selfie = true
		default:
			document = true
		}
	}
	return document, selfie
}

func checksOf(r *measurement.Result) checks {
	c := checks{Decision: &records.Decision{Signals: r.Signals}}
	for _, reason := range r.Reasons {
		c.Reasons = append(c.Reasons, records.Reason{Signal: reason.Signal, Class: reason.Class})
	}
	return c
}

func (c checks) raises(one suspicion) bool { return c.failed(one.signal) && !c.isExcused(one.signal) }

// HasFinding reports whether the result for a session has an alert, a blocked face, or a suspicion that no poor picture explains.
// Such a session must be decided, because a retake, a cancellation or its expiry would drop the finding. What a reviewer has seen
// already does not count.
func HasFinding(session *command.Session, r *measurement.Result, setAside []records.SetAside) bool {
	isSelfieNew := slices.ContainsFunc(session.Evidence, func(e *command.Evidence) bool {
		return e.Tries > 0 && (e.Slot == state.SlotSelfie || e.Judged == state.JudgedAttack)
	})
	return hasFinding(r, setAside, state.HasUndecidedDocument(session), isSelfieNew)
}

// AsksForRetake reports whether a node would answer a first try with a request for another picture, instead of a case.
func AsksForRetake(r *measurement.Result) bool {
	return r.AsksForRetake() && !hasFinding(r, nil, true, true)
}

func hasFinding(r *measurement.Result, setAside []records.SetAside, isDocumentNew, isSelfieNew bool) bool {
	c := checksOf(r)
	if c.failed(ruleset.NoHit) || c.failed(ruleset.NotListed) {
		return true
	}

	if r.HasAttack && isSelfieNew {
		return true
	}

	isDocumentPoor, isSelfiePoor := poorPictures(r)
	if isDocumentNew && slices.ContainsFunc(setAside, func(d records.SetAside) bool { return raisesSuspicion(d, isSelfiePoor) }) {
		return true
	}
	return slices.ContainsFunc(suspicions(), func(one suspicion) bool {
		hasReason := slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool { return reason.Signal == one.signal })
		switch {
		case !hasReason || !c.raises(one):
			return false
		case one.signal == ruleset.Unique || one.signal == ruleset.Attempts: // only the decision can tell a customer who has returned
			return false
		case one.signal == ruleset.NoAttack: // Result.HasAttack has answered
			return false
		case one.signal == ruleset.ChallengePerson && c.failed(ruleset.Liveness) && c.passed(ruleset.Match): // doubtful, but good enough to compare
			return isSelfieNew
		case one.signal == ruleset.SamePerson || one.signal == ruleset.ChallengePerson:
			return isSelfieNew && !isSelfiePoor
		case strings.HasPrefix(one.signal, "document.") && one.signal != ruleset.RegistryFace:
			return isDocumentNew && !isDocumentPoor
		}
		return (isDocumentNew || isSelfieNew) && !isDocumentPoor && !isSelfiePoor
	})
}

// raisesSuspicion reports whether a document that was set aside has a suspicion that a better selfie could not end.
func raisesSuspicion(d records.SetAside, isSelfiePoor bool) bool {
	return slices.ContainsFunc(d.Suspicions, func(code string) bool { return code != reasonOtherPerson || !isSelfiePoor })
}

// differenceFrom compares a document with the applicant. An unsure reading counts only if a trusted MRZ has a wholly different identity.
func (a *Applicant) differenceFrom(d records.SetAside) person.Difference {
	worst := person.SameIdentity
	for _, own := range a.Identities {
		worst = max(worst, person.Differ(own, measurement.IdentityOf(d.Document)))
	}
	if d.Unsure && (worst != person.OtherIdentity || d.Document.MRZ == nil || !d.Document.MRZ.Trusted) {
		return person.SameIdentity
	}
	return worst
}

// checkSetAside objects if a document that was set aside is doubted, or has another identity than the applicant.
func (s *Service) checkSetAside(_ context.Context, r *Assessment) error {
	a, worst := r.applicant, person.SameIdentity
	var doubts []string
	for _, d := range a.SetAside {
		doubts = append(doubts, d.Doubts...)
		difference := a.differenceFrom(d)
		worst = max(worst, difference)
		if d.Session != "" && (len(d.Doubts) > 0 || difference != person.SameIdentity) {
			doubts = append(doubts, "the pictures were sent in session "+d.Session)
		}
	}
	switch worst {
	case person.ChangedIdentity:
		doubts = append(doubts, "it has another name or date of birth")
	case person.OtherIdentity:
		doubts = append(doubts, "it has a wholly different identity")
	}
	if len(doubts) == 0 {
		return nil
	}
	slices.Sort(doubts)
	change := person.NameOrBirth
	if worst == person.OtherIdentity {
		change = person.WholeIdentity
	}
	r.conflict(Objection{
		Reason: ReasonSetAside,
		Text:   "the customer first sent another document: " + strings.Join(slices.Compact(doubts), "; "),
		change: change,
		keys:   []string{fmt.Sprintf("aside/%s/%d", a.Session.Id, a.Session.Attempt)},
	})
	return nil
}

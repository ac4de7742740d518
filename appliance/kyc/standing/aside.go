package standing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/records"
)

// ReasonSetAside is the reason of a session whose customer has replaced a document, if something speaks against that one.
const ReasonSetAside = "document.set_aside"

// JudgeSetAside returns what stays of the result for a document that was set aside: its suspicions under every rule set, and other
// signs of a fake if the rules act on them. A poor picture or a doubtful match does not stay, because the document proves nothing.
func JudgeSetAside(r *measurement.Result) records.SetAside {
	out := records.SetAside{Document: r.Document}
	c := checks{Decision: &records.Decision{Signals: r.Signals}}
	signs := []string{ruleset.NotPhotocopy, ruleset.NotScreen, ruleset.Validity, ruleset.NotSpecimen, ruleset.NotDocument}
	doubt := func(signal string) {
		text := fmt.Sprintf("the check %q failed", ruleset.Lookup(signal).Label)
		if signal == ruleset.PossibleFace {
			text = "its portrait does not match the selfie"
		}
		out.Doubts = append(out.Doubts, text)
	}
	for _, reason := range r.Reasons {
		c.Reasons = append(c.Reasons, records.Reason{Signal: reason.Signal, Class: reason.Class})
		if slices.Contains(signs, reason.Signal) && c.failed(reason.Signal) {
			doubt(reason.Signal)
		}
	}
	for _, one := range suspicions() {
		isOfDocument := strings.HasPrefix(one.signal, "document.") || one.signal == ruleset.PossibleFace
		if isOfDocument && c.failed(one.signal) && !c.isExcused(one.signal) {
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
	isPoor := slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool {
		part := ruleset.Lookup(reason.Signal).Picture
		isOfPicture := part != "" && part != ruleset.Selfie && part != ruleset.MissingSide
		return reason.Class == ruleset.Retake && isOfPicture && reason.Signal != ruleset.DocumentAccepted && reason.Signal != ruleset.Unexpired
	})
	if isPoor || isBack {
		return records.SetAside{Document: r.Document, Unsure: true}
	}
	return JudgeSetAside(r)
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
	r.conflict(Objection{
		Reason: ReasonSetAside,
		Text:   "the customer first sent another document: " + strings.Join(slices.Compact(doubts), "; "),
		Second: worst == person.OtherIdentity,
		keys:   []string{fmt.Sprintf("aside/%s/%d", a.Session.Id, a.Session.Attempt)},
	})
	return nil
}

package standing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
)

// ReasonSetAside is the reason of a session whose customer was told to replace a document, if something speaks against that one.
const ReasonSetAside = "document.set_aside"

// JudgeSetAside returns what stays of the result for a document that was set aside: its suspicions under every rule set, and other
// signs of a fake if the rules act on them. A poor picture or a doubtful match does not stay, because the document proves nothing.
func JudgeSetAside(r *measurement.Result) records.SetAside {
	out := records.SetAside{Document: r.Document}
	c := checks{Decision: &records.Decision{Signals: r.Signals}}
	signs := []string{ruleset.NotPhotocopy, ruleset.NotScreen, ruleset.Validity, ruleset.NotSpecimen, ruleset.NotDocument}
	doubt := func(signal string) {
		out.Doubts = append(out.Doubts, fmt.Sprintf("the check %q failed", ruleset.Lookup(signal).Label))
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

// checkSetAside objects if a document that was set aside is doubted, or has another identity than the applicant.
func (s *Service) checkSetAside(_ context.Context, r *Assessment) error {
	a, worst := r.applicant, measurement.SameIdentity
	var doubts []string
	for _, d := range a.SetAside {
		doubts = append(doubts, d.Doubts...)
		for _, own := range a.Identities {
			worst = max(worst, measurement.Differ(own, measurement.IdentityOf(d.Document)))
		}
	}
	switch worst {
	case measurement.ChangedIdentity:
		doubts = append(doubts, "it has another name or date of birth")
	case measurement.OtherIdentity:
		doubts = append(doubts, "it has a wholly different identity")
	}
	if len(doubts) == 0 {
		return nil
	}
	slices.Sort(doubts)
	r.conflict(Objection{
		Reason: ReasonSetAside,
		Text:   "the customer first sent an expired or unaccepted document: " + strings.Join(slices.Compact(doubts), "; "),
		Second: worst == measurement.OtherIdentity,
		keys:   []string{fmt.Sprintf("aside/%s/%d", a.Session.Id, a.Session.Attempt)},
	})
	return nil
}

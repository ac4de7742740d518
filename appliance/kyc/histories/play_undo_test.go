package histories

import (
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
)

// This file plays how staff undo a mistake.

func (w *world) withdrawVote(s step) error {
	v := first(w.visits, func(v *visit) bool { return state.CaseID(v.id) == s.visit.decidedIn })
	if v == nil {
		return errImpossible
	}

	result := errImpossible
	for _, by := range filter(staff[s.words["STAFF"]], func(by access.Caller) bool { return slices.Contains(v.voters, by.Client) }) {
		_, result = w.bank.Reviews.WithdrawVote(w.ctx, by, v.decidedIn, nil)
		w.requireNoFault(result)
		w.observe()
		if v.before.queued {
			w.expect("J: a voter can withdraw until the decision", !slices.Contains(v.voters, by.Client), "the vote on %s stays: %v", v, result)
		}
	}
	return result
}

// isDismissible reports whether staff can call a finding an error. Alerts are judged, and blocklist entries removed.
func (f *finding) isDismissible() bool { return f.kind != alert && f.kind != blocked }

func (m *model) dismissibleIn(v *visit) []*finding {
	return filter(m.findings, func(f *finding) bool { return f.source == v.id && f.isDismissible() })
}

func (w *world) dismiss(s step) (err error) {
	v, people := s.visit, staff[s.words["DISMISSERS"]]
	isSender := func(by access.Caller) bool { return v.kind == imported && by.Client == w.bank.Officer.Client }
	for _, by := range people {
		var isDismissed bool
		isDismissed, err = w.bank.Reviews.DismissFinding(w.ctx, by, v.id, confidential, nil)
		w.requireNoFault(err)
		if isSender(by) {
			w.expect("A: nobody dismisses the finding of what they have sent", err != nil, "%s has done that for %s", by.Client, v)
		}
		if err == nil && by.HasRole(access.Compliance) && !slices.Contains(v.dismissers, by.Client) {
			v.dismissers = append(slices.Clip(v.dismissers), by.Client)
		}
		if isDismissed {
			w.dismissed(v)
			return nil
		}
	}

	officers := filter(people, func(by access.Caller) bool { return by.HasRole(access.Compliance) && !isSender(by) })
	if len(officers) > 1 {
		stands := some(w.dismissibleIn(v), func(f *finding) bool { return f.certain })
		w.expect("J: two officers can dismiss a finding", !stands, "that of %s stays: %v", v, err)
	}
	return err
}

// dismissed ends the findings of v, and the doubts of those whom that has approved again.
func (w *world) dismissed(v *visit) {
	ended := w.dismissibleIn(v)
	if some(ended, func(f *finding) bool { return f.certain && f.confirmed }) {
		w.expect("A: dismissing a confirmed finding takes two officers", len(v.dismissers) > 1, "only %v have dismissed that of %s", v.dismissers, v)
	}
	v.dismissers = nil
	w.end(func(f *finding) bool { return slices.Contains(ended, f) })

	w.settle()
	for _, o := range filter(w.visits, func(o *visit) bool { return o.isCleared() && !o.before.isCleared() }) {
		w.expect("A: a dismissal approves no applicant", o.kind == kept || o.kind == imported || (o.customer && !o.accepted.hasLapsed), "%s is %s", o, o.state)
		w.end(func(f *finding) bool { return f.source == o.id && f.kind == reached })
	}

	w.checkReleased(ended)
}

// checkReleased checks that no customer is still in a case that only some dismissed findings have caused.
func (w *world) checkReleased(ended []*finding) {
	for _, v := range filter(w.visits, func(v *visit) bool { return v.isOnlyReached }) {
		wasHeld := some(ended, func(f *finding) bool { return f.certain && f.confirmed && w.shares(v, f) })
		hasOtherCause := some(w.visitsOf(v), func(o *visit) bool {
			return o.hasAlertCase || (o.inCase && o.isQuestioned) || some(w.findings, func(f *finding) bool { return f.kind != reached && w.mayShare(o, f) })
		})
		hasOtherCause = hasOtherCause || some(w.erased, func(f *finding) bool { return w.shares(v, f) }) // an erasure closes no case
		mayStay := !wasHeld || hasOtherCause || w.hasLostAnything(v) || w.isFaded(v)
		w.expect("J: a dismissal releases whom only that finding held", mayStay, "%s is %s: %s", v, v.state, objections{w, v})
	}
}

// correct opens the case in which a name can be typed anew. It raises no doubt.
func (w *world) correct(s step) error {
	v := s.visit
	if _, err := w.bank.Reviews.Correct(w.ctx, staff[s.words["OFFICER"]][0], state.CaseID(v.id), confidential, nil); err != nil {
		return err
	}
	w.observe()
	w.corrected = v.person
	w.screenReopened(v)
	v.isCorrecting = true
	return nil
}

// isExemptAlert reports whether f is an alert that stops no re-authentication: a PEP's that nobody has found true,
// in a tenant that is as new as the records.
func (m *model) isExemptAlert(v *visit, f *finding) bool {
	isPEP := f.kind == alert && !f.confirmed && topics[f.entry] == "role.pep"
	return isPEP && v.kind == state.KindReauthentication
}

// mayVouchInReview reports whether an approval is in review for a reason that need not stop re-authentication.
func (m *model) mayVouchInReview(v *visit) bool {
	return v.state == state.InReview && (v.isCorrecting || v.has("screening.pep"))
}

// vouchesInReview reports whether, besides, nothing else has happened in its case.
func (m *model) vouchesInReview(v *visit) bool {
	isOnlyPEP := slices.Equal(v.reasons, []string{"screening.pep"}) && v.decidedIn == state.CaseID(v.id) && v.typed.name == "" && v.submissions == 1
	return m.mayVouchInReview(v) && len(v.answers) == 0 && !v.isQuestioned && (v.isCorrecting || isOnlyPEP)
}

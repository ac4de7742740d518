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
			w.expect("service: a voter can withdraw until the decision", !slices.Contains(v.voters, by.Client), "the vote on %s stays: %v", v, result)
		}
	}
	return result
}

func (w *world) dismiss(s step) (err error) {
	v, people := s.visit, staff[s.words["DISMISSERS"]]
	isSender := func(by access.Caller) bool { return v.kind == imported && by.Client == w.bank.Officer.Client }
	for _, by := range people {
		var isDismissed bool
		isDismissed, err = w.bank.Reviews.DismissFinding(w.ctx, by, v.id, confidential, nil)
		w.requireNoFault(err)
		if isSender(by) {
			w.expect("rule 5: nobody dismisses the finding of what they have sent", err != nil, "%s has done that for %s", by.Client, v)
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
		stands := some(w.dismissibleIn(v), func(f *finding) bool { return f.stands == yes })
		w.expect("service: two officers can dismiss a finding", !stands, "that of %s stays: %v", v, err)
	}
	return err
}

func (w *world) dismissed(v *visit) {
	ended := w.dismissibleIn(v)
	if some(ended, func(f *finding) bool { return f.stands == yes && f.isConfirmed }) {
		w.expect("rule 5: two officers dismiss a confirmed finding", len(v.dismissers) > 1, "only %v have dismissed that of %s", v.dismissers, v)
	}
	w.end(func(f *finding) bool { return slices.Contains(ended, f) })
	v.dismissers = nil
	v.isDismissed = true
	v.wasOverruled = v.wasOverruled && !v.stands // reopening it was the error
	v.touched = w.now
}

// correct opens the case in which a name can be typed anew. It raises no doubt.
func (w *world) correct(s step) error {
	if _, err := w.bank.Reviews.Correct(w.ctx, staff[s.words["OFFICER"]][0], state.CaseID(s.visit.id), confidential, nil); err != nil {
		return err
	}
	w.observe()
	w.screenReopened(s.visit)
	return nil
}

package histories

import (
	"cmp"
	"math"
	"slices"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

// This file has rules 4 and 6 to 9: applications are decided alone, and a customer has one status and one case. A cluster that is not
// finalised only has to be safe.

// checkAlone checks an application that was settled by the decision of another visit's case, or by none.
func (w *world) checkAlone(decided, v *visit) {
	if v == decided || !v.isApplication() || !w.isFinalised() || v.isFromBefore {
		return
	}
	isCustomers := len(w.entriesOf(v)) > 0 && decided != nil && decided.before.person == v.before.person
	w.expect("rule 4: no other decision settles an application", isCustomers, "%s is %s", v, v.state)
}

// standing returns the approvals and the imported rows that stand for v's person.
func (m *model) standing(v *visit) []*visit {
	return filter(m.visitsOf(v), func(o *visit) bool {
		isUndone := o.kind == imported && len(o.files) == 0 && o.isInScreenedFile == no
		return o.stands && o.kind != state.KindReauthentication && !isUndone
	})
}

// isHeld says whether the customer who has v is held, and why that may be.
func (m *model) isHeld(v *visit) (held truth, why string) {
	add := func(reason string, applies truth) {
		if applies > held {
			held, why = applies, reason
		}
	}
	own := m.visitsOf(v)
	for _, o := range own {
		add("the case of "+o.name, o.isQuestioned)
		add("the lost document of "+o.name, min(o.lostDocument, not(o.isReplaced)))
	}
	for _, f := range m.findings {
		holds := m.isOwn(v, f)
		switch source := m.visit(f.source); {
		case f.isConfirmed:
			isOverruled := anyOf(own, func(o *visit) truth { return m.isOverruled(o, f) })
			isWaiting := some(own, func(o *visit) bool { return o.isReached && o.stands }) // no application decides the customer's case
			holds = min(holds, max(not(isOverruled), perhapsIf(isWaiting)))
		case f.kind == alert:
			holds = min(holds, is(topics[f.entry] != "role.pep"))
		case f.kind == doubt && source.person == v.person && source.stands:
			holds = min(f.stands, not(source.isReplaced))
		default:
			holds = no
		}
		add(m.name(f), holds)
	}
	return min(held, m.isCustomer(v)), why
}

// isCustomer says whether any approval or imported row of v's person stands.
func (m *model) isCustomer(v *visit) truth {
	isInReview := some(m.visitsOf(v), func(o *visit) bool { return o.kind == imported && o.inCase && !o.isRejected })
	return max(perhapsIf(isInReview), anyOf(m.standing(v), (*visit).isCustomers))
}

// isCustomers says whether an approval has not passed to another person. A row only loses its photograph.
func (v *visit) isCustomers() truth { return max(not(v.isReplaced), is(v.kind == imported)) }

func (m *model) hasEnded(v *visit) truth {
	isPresent := anyOf(m.standing(v), func(o *visit) truth { return min(o.isCustomers(), o.isPresentCustomer()) })
	isUndoneInReview := len(m.standing(v)) == 0 && m.isCustomer(v) == maybe
	return max(is(v.relationship == state.RelationshipEnded), min(not(isPresent), surelyIf(!isUndoneInReview)))
}

// isFormer reports whether a visit is the row of a former customer, for whom the bank has reported no new account.
func (v *visit) isFormer() bool {
	return len(v.files) > 0 && v.files[len(v.files)-1].status != "" && v.relationship != state.RelationshipActive
}

// isPresentCustomer says whether an approval or a row that stands is neither a former customer's, nor left by an undone import.
func (v *visit) isPresentCustomer() truth {
	if v.kind == imported && len(v.files) == 0 {
		return v.isInScreenedFile
	}
	return is(!v.isFormer())
}

func (w *world) checkCustomers() {
	if !w.isFinalised() {
		return
	}
	for _, v := range people(w.visits) {
		w.checkStatus(v)
	}
	for _, v := range w.visits {
		isKnown := v.reference != "" && v.before.state != "" && v.state != state.Erased
		if w.isTold && isKnown && v.status != v.before.status && !w.isRestoring {
			told := w.lastEvent(v.subject)
			w.expect("rule 9: each change of a status is told", told == cmp.Or(v.status, state.StatusNone), "%s is %q, but told as %q", v, v.status, told)
		}
	}
}

// coreSystem is the webhook that gets the statuses.
const coreSystem = "whk_core"

// lastEvent returns the status that the core system has last been told of a subject, or "".
func (w *world) lastEvent(subject string) (status string) {
	events, err := state.Read(w.bank.Cluster.Store.State, func(v *state.View) ([]outbox.QueuedWebhookEvent, error) {
		return v.Outbox(kyctest.Bank, coreSystem, 0, math.MaxInt32)
	})
	require.NoError(w.t, err, "reading the events")
	for _, e := range events {
		if e.Subject == subject {
			status = e.State
		}
	}
	return status
}

func (w *world) checkStatus(v *visit) {
	own := w.visitsOf(v)
	if len(w.recordOf(v)) == 0 {
		wasCustomer := some(w.visits, func(o *visit) bool { return o.person == v.person && len(w.entriesOf(o)) > 0 })
		w.expect("rule 6: an applicant has no status", v.status == "" || (wasCustomer && v.status != state.StatusClear), "%s is %s", v, v.status)
		return
	}

	held, why := w.isHeld(v)
	if v.status != state.StatusHeld {
		w.expect("rule 6: a customer is held for their own reasons", held != yes, "%s is %q in spite of %s", v, v.status, why)
		isRight := v.status != "" && w.hasEnded(v).allows(v.status == state.StatusEnded)
		w.expect("rule 6: a customer is clear unless they have ended", isRight, "%s is %q", v, v.status)
	} else {
		w.expect("rule 6: nothing else holds a customer", held != no, "%s is held: %s", v, objections{w, first(own, func(o *visit) bool { return o.queued })})
		w.expect("rule 7: a held customer has a case", w.hasCase(v), "%s has none", v)
	}

	if some(w.standing(v), func(o *visit) bool { return o.inCase && o.before.isCleared() }) && !w.isRestoring {
		approved := filter(w.standing(v), func(o *visit) bool {
			return o.state == state.Approved && o.isReplaced == no && !slices.Contains(w.decided, o)
		})
		w.expect("rule 7: a customer's case shows in their approvals", len(approved) == 0, "not in %v", approved)
	}

	var cases []string
	for _, o := range filter(w.standing(v), func(o *visit) bool { return o.inCase }) {
		cases = addOnce(cases, o.decidedIn)
	}
	w.expect("rule 7: a customer has at most one open case", len(cases) <= 1, "%s has %d", v, len(cases))
}

// checkReauthentication checks the rules' decision on a re-authentication, or its refusal.
func (w *world) checkReauthentication(v *visit, refusal error) {
	customer := first(w.visits, func(o *visit) bool { return o != v && o.reference == v.reference && o.state != state.Erased })
	hasPassed := refusal == nil && v.state == state.Approved
	if customer == nil || v.before.inCase {
		w.expect("rule 8: nobody else re-authenticates", !hasPassed, "%s has passed", v)
		return
	}

	held, why := w.isHeld(customer)
	isClear := min(not(held), not(w.hasEnded(customer)))
	switch {
	case !w.isFinalised():
		isClear = min(isClear, surelyIf(w.isUntroubled(customer)))
		isClear = max(isClear, perhapsIf(held != yes && len(w.standing(customer)) > 0))
	case customer.before.status != "":
		isClear = is(customer.before.status == state.StatusClear)
	}
	passes := min(isClear, w.isCustomersFace(customer, v), w.hasConsent(customer), between(v.hasGoodPictures(), !v.hasFault("replayed")))
	if hasPassed {
		w.expect("rule 8: nobody else re-authenticates", passes != no, "%s has passed, and is clear: %v %s", v, isClear, why)
	} else {
		w.expect("service: a clear customer re-authenticates", passes != yes, "%s is %s: %v, %s", v, v.state, refusal, objections{w, v})
	}
}

// isUntroubled reports whether nothing at all is known against anybody, and v's person has neither a case nor used up their attempts.
func (m *model) isUntroubled(v *visit) bool {
	failures := filter(m.visitsOf(v), func(o *visit) bool { return o.kind == state.KindReauthentication && !o.stands })
	return len(m.findings) == 0 && !m.hasCase(v) && len(failures) < state.DefaultMaxReauthentications-1
}

// isCustomersFace says whether the selfie of v shows the face on file. An imported one counts only if the bank allows that, and has
// not verified the customer.
func (m *model) isCustomersFace(customer, v *visit) truth {
	record := m.recordOf(customer)
	isVerified := some(record, func(e *entry) bool { return e.isSelfie && !e.isRow })
	mayHaveOther := some(record, func(e *entry) bool { return e.face != "" && e.face != v.face && e.onFile != no })
	return anyOf(record, func(e *entry) truth {
		counts := is(e.isSelfie)
		if e.isRow {
			counts = min(counts, is(m.allowsImportedFaces), surelyIf(!isVerified))
		}
		return min(counts, m.hasOnFile(e, v.face), surelyIf(m.visit(e.source).stands && !mayHaveOther && !v.isMixed))
	})
}

// hasConsent says whether a customer's consent stands. A new approved verification renews it.
func (m *model) hasConsent(v *visit) truth {
	step := m.lastWithdrawal(v)
	return between(step == 0, some(m.standing(v), func(o *visit) bool { return o.submitted > step || o.subject != v.subject }))
}

package histories

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/state"
)

// This file runs the checks after each step, and has those on secrecy and on erasure.

// expect ends the history unless a rule holds. The rule begins with the name of its invariant and a colon.
func (w *world) expect(rule string, holds bool, format string, args ...any) {
	if w.t.invariant != "" && !strings.HasPrefix(rule, w.t.invariant+":") {
		return
	}
	w.t.counts[rule]++
	if !holds {
		panic(&violation{rule, fmt.Sprintf(format, args...)})
	}
}

// objections prints what the product holds against a session. It only explains a violation.
type objections struct {
	*world
	of *visit // may be nil
}

func (o objections) String() string {
	if o.of == nil || o.of.state != state.InReview {
		return "it is not in review"
	}
	verdict, err := o.bank.Standing.AssessCase(o.ctx, kyctest.Bank, []string{o.of.id}, "")
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, objection := range verdict.Objections {
		texts = append(texts, fmt.Sprintf("%s (%v)", objection.Text, o.visit(objection.Session)))
	}
	return strings.Join(texts, "; ")
}

// checkStep checks what must hold after every step. named may be nil.
func (w *world) checkStep(named *visit) {
	var changed []*visit
	for _, v := range w.visits {
		w.checkErasure(v)
		w.follow(v)
		if v.state != v.before.state && v.state != state.Erased {
			w.checkChange(v)
		}
		if v == named || v.touched == w.now {
			changed = append(changed, v)
		}
	}
	w.checkCustomers()
	w.checkRecords(changed)
}

// follow takes in what a step has done to a visit without deciding it.
func (w *world) follow(v *visit) {
	if v.state != v.before.state || v.person != v.before.person || v.relationship != v.before.relationship {
		v.touched = w.now
	}
	if v.relationship == state.RelationshipEnded && v.relationship != v.before.relationship && (v.before.state != "" || v.kind == imported) {
		v.endedIn = w.now
	}
	isSettled := v.state == state.Rejected || v.state == state.Approved
	if isSettled && v.state != v.before.state && v.isApplication() && !slices.Contains(w.decided, v) && !w.isRestoring {
		w.settledAlong(v)
	}

	if v.isReached && !v.before.isReached && (v.stands || v.kind == imported) {
		w.raise(v, passedOn, maybe)
	}

	v.hadAlert = v.inCase && (v.hadAlert || v.hasAlertCase)
	v.isRejected = v.isRejected || v.state == state.Rejected
	v.isDisplaced = v.isDisplaced || slices.Contains(w.displaced, v)
	switch v.state {
	case state.Rejected, state.Erased, state.Unmonitored:
		v.stands = false
	case state.Monitored:
		v.stands = v.kind == imported
		v.isRejected = false
	}
	if !v.inCase && v.isQuestioned == maybe {
		v.isQuestioned = no
	}
	if !v.inCase && (v.lostDocument == maybe || !v.stands) {
		v.lostDocument = no
	}
}

// settledAlong takes in an application that a step has approved or rejected without being about it.
func (w *world) settledAlong(v *visit) {
	switch {
	case v.state == state.Approved && w.isAcceptedAsItIs(v) && v.stands: // its customer's case has closed
	case v.state == state.Rejected && v.isRejected: // the case that had reopened it has closed
	case v.state == state.Approved:
		w.checkAlone(nil, v)
		w.approved(v, verdict{})
	default:
		w.expect("rule 4: only a decision rejects an application", false, "%s is rejected", v)
	}
}

func (w *world) checkErasure(v *visit) {
	switch {
	case w.gone[v.id] && v.before.state != state.Erased:
		w.expect("erasure: the erased stay erased", v.state == state.Erased, "%s is %s", v, v.state)
	case v.state == state.Erased && !w.gone[v.id]:
		w.expect("erasure: nobody is erased early", v.detached || w.days > retentionDays || w.isRestoring, "%s is erased", v)
		w.gone[v.id] = true
	}
	if w.held[v.subject] && v.before.state != state.Erased && !w.isRestoring {
		w.expect("erasure: a hold prevents erasure", v.state != state.Erased, "%s is erased", v)
	}
}

// forgetErased moves the findings of detached sessions, and deletes those of erased people.
func (m *model) forgetErased() {
	m.end(func(f *finding) bool {
		source := m.visit(f.source)
		if f.kind == blocked {
			return m.gone[f.entry]
		}
		if source.successor != "" {
			f.source = source.successor
			return false
		}
		if source.state != state.Erased {
			return false
		}
		for _, v := range filter(m.visits, func(v *visit) bool { return v.isReached }) { // an erasure closes no case
			m.question(v)
		}
		return true
	})
}

// checkChange checks a session whose state has changed.
func (w *world) checkChange(v *visit) {
	if v.hasAlertCase {
		w.checkNoRepeatedAlert(v)
	}
	if v.isSession() && some(w.findings, func(f *finding) bool { return w.shares(v, f) != no }) {
		shown := w.bank.Get(w.bank.Operator, v.session())
		w.checkDiscreet("the operator's view of "+v.name, w.encode([]any{shown.Decision, shown.Votes}))
	}
	if v.state == state.Approved && v.typed.name != "" && v.kind != state.KindReauthentication {
		result, err := w.bank.Sessions.Result(w.ctx, w.bank.Operator, v.id)
		require.NoError(w.t, err, "reading the result as an operator")
		w.checkDiscreet("the result of "+v.name, string(result))
		w.expect("secrecy: operators get the rectified identity", bytes.Contains(result, []byte(v.typed.name)), "the result of %s lacks it", v)
	}
}

// tellingWords holds parts of the codes, rules and texts that name a finding.
var tellingWords = []string{
	confidential, "finding.shared", "screening.hit", "screening.pep", "screening.same_face", "blocklist.face", "other_face", "watch-",
	"no_hit.failed", "not_listed.failed", "duty.same_face", "true match", "screening alert", "under suspicion", "for fraud", "match_accepted",
}

func (w *world) checkDiscreet(what, text string) {
	telling := filter(tellingWords, func(word string) bool { return strings.Contains(text, word) })
	w.expect("secrecy: operators and customers see no finding", len(telling) == 0, "%s has %q", what, telling)
}

func (w *world) record(v *visit) *customers.Record {
	r, err := w.bank.Subjects.RecordOf(w.bank.Officer, v.subject)
	require.NoError(w.t, err, "reading the record of %s", v)
	return r
}

// people returns one of the visits for each person who has any.
func people(visits []*visit) (all []*visit) {
	for _, v := range visits {
		if v.state != state.Erased && !some(all, func(o *visit) bool { return o.person == v.person }) {
			all = append(all, v)
		}
	}
	return all
}

func (w *world) checkRecords(visits []*visit) {
	for _, v := range people(visits) {
		record := w.record(v)
		w.checkRisk(v, record)
		w.checkName(v, record)
	}
}

// checkEnd checks what is too costly for every step.
func (w *world) checkEnd() {
	w.checkFigures()
	w.checkRecords(w.visits)
	file := w.bank.Cluster.Backup().File
	secrets := map[string]bool{confidential: true}
	for _, v := range w.visits {
		secrets[v.read.name], secrets[v.document] = true, true
	}
	delete(secrets, "")
	for secret := range secrets {
		w.expect("erasure: the state has no plain text", !bytes.Contains(file, []byte(secret)), "it has %q", secret)
	}
	damage, err := w.bank.Cluster.Store.State.Check(w.ctx, func(string) error { return nil }, func(int, int) {})
	require.NoError(w.t, err, "checking the state")
	w.expect("erasure: the state is consistent", len(damage) == 0, "%v", damage)
}

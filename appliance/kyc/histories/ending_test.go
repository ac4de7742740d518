package histories

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
)

// This file checks that everything can be put right. Two careful officers, who know the truth, end every history. They erase nobody.

// honestCustomers holds those who deserve to pass. Each has the reference "K-" and their name. The one who may be a PEP comes first,
// because her true match sends whoever was once taken for her to review.
var honestCustomers = []string{"ingrid", "emeka", "twin", "lookalike"}

// carefulPair names the two officers in a story. They may have voted carelessly before.
const carefulPair = "officer-pair"

// rightfulCustomer returns the honest customer whose reference a visit has, or "".
func (v *visit) rightfulCustomer() string {
	if who := strings.TrimPrefix(v.reference, "K-"); slices.Contains(honestCustomers, who) {
		return who
	}
	return ""
}

func (v *visit) isRightful() bool { return same(v.carrier, v.rightfulCustomer()) }

// do plays a step of the ending.
func (w *world) do(format string, args ...any) { w.play(fmt.Sprintf(format, args...)) }

// putRight closes every case, and then lets each honest customer of the history come again.
func (w *world) putRight() {
	w.isEnding = true
	if !w.isFinalised() {
		w.do("the upgrade is finalised")
	}
	w.unblockHonestFaces()
	w.separateStrangers()
	w.dismissWrongFindings()
	w.closeCases()
	if w.days >= validDays {
		return
	}

	customers := filter(honestCustomers, func(who string) bool {
		return some(w.visits, func(v *visit) bool { return v.carrier == who || v.rightfulCustomer() == who })
	})
	for range 2 { // what the officers decide for one customer can change another's contacts
		for _, who := range customers {
			w.comeAgain(who, "shows %[1]s and the face %[1]s")
			w.closeCases()
		}
	}
	for _, who := range customers {
		hasEnded := func(v *visit) bool {
			return v.rightfulCustomer() == who && v.state != state.Erased && v.relationship == state.RelationshipEnded
		}
		if v := first(w.visits, hasEnded); v != nil {
			w.do("the relationship with %s is active", v)
		}
		v := w.comeAgain(who, "re-authenticates the face %s")
		w.expect("ending: in the end, an honest customer re-authenticates", v != nil && v.state == state.Approved, "%s does not: %s", who, objections{w, v})
		v = w.comeAgain(who, "shows %[1]s and the face %[1]s")
		w.expect("ending: in the end, the rules approve an honest customer", v != nil && v.state == state.Approved, "not %s: %s", who, objections{w, v})
	}
}

// comeAgain plays a session of an honest customer. It returns nil if that was refused.
func (w *world) comeAgain(who, does string) *visit {
	name := fmt.Sprint("e", w.now+1)
	w.do("%s %s under K-%s", name, fmt.Sprintf(does, who), who)
	return first(w.visits, func(v *visit) bool { return v.name == name })
}

func (w *world) unblockHonestFaces() {
	for _, f := range filter(w.findings, func(f *finding) bool { return f.kind == blocked }) {
		source := w.visit(f.source)
		isHonest := f.face == "emeka" || f.face == "ingrid" || source.carrier == "lookalike"
		if isHonest && source.state != state.Erased {
			w.do("the face of %s is unblocked", source)
		}
	}
}

// dismissWrongFindings ends what honest people's own sessions and tellers' slips have raised.
func (w *world) dismissWrongFindings() {
	for _, v := range slices.Clone(w.visits) {
		if (v.carrier != "" || v.isSlip) && v.state != state.Erased && len(w.dismissibleIn(v)) > 0 {
			w.do("other-pair dismisses the finding of %s", v) // the first officer sends the bank's files
		}
	}
}

// separateStrangers undoes the links of honest customers, and takes other people's alerts away from their references.
func (w *world) separateStrangers() {
	for _, v := range slices.Clone(w.visits) {
		isCustomers := some(w.visitsOf(v), func(o *visit) bool { return o.rightfulCustomer() != "" })
		if v.state != state.Erased && v.person != v.subject && isCustomers {
			w.do("%s is unlinked", v)
		}
	}

	for _, v := range slices.Clone(w.visits) {
		switch {
		case v.state == state.Erased || !w.namesListedStranger(v):
		case v.kind != imported:
			if len(w.held) > 0 {
				w.do("the hold on %s is lifted", v)
			}
			w.do("%s is detached", v)
		case !v.inCase && some(w.alerts(v), isTrueMatch): // the row of a file cannot be detached, so its match is reversed
			w.do("%s reopens %s", carefulPair, v)
		}
	}
}

// namesListedStranger reports whether a visit under an honest customer's reference has the name of another, who is or was listed.
func (m *model) namesListedStranger(v *visit) bool {
	for party := range m.listed {
		if who := v.rightfulCustomer(); who != "" && who != party && v.evidence(party) > 0 {
			return true
		}
	}
	return false
}

func isTrueMatch(h screening.Hit) bool { return h.Judged == screening.Same }

// closeCases decides cases until none is left.
func (w *world) closeCases() {
	const maxRepeats = 3 // a case may come back because of what another one confirms
	repeats := map[string]int{}
	for line := w.nextTask(); line != "" && repeats[line] < maxRepeats; line = w.nextTask() {
		repeats[line]++
		w.play(line)
		name := parse(line).words["CASE"]
		isRefused := func(kind problem.Kind) bool { return strings.HasSuffix(w.story[w.now], string(kind)) }
		wasRejected := some(w.visits, func(v *visit) bool { return v.name == name && v.isRejected && v.hasAlertCase })
		// The customer has given up a retake, or a list has reopened a rejection, which no answer about the list lifts.
		if isRefused(problem.EvidenceMissing) || (wasRejected && isRefused(problem.BadValue)) {
			w.do("%s rejects %s as withdrawn", carefulPair, name)
		}
	}

	left := filter(w.visits, func(v *visit) bool { return v.inCase })
	w.expect("ending: two officers can close every case", len(left) == 0, "%v still have one", left)
}

// nextTask returns the next step on a case, or "". Alerts come first and approvals last, because each can stand in the way of the next.
func (w *world) nextTask() string {
	if some(w.visits, func(v *visit) bool { return v.inCase && v.state == state.Collecting }) {
		return "2 days pass"
	}
	if party := w.staleList(); party != "" {
		return fmt.Sprintf("the list of %s is renewed", party)
	}

	isOfficer := func(voter string) bool { return strings.HasSuffix(voter, "officer") }
	if v := first(w.visits, func(v *visit) bool { return v.queued && some(v.voters, isOfficer) }); v != nil {
		return fmt.Sprintf("%s withdraws the vote on %s", carefulPair, v)
	}

	for _, v := range filter(w.visits, func(v *visit) bool { return v.queued && len(w.listed) > 0 }) {
		isWrong := func(h screening.Hit) bool {
			who := v.rightfulCustomer()
			return who != "" && who != partyOf(h) && (h.Judged == "" || isTrueMatch(h))
		}
		switch alerts := w.alerts(v); {
		case some(alerts, isWrong):
			return fmt.Sprintf("%s judges %s a false_positive", carefulPair, v)
		case some(alerts, func(h screening.Hit) bool { return h.Judged == "" }):
			return fmt.Sprintf("%s judges %s a true_match", carefulPair, v)
		}
	}

	open := filter(w.visits, func(v *visit) bool { return v.queued })
	if v := first(open, func(v *visit) bool { return !w.deservesApproval(v) }); v != nil {
		return fmt.Sprintf("%s rejects %s as %s", carefulPair, v, trueRejection(v))
	}
	if len(open) == 0 {
		return ""
	}
	v := open[0]
	return fmt.Sprintf("%s approves %s as %s and calls the earlier holder %s", carefulPair, v, w.trueApproval(v), w.trueEarlierHolder(v))
}

// deservesApproval reports whether a case, with all that follow it, is an honest customer's own. Nobody waits for an old re-authentication.
func (m *model) deservesApproval(v *visit) bool {
	decided := filter(m.visits, func(o *visit) bool { return o == v || (o.inCase && o.decidedIn == v.decidedIn) })
	return only(decided, func(o *visit) bool { return o.isRightful() && o.kind != state.KindReauthentication && o.hasName() })
}

// hasName reports whether a session has a name to screen, or needs none.
func (v *visit) hasName() bool {
	return v.kind == state.KindReauthentication || v.identity().name != ""
}

func trueRejection(v *visit) string {
	document, _, _ := strings.Cut(v.passport, "/")
	switch {
	case v.isRightful():
		return "withdrawn"
	case v.carrier != "", !v.isSession(), v.isMixed, v.isSlip, v.typed.name != "":
		return "not_established"
	case strings.HasSuffix(v.selfie, "/replayed"):
		return "not_live"
	case slices.Contains(genuine, document):
		return "other_person"
	}
	return "document_forged"
}

func (w *world) trueApproval(v *visit) string {
	hasLookAlike := some(w.visits, func(o *visit) bool { return same(o.face, v.face) && o.person != v.person })
	switch {
	case len(w.listed) > 0 && some(w.alerts(v), func(h screening.Hit) bool { return isTrueMatch(h) && !h.Accepted }):
		return state.ReasonMatchAccepted
	case hasLookAlike:
		return state.ReasonOtherOnFile
	case v.kind == imported:
		return "not_listed"
	}
	return "confirmed"
}

// trueEarlierHolder says what those were who have been accepted with another face under v's reference, or with its document.
func (m *model) trueEarlierHolder(v *visit) string {
	earlier := filter(m.visits, func(o *visit) bool {
		isOther := func(e *entry) bool { return e.face != "" && e.face != v.look() && e.onFile != no }
		return o.state != state.Erased && (o.person == v.person || o.hasShown(v.document)) && some(m.entriesOf(o), isOther)
	})
	switch {
	case len(earlier) == 0:
		return state.EarlierSamePerson
	case only(earlier, func(o *visit) bool { return o.kind != imported && trueRejection(o) != "not_established" }):
		return state.EarlierImpostor
	}
	return state.EarlierMistake
}

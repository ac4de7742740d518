package histories

import (
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
)

// This file checks each decision of the rules and of staff from both sides, and then writes it into the model.

// verdict is a decision by staff. That of the rules is empty.
type verdict struct {
	approvers              // who has voted for the outcome
	reasons       []string // one for each of them
	earlierHolder string   // what their answers have in common
}

// gave says whether a decision has one of some reasons. The page does not say which counts if the voters differ.
func (by verdict) gave(reasons ...string) truth {
	fits := func(reason string) bool { return slices.Contains(reasons, reason) }
	return between(only(by.reasons, fits), some(by.reasons, fits))
}

// rejectsEarlier returns the reason with which an approval rejects the earlier holder, or "".
func (by verdict) rejectsEarlier() string {
	return map[string]string{state.EarlierMistake: "not_established", state.EarlierImpostor: "other_person"}[by.earlierHolder]
}

// show takes in the pictures that a session has now.
func (w *world) show(v *visit) {
	name, _, _ := strings.Cut(v.passport, "/")
	who, _, _ := strings.Cut(v.selfie, "/")
	face, portrait := passports[who].Face, passports[name].Face
	isOther := face != v.face || portrait != v.portrait || (v.document != "" && (v.document != passports[name].Number || v.hasFault("blurred")))
	v.isMixed = v.isMixed || (v.submitted > 0 && isOther)
	v.face, v.portrait = face, portrait
	v.day = w.days
	v.submitted = w.now
	v.touched = w.now
	v.isSenders = between(face != "" && !v.hasFault("replayed", "dim"), !v.hasFault("replayed"))
	v.cameFrom(carrierOf(v.passport, v.selfie))

	v.document = ""
	if name != "" && !v.hasFault("blurred") {
		v.read, v.document = identityOf(name), passports[name].Number
		w.named(v, v.read)
	}
	v.shown = append(slices.Clip(v.shown), v.look(), v.document)
}

// submitted takes in a decision of the rules.
func (w *world) submitted(v *visit) {
	w.show(v)
	w.decided = append(w.decided, v)
	if v.kind == state.KindReauthentication {
		w.checkReauthentication(v, nil)
	} else {
		w.checkApplication(v)
	}

	if v.state == state.Approved {
		w.approved(v, verdict{})
	} else if v.state != state.Collecting || v.inCase {
		w.raise(v, suspicion, w.failsCheck(v))
	}
}

func (w *world) checkApplication(v *visit) {
	isForged := v.hasFault("replayed", "expired") || (v.face != "" && v.face != v.portrait && w.rules != "lax")
	if isForged {
		w.expect("rule 5: the rules approve no stolen passport and no replay", v.state != state.Approved, "%s is approved", v)
	}
	if v.state == state.Approved {
		w.checkApprovers(v, verdict{})
	}

	if !v.hasGoodPictures() || isForged || v.look() != v.portrait || v.isMixed || v.before.inCase || w.days >= validDays {
		return
	}
	w.expect("service: the rules reject no good pictures", v.state != state.Rejected, "%s is rejected", v)
	if len(w.table(v, verdict{})) == 0 && !w.mayAskForMore(v) {
		rule := "service: the rules approve if every contact is harmless"
		if some(w.visits, func(o *visit) bool { return w.isContact(v, o) != no && w.isHarmless(v, o) == no }) {
			rule = "service: what staff have weighed is not reviewed again"
		}
		w.expect(rule, v.state == state.Approved, "%s is %s: %s", v, v.state, objections{w, v})
	}
}

// mayAskForMore reports whether the bank's rule set may hold an application that the page lets pass: its lists are too old, the face has
// been tried with several documents, or it is a duplicate of a customer from whom staff have not told it apart.
func (m *model) mayAskForMore(v *visit) bool {
	isDuplicate := some(m.visits, func(o *visit) bool {
		return o.person != v.person && len(m.entriesOf(o)) > 0 && m.isContact(v, o) != no && m.isWeighed(v, o) != yes
	})
	return m.staleList() != "" || (isDuplicate && v.has("duplicate.face")) || (m.hasTriedMany(v) && v.has("duplicate.attempts"))
}

// hasTriedMany reports whether the face of v may have come with three documents, which fails a check under any rule set.
func (m *model) hasTriedMany(v *visit) bool {
	documents := map[string]bool{}
	for _, o := range filter(m.visits, func(o *visit) bool { return o.hasShown(v.face) }) {
		for _, i := range o.names {
			documents[i.number] = true
		}
	}
	return len(documents) > 2
}

// failsCheck says whether a session that is not approved has failed a check for fraud. The model knows what the pictures show, but not
// which comparisons with other sessions have succeeded.
func (m *model) failsCheck(v *visit) truth {
	isStolen := v.kind == state.KindIdentity && v.face != v.portrait
	switch {
	case v.isSlip, v.isMixed:
		return maybe
	case v.hasFault("replayed", "misprinted", "ghost"), isStolen:
		return surelyIf(!v.hasFault("blurred", "dim", "doubtful"))
	case v.kind == state.KindReauthentication:
		return perhapsIf(v.inCase)
	}
	isOther := func(o *visit) bool {
		return m.isContact(v, o) != no && (o.isMixed || o.look() != v.look() || (o.person != v.person && len(m.entriesOf(o)) > 0))
	}
	return perhapsIf(some(m.visits, isOther) || m.hasTriedMany(v) || v.has("blocklist.face", "duplicate.attempts", "duplicate.face"))
}

// checkVote checks that an ordinary approval has not waited for more people than the table asks for.
func (w *world) checkVote(v *visit, by access.Caller, reason string, isDecided bool) {
	isOrdinary := v.isApplication() && !v.wasOverruled && !v.hadAlert && len(v.before.voters) == 0 && len(v.answers) == 1 && !v.has("blocklist.face")
	if !isOrdinary || !slices.Contains([]string{"confirmed", "same_person", state.ReasonOtherOnFile}, reason) || v.stands {
		return
	}
	rows := w.table(v, verdict{reasons: []string{reason}})
	if !some(rows, func(r row) bool { return !onePerson.suffice(r.needs) }) && !some(w.findings, func(f *finding) bool { return w.shares(v, f) != no }) {
		w.expect("service: one person approves what takes one", isDecided, "%s waits for another after %s: %s", v, by.Client, objections{w, v})
	}
}

// approvedByStaff takes in the approval of v's case, and of all that has ended with it.
func (w *world) approvedByStaff(v *visit, by verdict) {
	all := filter(w.visits, func(o *visit) bool {
		return o != v && o.before.decidedIn == v.before.decidedIn && o.before.inCase && o.isCleared()
	})
	all = append(all, v) // the case's own session has the last word
	w.decided = append(w.decided, all...)
	for _, o := range all {
		w.checkAlone(v, o)
		w.checkApprovers(o, by)
	}
	for _, o := range all {
		w.weigh(o, by)
	}
	for _, o := range all {
		w.approved(o, by)
	}

	for _, o := range w.displaced {
		if reason := by.rejectsEarlier(); reason != "" && !o.isCleared() && o.kind != imported {
			w.decided = append(w.decided, o)
			isSure := surelyIf(o.state == state.Rejected && o.before.state != state.Rejected)
			isAsSaid := isSure != yes || o.lastVote == "" || o.lastVote == reason
			w.expect("rule 11: an earlier holder is what both voters say", isAsSaid, "%s is rejected as %s", o, o.lastVote)
			w.rejected(o, verdict{approvers: by.approvers, reasons: []string{reason}}, isSure)
		}
	}
}

func (w *world) approved(v *visit, by verdict) {
	if by.people > 1 { // they may accept its face anew
		v.isReplaced = min(v.isReplaced, perhapsIf(w.isAcceptedAsItIs(v)))
		for _, o := range w.visitsOf(v) { // it is the customer whom two people must approve again
			o.lostDocument = min(o.lostDocument, maybe)
		}
	}
	if v.isApplication() {
		w.accept(v, by)
	} else if by.people > 1 {
		w.displace(v, by, true)
		for _, e := range w.entriesOf(v) {
			e.isLost = false
			e.onFile = max(e.onFile, maybe)
		}
	}

	w.end(func(f *finding) bool { return f.source == v.id && f.isDismissible() })
	for _, f := range w.findings {
		if f.kind == blocked && f.source == v.id && v.isRejected { // the rejection may have begun it
			f.stands = maybe
		}
	}
	if by.gave(state.ReasonMatchAccepted) != no {
		w.acceptMatches(v)
	}
	if v.isSenders == no {
		v.isSenders = maybe
	}
	v.stands = (v.isSession() || v.kind == imported) && v.state != state.Unmonitored
	v.isRejected, v.hadAlert = false, false
	v.isQuestioned, v.lostDocument = no, no
	v.touched = w.now
}

// rejectedByStaff takes in the rejection of v's case, and of all that has ended with it.
func (w *world) rejectedByStaff(v *visit, by verdict) {
	for _, o := range filter(w.visits, func(o *visit) bool { return o.state == state.Rejected && o.before.state != state.Rejected }) {
		w.decided = append(w.decided, o)
		w.checkAlone(v, o)
		if o.isRejected && !o.hasFault("replayed") { // an appeal may end with another reason
			o.isSenders = max(o.isSenders, maybe)
		}
		o.isSenders = min(o.isSenders, not(min(by.gave("other_person"), w.showsVictim(o))))
		w.rejected(o, by, surelyIf(o == v))
	}
}

// showsVictim says whether a session has a customer's own face under their own name.
func (m *model) showsVictim(v *visit) truth {
	return max(perhapsIf(v.hasFault("dim")), anyOf(m.entries, func(e *entry) truth {
		isNamed := e.identity.is(v.read) || (v.read.name == "" && m.visit(e.source).person == v.person)
		isEarlier := len(m.entriesOf(v)) == 0 && e.step < v.submitted && m.visit(e.source).stands
		return min(m.hasOnFile(e, v.face), surelyIf(isNamed && isEarlier && e.isSelfie && !v.isMixed && v.typed.name == ""))
	}))
}

// rejected takes in a rejection by staff. isMeant is maybe if the decision was about another session in the first place.
func (w *world) rejected(v *visit, by verdict, isMeant truth) {
	for _, f := range w.dismissibleIn(v) { // the page does not say what a rejection for another reason leaves of them
		f.stands = min(f.stands, maybe)
	}
	isFraud := min(by.gave(fraudReasons...), isMeant)
	if by.gave("listed") != no && some(w.findings, func(f *finding) bool { return f.kind == alert && f.isConfirmed && w.visit(f.source).person == v.person }) {
		isFraud = min(isFraud, maybe) // the true match may be the finding
	}
	w.raise(v, fraud, isFraud).isOfOtherPerson = by.gave("other_person") != no
	v.isSenders = min(v.isSenders, max(not(by.gave("not_live")), perhapsIf(v.isRejected || w.find(v, alert) != nil)))

	w.takeBack(v, min(not(by.gave("document_not_valid", "withdrawn", "listed", "blocklisted")), isMeant))
	if v.state == state.Rejected {
		if !v.wasOverruled || v.stands {
			v.changed = w.now
		}
		v.wasOverruled = true
		v.isDismissed, v.hadAlert = false, false
		v.lostDocument = no
	}
}

func (w *world) reopened(v *visit) {
	v.wasOverruled = true
	v.isDismissed = false
	w.question(v)
	if v.stands {
		w.raise(v, doubt, surelyIf(v.kind != state.KindReauthentication))
	}
	for _, o := range filter(w.visitsOf(v), func(o *visit) bool { return o.inCase && !o.before.inCase }) {
		w.raise(o, doubt, perhapsIf(o.stands != (o == v)))
	}
	w.screenReopened(v)
}

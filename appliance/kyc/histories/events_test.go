package histories

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"gatehouse/store/state"
)

// This file says how findings begin and end. Each event is checked before the model takes it in.

func (w *world) submitted(v *visit) {
	name, documentFault, _ := strings.Cut(v.passport, "/")
	who, selfieFault, _ := strings.Cut(v.selfie, "/")
	v.face, v.portrait, v.live = passports[who].Face, passports[name].Face, selfieFault != "replayed"
	v.document, v.day, v.unproven = "", w.days, selfieFault == "dim"
	if v.has("match.other_person") { // a replay would show the customer
		v.unproven = false
	}
	if name != "" && documentFault != "blurred" {
		v.read, v.document = identityOf(name), passports[name].Number
		w.named(v, v.read)
	}
	if v.state != state.Collecting || v.inCase {
		v.shown = append(v.shown, v.face, v.document)
	}
	stolen := v.kind == state.KindIdentity && v.face != v.portrait && documentFault != "blurred"
	suspect := stolen || !v.live || documentFault == "misprinted"
	v.submissions++
	v.cameFrom(carrierOf(v.passport, v.selfie))
	w.checkRules(v)
	w.checkNoticed(v)
	w.checkServed(v)
	w.compareWithFile(v)
	if v.state == state.Approved {
		w.establish(v, verdict{})
		w.approved(v)
		return
	}
	w.checkCauses(v)
	if !suspect && documentFault == "" && w.days < validDays && v.kind != state.KindReauthentication {
		w.expect("F: the rules reject no good pictures", v.state != state.Rejected, "%s was rejected", v)
	}
	if v.kind == state.KindReauthentication && v.state == state.Rejected && !v.live {
		w.raise(v, suspicion, possible)
	}
	if v.state != state.InReview && (v.state != state.Rejected || v.kind == state.KindReauthentication) {
		return
	}
	w.suspected(v, suspect || documentFault == "ghost")
}

// compareWithFile notes whose reference or document a session uses.
func (w *world) compareWithFile(v *visit) {
	c := w.conflicts(v)
	v.victims = nil
	v.differs = v.differs || some(w.visitsOf(v), func(o *visit) bool { return o.accepted.hasLapsed && some(o.names, v.read.differsFrom) })
	for _, o := range filter(w.visits, (*visit).mayOwn) {
		isOwn := slices.Contains(w.recognisedAs(v), o)
		if o == v || !isOwn && !o.hasShown(v.document) {
			continue
		}
		v.differs = v.differs || o.wasRetaken || o.look() != "" && o.look() != v.look() || v.read.name != "" && some(o.names, v.read.differsFrom)
		v.differs = v.differs || v.kind == state.KindIdentity && v.face != v.portrait // even if no face is on file
		if o.face != "" && v.face != "" && o.id < v.id && (!v.live || isOwn && c.face || !isOwn && o.face != v.face) {
			v.victims = append(v.victims, o.id)
		}
	}
}

// suspected raises the suspicions of a session that the rules have not approved. A check that a rule set ignores may count.
func (w *world) suspected(v *visit, isSuspect bool) {
	onFile := filter(w.visits, func(o *visit) bool { return o != v && o.mayOwn() })
	own := filter(w.recognisedAs(v), (*visit).mayOwn)
	mayBeMistyped := some(own, func(o *visit) bool { return some(o.names, v.read.differsFrom) })
	hasOtherFace := func(o *visit) bool { return o.look() != "" && o.look() != v.look() || o.wasRetaken }
	switch {
	case v.isSlip && v.submissions == 1: // a teller's slip need not be a finding
		w.raise(v, suspicion, possible)
	case isSuspect, v.has("subject.other_face") && !mayBeMistyped, v.has("document.other_face") && !strings.HasSuffix(v.selfie, "/doubtful"):
		w.raise(v, suspicion, certain)
	case v.has("match.other_person"), // a re-authentication on appeal
		v.wasRetaken && v.has("document.set_aside"), // it keeps the suspicion of the pictures in between
		some(own, hasOtherFace) && !w.conflicts(v).name,
		some(onFile, func(o *visit) bool { return o.hasShown(v.document) && (o.look() != v.look() || o.wasRetaken) }):
		w.raise(v, suspicion, possible)
	}

	alike := filter(onFile, func(o *visit) bool { return same(o.face, v.face) && o.person != v.person })
	records := filter(onFile, func(o *visit) bool { return some(alike, func(a *visit) bool { return a.person == o.person }) })
	isKnown := some(records, func(o *visit) bool { return !only(o.names, v.read.isStrangerTo) })
	documents := map[string]bool{}
	for _, o := range filter(w.visits, func(o *visit) bool { return same(o.face, v.face) && o.document != "" }) {
		documents[o.document] = true
	}
	switch {
	case v.has("blocklist.face", "duplicate.attempts"), v.has("duplicate.face") && !isKnown:
		w.raise(v, similar, certain)
	case some(alike, func(o *visit) bool { return v.read.name != o.read.name || o.read.name == "" || o.wasRetaken }), len(documents) > 2,
		some(alike, func(o *visit) bool { return o.accepted.hasEnded() || o.accepted.isRenamed }),
		some(records, func(o *visit) bool { return some(o.names, v.read.isStrangerTo) }): // the bank's records disagree on who that is
		w.raise(v, similar, possible)
	}
}

// named screens an identity that was read, typed or imported.
func (w *world) named(v *visit, i identity) {
	v.names = append(v.names, i)
	for _, party := range slices.Sorted(maps.Keys(w.listed)) {
		if i.evidence(party) > 0 {
			w.screen(v, party, certain)
		}
	}
}

// screen raises an alert unless a judgement covers the evidence. It reports whether there must be a new one.
func (w *world) screen(v *visit, party string, isCertain bool) bool {
	least, most := w.covered(v, party)
	evidence := v.evidence(party)
	if !w.listed[party] || evidence <= least {
		return false
	}
	earlier := filter(w.findings, func(f *finding) bool { return f.entry == party && w.isOwn(v, f) })
	f := w.raise(v, alert, isCertain && evidence > most)
	f.entry, f.key = party, party
	f.elsewhere = v.before.state == state.Rejected && v.state == state.Rejected
	for _, o := range earlier {
		f.since = min(f.since, o.since)
	}
	if some(earlier, func(o *finding) bool { return o.confirmed }) { // the true match now has this face and document too
		w.raiseMatch(v, party, possible)
	}
	if most > 0 && f.certain {
		w.observe()
		standsAlready := len(earlier) > 0 && v.state == state.Rejected // staff have rejected it without judging that alert
		w.expect("C: stronger evidence alerts again", w.hasCase(v) || standsAlready, "%s has no case", v)
	}
	return f.certain && len(earlier) == 0
}

func (w *world) listChanged(party string) {
	for _, f := range w.findings {
		if f.entry == party && !w.listed[party] {
			f.certain = false
		}
	}
	seen := map[string]bool{}
	for _, v := range w.visits {
		if v.state == state.Erased {
			continue
		}
		isCustomer := v.customer && (v.owns || !some(w.visitsOf(v), (*visit).mayOwn)) // or it was somebody else under the reference
		isCustomer = isCustomer && !(v.accepted.isMistaken && v.state == state.Rejected)
		due := isCustomer && v.relationship != state.RelationshipEnded &&
			some(v.approved, func(i identity) bool { return i.evidence(party) == v.evidence(party) })
		if due && !seen[v.person] {
			seen[v.person] = true
			at := w.record(v).LastScreened.At
			w.expect("D: the record has the last screening", at.Equal(w.bank.Cluster.Now()), "that of %s says %v", v, at)
		}
		if w.screen(v, party, due) {
			rule := "D: a listing reaches every customer"
			if v.before.state == state.Rejected {
				rule = "D: a listing reaches a revoked customer"
			}
			w.expect(rule, w.hasCase(v), "%s has no case", v)
		}
	}
}

func (w *world) judged(v *visit, party string, isMatch bool) {
	isJudged := func(f *finding) bool { return f.entry == party && w.isOwn(v, f) }
	if !isMatch {
		w.end(isJudged)
		w.cover(v, party, false)
		return
	}
	if some(w.findings, func(f *finding) bool { return isJudged(f) && f.confirmed && f.source == v.id }) {
		return
	}
	w.judgements = filter(w.judgements, func(j *judgement) bool { return j.party != party || w.visit(j.source).person != v.person })
	for _, o := range w.visitsOf(v) {
		if o == v || o.evidence(party) > 0 {
			w.raiseMatch(o, party, o == v && w.listed[party] && v.evidence(party) > 0)
		}
	}
}

func (w *world) raiseMatch(v *visit, party string, isCertain bool) {
	f := w.raise(v, alert, isCertain)
	f.entry, f.key, f.confirmed = party, "match of "+party, true
}

func (w *world) cover(v *visit, party string, accepted bool) {
	j := &judgement{source: v.id, party: party, least: v.evidence(party), accepted: accepted}
	for _, o := range w.visitsOf(v) {
		j.most = max(j.most, o.evidence(party))
	}
	w.judgements = append(w.judgements, j)
}

func (w *world) importedRow(v *visit, row identity, people int) {
	isStranger := only(w.owners(v), func(o *visit) bool { return only(o.approved, row.isStrangerTo) })
	if isStranger {
		w.expect("B: a file replaces no identity", w.record(v).Name != row.name || v.read.name == row.name, "%s is now %s", v.reference, row.name)
	}
	isCorrection := people > 1 && !v.customer // after the monitoring has ended
	if isCorrection || v.read.name == "" || !row.isStrangerTo(v.read) {
		v.read = row
	}
	v.approved, v.owns = []identity{v.read}, true
	w.nameFromFile(v, row, people)
	v.customer = true
	w.named(v, row)
}

// verdict is a decision by staff.
type verdict struct {
	reason           string
	people, officers int    // who voted for the outcome
	agreeing         int    // who gave the reason
	earlierHolder    string // what their answers have in common
}

func (w *world) approvedByStaff(by verdict) {
	all := filter(w.visits, func(v *visit) bool { return v.isCleared() && v.before.inCase })
	follows := func(v *visit) bool { return v.before.decidedIn != state.CaseID(v.id) }
	leaders := filter(all, func(v *visit) bool { return !follows(v) })
	for _, v := range slices.Concat(filter(all, follows), leaders) { // the case's own session has the last word
		w.checkApproval(v, by)
		w.establish(v, by)
	}
	w.displace(all, by)
	for _, v := range all {
		w.overrule(v, by)
		for _, along := range all { // one decision covers them all, and outlasts the detachment of one
			for _, f := range w.findings {
				v.noteOverruling(overruling{key: f.key, ways: w.ways(along, f)})
			}
		}
		w.approved(v)
	}
}

// displace takes in what two people have said about those who had the reference or the document of the approved sessions.
func (w *world) displace(approved []*visit, by verdict) {
	if by.people < 2 {
		return
	}

	for _, o := range filter(w.visits, func(o *visit) bool { return o.customer && o.state != state.Erased && !slices.Contains(approved, o) }) {
		isDisplaced := some(approved, func(v *visit) bool {
			hasOtherFace := o.look() != v.look() || o.wasRetaken || v.wasRetaken || w.isFaded(o) || w.isFaded(v)
			return hasOtherFace && (o.person == v.person || o.hasShown(v.document) || same(o.read.number, v.document) || v.hasShown(o.document))
		})
		if !isDisplaced {
			continue
		}
		if by.earlierHolder != state.EarlierSamePerson {
			w.displaced = append(w.displaced, o.person)
			w.displaceUnapproved(o, by, !some(approved, func(v *visit) bool { return v.person == o.person }))
			if o.faceFrom != nil {
				w.withdrewPhotograph(o)
			}
		}
		for _, v := range approved {
			v.earlierHolders = append(slices.Clip(v.earlierHolders), o.id)
		}
	}

	reason := map[string]string{state.EarlierMistake: "not_established", state.EarlierImpostor: "other_person"}[by.earlierHolder]
	if reason != "" {
		w.rejectedByStaff(nil, verdict{reason: reason, people: by.people, agreeing: by.people})
		for _, o := range filter(w.visits, func(o *visit) bool { return o.inCase && o.wasAccepted() && o.accepted.replacedIn == w.now }) {
			w.revoke(o) // its case stays
			o.accepted.isMistaken = true
		}
	}
}

// displaceUnapproved takes in an earlier holder who has no standing selfie. An import or a replaced approval under another reference
// is disputed, and an approval that was withdrawn is rejected again.
func (w *world) displaceUnapproved(o *visit, by verdict, isElsewhere bool) {
	isReplacedAlready := o.accepted.isReplaced && o.accepted.replacedIn < w.now && (isElsewhere || !o.before.inCase)
	if o.inCase && (o.faceFrom != nil || isReplacedAlready) {
		o.accepted.isDisputed = true
	}
	if o.owns && o.before.state == state.Rejected && by.earlierHolder == state.EarlierImpostor {
		w.raise(o, fraud, possible)
	}
	if o.kind != imported && o.before.state == state.Rejected && o.accepted.replacedIn == w.now && by.earlierHolder != "" {
		o.owns = false
	}
}

// overrule notes the findings and the look-alikes in view of which staff have approved a session.
func (w *world) overrule(v *visit, by verdict) {
	isInformed := !v.wasRetaken && !w.isFaded(v)
	against := w.against(v)
	for _, f := range w.findings {
		v.noteOverruling(overruling{key: f.key, ways: w.ways(v, f), sure: isInformed && slices.Contains(against, f)})
		if w.mayShare(v, f) && (v.wasRetaken || w.visit(f.source).wasRetaken || f.kind == alert) {
			v.noteOverruling(overruling{key: f.key, ways: byFace | byDocument})
		}
		if w.mayShowInPortrait(v, f) && (!f.confirmed || by.officers > 1) {
			v.noteOverruling(overruling{key: f.key, ways: byFace})
		}
		if f.kind == alert && w.isOwn(v, f) && by.reason == state.ReasonMatchAccepted {
			f.certain = false // an acceptance can be revoked
			w.cover(v, f.entry, true)
		}
	}
	v.lookAlikes = nil
	v.wasToldApart = v.wasToldApart || by.reason == state.ReasonOtherOnFile
	if by.reason != "other_on_file" || v.kind != state.KindIdentity || !isInformed {
		return
	}
	for _, o := range w.visits {
		if (o.kind == v.kind || o.kind == imported) && o.face == v.face && o.before.isCleared() && o.before.person != v.before.person {
			v.lookAlikes = append(v.lookAlikes, o.subject)
		}
	}
}

func (w *world) approved(v *visit) {
	w.end(func(f *finding) bool { return f.source == v.id && f.kind != alert && f.kind != blocked })
	v.faceless = w.isFaded(v)
	v.live, v.notLive, v.revoked = v.live || v.kind == state.KindIdentity, false, false
	v.unproven = v.unproven && v.kind != state.KindIdentity
	v.isQuestioned = false
	if v.kind == state.KindIdentity || v.kind == state.KindDocument {
		v.customer, v.approved = true, v.names
		v.owns = true
	}
}

// rejectedByStaff also takes in the sessions that were rejected along with the one that has the case, which is nil for earlier holders.
func (w *world) rejectedByStaff(decided *visit, by verdict) {
	for _, v := range filter(w.visits, func(v *visit) bool { return v.state == state.Rejected && v.before.state != state.Rejected }) {
		if slices.Contains(revokingReasons, by.reason) {
			v.owns, v.overruled = v.owns && v.kind == imported, nil
			v.revoked = v.kind == imported
			w.revoke(v)
		}
		v.disputed = v.disputed || v.notLive
		if by.reason == "not_live" || by.reason == "other_person" && (v.face == "" || v.unproven) {
			w.foundReplayed(v)
		}
		switch {
		case by.reason == "listed" && some(w.findings, func(f *finding) bool {
			return f.kind == alert && f.confirmed && w.isOwn(v, f) && (v.owns || v.evidence(f.entry) > 0)
		}):
			w.raise(v, fraud, possible) // the true match is the finding
		case slices.Contains(fraudReasons, by.reason):
			w.raise(v, fraud, (v == decided || decided == nil) && w.find(v, fraud) == nil)
		case by.reason == "document_not_valid":
			w.foundNotValid(v, by.agreeing > 1)
		}
	}
}

// foundNotValid ends a doubt, and also a rejection for fraud if two people agree.
func (w *world) foundNotValid(v *visit, byTwo bool) {
	isOwn := func(f *finding) bool { return f.source == v.id && f.entry == "" }
	isDoubt := func(f *finding) bool { return f.kind == doubt || f.kind == reached }
	own := filter(w.findings, isOwn)
	if only(own, isDoubt) || byTwo && some(own, func(f *finding) bool { return f.certain && f.confirmed }) {
		w.end(isOwn)
	}
	for _, f := range own {
		f.certain = f.certain && !isDoubt(f) && (!byTwo || w.find(v, fraud) == nil)
	}
}

// foundReplayed takes the face out of a session's findings, rightly or not.
func (w *world) foundReplayed(v *visit) {
	for _, f := range filter(w.findings, func(f *finding) bool { return f.source == v.id && f.kind != blocked }) {
		v.disputed = v.disputed || f.confirmed || f.kind == alert
		f.face = ""
	}
	v.notLive = true
}

func (w *world) reopened(v *visit) {
	w.corrected = v.person
	for _, o := range w.visitsOf(v) {
		if o.before.isCleared() && o.inCase {
			w.raise(o, doubt, o == v && o.application == nil)
		}
	}
	w.screenReopened(v)
}

// screenReopened screens the sessions of v's person that have returned to review in this step.
func (w *world) screenReopened(v *visit) {
	for _, o := range w.visitsOf(v) {
		for _, party := range slices.Sorted(maps.Keys(w.listed)) {
			if o.inCase && !o.before.inCase {
				w.screen(o, party, possible)
			}
		}
	}
}

// separated takes in that v has left its person. Both may keep the judgements that they had together.
func (w *world) separated(v *visit) {
	w.corrected = v.before.person
	w.observe()
	together := filter(w.visits, func(o *visit) bool { return o.before.person == v.before.person || o.id == v.successor })
	w.separateOwners(together)
	wasShared := func(id string) bool { return slices.Contains(together, w.visit(id)) }

	// Each counts once, or every separation would multiply them.
	var judgements []judgement
	for _, j := range filter(w.judgements, func(j *judgement) bool { return wasShared(j.source) }) {
		j.least = 0
		judgements = addOnce(judgements, judgement{party: j.party, most: j.most, accepted: j.accepted})
	}
	var matches []string
	for _, f := range filter(w.findings, func(f *finding) bool { return f.kind == alert && f.confirmed && wasShared(f.source) }) {
		matches = addOnce(matches, f.entry)
	}

	for _, o := range filter(together, func(o *visit) bool { return o.state != state.Erased }) {
		for _, j := range judgements {
			j.source = o.id
			w.judgements = append(w.judgements, &j)
			w.screen(o, j.party, possible)
			for _, f := range w.findings { // the link has settled an alert on facts that were judged
				if f.source == o.id && f.entry == j.party && !f.confirmed && o.evidence(j.party) <= j.most {
					f.certain = false
				}
			}
		}
		for _, party := range matches {
			w.raiseMatch(o, party, possible)
		}
	}
	for _, f := range w.findings {
		// An alert stays with the case that has it.
		if f.elsewhere && v.detached && f.kind != blocked && f.source == cmp.Or(v.successor, v.id) {
			f.certain = false
		}
	}
}

// restored keeps what a detachment has left, because a restore repeats that. It may be as it was then, or as it is in newest.
func (w *world) restored(newest memory) {
	w.end(func(f *finding) bool { return f.kind != blocked && w.visit(f.source).detached }) // what was left has been erased
	for _, v := range filter(w.visits, func(v *visit) bool { return v.kind == kept }) {
		isKept := func(f *finding) bool { return f.source == v.id }
		later := filter(newest.findings, isKept)
		for _, f := range filter(w.findings, isKept) {
			f.certain = f.certain && some(later, func(o *finding) bool { return o.certain && o.kind == f.kind && o.since == f.since && o.face == f.face })
		}
		for _, f := range later {
			f.certain = false
			w.findings = append(w.findings, f)
		}
	}
}

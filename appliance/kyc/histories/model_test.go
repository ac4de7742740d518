package histories

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// model is the truth about a history.
type model struct {
	memory
	now, days int // the number of the step, and the days that have passed

	listed    map[string]bool   // by party
	entryIDs  map[string]int    // how often a party's entry has got a new ID
	published map[string]int    // the day on which a party's list was last published
	gone      map[string]bool   // the IDs of erased sessions and of removed blocklist entries
	held      map[string]bool   // by subject; false once it was lifted, which a restore may undo
	lowered   map[string]int    // the step in which a subject was last rated low
	impostors map[string]string // the ID of the session that an impostor's record repeats, by its own

	files               []*importFile
	allowsImportedFaces bool
}

func newModel() model {
	return model{
		listed:    map[string]bool{},
		entryIDs:  map[string]int{},
		published: map[string]int{},
		gone:      map[string]bool{},
		held:      map[string]bool{},
		lowered:   map[string]int{},
		impostors: map[string]string{},
	}
}

// memory is the part of the model that a restore rolls back.
type memory struct {
	visits      []*visit
	findings    []*finding
	erased      []*finding
	judgements  []*judgement
	established []*owner // at most one for each subject
}

// clone copies no slice inside an element, so those must only be appended to.
func (m memory) clone() memory {
	return memory{cloneAll(m.visits), cloneAll(m.findings), cloneAll(m.erased), cloneAll(m.judgements), cloneAll(m.established)}
}

func cloneAll[T any](all []*T) (copies []*T) {
	for _, one := range all {
		copies = append(copies, new(*one))
	}
	return copies
}

// Kinds of visit, besides those of sessions.
const (
	imported = "imported" // from a customer file
	kept     = "kept"     // what is left of a detached session, or an imported application
)

// visit is a session or a monitoring record.
type visit struct {
	name, id, subject, kind, reference string
	observed
	before observed // at the start of the step

	day                      int        // on which it was submitted
	passport, selfie         string     // as the story names them
	face, portrait, document string     // what they show
	live                     bool       // the selfie was live, or was approved
	unproven                 bool       // the checks could not tell that, and nobody has approved it
	notLive                  bool       // so staff say
	disputed                 bool       // its findings may or may not have the face
	read, typed              identity   // the latest
	names                    []identity // all that were read, typed or imported
	shown                    []string   // all faces and documents
	wasRetaken               bool       // other pictures have replaced those of its case

	submissions    int
	selfieFile     banktest.Picture
	carrier        string   // the person of the cast whose own pictures and data it has; empty if it has any others
	isTainted      bool     // it has had others
	isUnfinished   bool     // it has had no usable selfie
	isQuestioned   bool     // staff have asked for new pictures since its last approval
	isCorrecting   bool     // its open case is a correction
	dismissers     []string // the officers who have called its finding an error
	isSlip         bool     // a teller has attached another customer's selfie
	wasRejected    bool
	earlierHolders []string // the IDs of the visits whose reference or document two people have given to it
	answers        []answer
	accepted       acceptance

	differs bool     // from an identity or a face that was on file when it came
	victims []string // the IDs of the approvals whose reference or document it has used with another face, or a replay

	customer   bool       // it was approved or imported
	owns       bool       // and that was not revoked as fraud or error
	approved   []identity // with which it was last approved or imported
	overruled  []overruling
	faceless   bool     // it was approved after its template may have been deleted
	lookAlikes []string // the subjects from which its approval has told it apart
	successor  string   // the ID of the visit that keeps its findings, once it is detached

	isOnlyReached bool // another person's finding has opened its case, and nothing has happened in that since
	wasSeparated  bool // another visit has since left its person
	wasToldApart  bool // staff have approved it as a look-alike at some time

	files       []*importFile // the imports that have brought it, and stand
	faceFrom    *importFile   // the one of them that its pictures are from
	application *importFile   // the import that has brought it, if it is an application
	wasPictured bool          // it has or had imported pictures
	revoked     bool          // staff have rejected it as fraud or error
	withdrawn   bool          // its person has withdrawn consent
}

// observed is what the product says about a visit.
type observed struct {
	state, person, relationship, decidedIn string
	reasons, voters                        []string
	inCase, queued, hasAlertCase, detached bool
}

func (v *visit) String() string { return v.name }

func (v *visit) session() *session.Session {
	return &session.Session{Session: &command.Session{Id: v.id, Subject: v.subject}}
}

// look returns the face that a visit shows, in the selfie or else in the portrait.
func (v *visit) look() string { return cmp.Or(v.face, v.portrait) }

// mayOwn reports whether later sessions may be compared with a visit. That includes imported rows that name nobody.
func (v *visit) mayOwn() bool { return v.state != state.Erased && (v.owns || v.kind == imported) }

func (v *visit) isHeldCustomer() bool { return v.inCase && v.mayOwn() }

func (v *visit) isImportedFace() bool { return v.state == state.Monitored && v.faceFrom != nil }

func (v *visit) hasShown(faceOrDocument string) bool {
	return faceOrDocument != "" && slices.Contains(v.shown, faceOrDocument)
}

func (v *visit) identity() identity { return cmp.Or(v.typed, v.read) }

func (v *visit) evidence(party string) (most int) {
	for _, i := range v.names {
		most = max(most, i.evidence(party))
	}
	return most
}

func (o observed) isCleared() bool {
	return o.state == state.Approved || o.state == state.Monitored || o.state == state.Unmonitored
}

func (o observed) has(reasons ...string) bool {
	return some(o.reasons, func(r string) bool { return slices.Contains(reasons, r) })
}

// Kinds of finding.
const (
	alert     = "alert"
	blocked   = "blocklist entry"
	suspicion = "suspicion"
	similar   = "similar face"
	doubt     = "doubt"
	reached   = "doubt from another's finding"
	fraud     = "rejection for fraud"
)

// A certain finding must hold whoever shares it. A possible one may, because the manual leaves that open.
const certain, possible = true, false

var (
	fraudReasons    = []string{"other_person", "document_forged", "not_live", "several_identities", "blocklisted", "listed"}
	revokingReasons = []string{"other_person", "document_forged", "not_live", "several_identities", "not_established"}
)

type finding struct {
	kind, source       string // source is the ID of a visit
	entry              string // the party of an alert, or the ID of a blocklist entry
	face, document     string
	certain, confirmed bool
	elsewhere          bool   // a listing has raised it in the case of another session, because its source is rejected
	since              int    // the step in which it was raised or confirmed
	key                string // equal for findings that one approval overrules together
}

// overruling is an approval by staff in spite of a finding.
type overruling struct {
	key  string
	sure bool // the product has shown the finding to its approvers
	ways int
}

// noteOverruling adds an overruling that says anything new. Every step reads them all, so repetitions would be costly.
func (v *visit) noteOverruling(o overruling) {
	if o.ways != 0 {
		v.overruled = addOnce(v.overruled, o)
	}
}

// judgement is a false positive or an accepted match. It covers at least the evidence of its own session, and at most that
// of all sessions that the person had.
type judgement struct {
	source, party string
	least, most   int
	accepted      bool
}

func (m *model) visit(id string) *visit {
	return first(m.visits, func(v *visit) bool { return v.id == id })
}

// visitsOf returns the visits of v's person.
func (m *model) visitsOf(v *visit) []*visit {
	return filter(m.visits, func(o *visit) bool { return o.person == v.person && o.state != state.Erased })
}

// owners returns the visits that give v's person an identity.
func (m *model) owners(v *visit) []*visit {
	return filter(m.visitsOf(v), func(o *visit) bool { return o.owns })
}

func (m *model) hasCase(v *visit) bool {
	return some(m.visitsOf(v), func(o *visit) bool { return o.inCase })
}

func (m *model) find(v *visit, kind string) *finding {
	return first(m.findings, func(f *finding) bool { return f.source == v.id && f.kind == kind })
}

func (m *model) add(f *finding) *finding {
	f.since = m.now
	m.findings = append(m.findings, f)
	return f
}

func (m *model) raise(v *visit, kind string, isCertain bool) *finding {
	f := &finding{kind: kind, source: v.id, document: v.document, certain: isCertain, confirmed: kind == fraud}
	if v.live && !v.wasRetaken && kind != similar {
		f.face = v.face
	}
	f.key = fmt.Sprint(v.id, m.now)
	for _, o := range m.findings { // a session has one suspicion, for whatever reasons
		if o.source == v.id && o.entry == "" && (o.confirmed || !f.confirmed) {
			f.key = o.key
		}
	}
	if v.notLive {
		f.face = ""
	}
	m.loseOldFace(f)
	return m.add(f)
}

// isFaded reports whether retention may have deleted a session's selfie and its template.
func (m *model) isFaded(v *visit) bool {
	if v.kind == imported {
		return v.relationship != state.RelationshipActive && m.days-v.day >= retentionDays
	}
	return v.faceless || m.days-v.day >= pictureDays && (v.before.state != state.Approved || v.kind != state.KindIdentity)
}

// loseOldFace allows for a finding that arises after retention has deleted the selfie.
func (m *model) loseOldFace(f *finding) {
	if v := m.visit(f.source); f.face != "" && m.isFaded(v) {
		f.face, v.disputed = "", true
	}
}

func (m *model) end(ends func(*finding) bool) { m.findings = slices.DeleteFunc(m.findings, ends) }

func (m *model) name(f *finding) string {
	return fmt.Sprintf("the %s of %s", f.kind, m.visit(f.source))
}

func same(a, b string) bool { return a != "" && a == b }

func (m *model) isOwn(v *visit, f *finding) bool {
	source := m.visit(f.source)
	return f.kind != blocked && source.person == v.person && source.state != state.Erased
}

// Ways in which a finding is shared, as bits.
const (
	byReference = 1 << iota
	byFace
	byDocument
)

func (m *model) ways(v *visit, f *finding) (ways int) {
	for i, is := range []bool{m.isOwn(v, f), same(v.face, f.face), same(v.document, f.document)} {
		if is {
			ways |= 1 << i
		}
	}
	return ways
}

func (m *model) shares(v *visit, f *finding) bool { return m.ways(v, f) != 0 }

// mayShare is like shares, but a finding may also attach to all pictures that a session has had, and an alert to everything
// that is on file for its person.
func (m *model) mayShare(v *visit, f *finding) bool {
	if m.shares(v, f) {
		return true
	}
	source := m.visit(f.source)
	return some(m.visits, func(o *visit) bool {
		if f.kind == blocked {
			return v.wasRetaken && v.hasShown(f.face) || source.wasRetaken && source.hasShown(v.face)
		}
		attached := o == source && (o.wasRetaken || v.wasRetaken || o.disputed) || f.kind == alert && o.person == source.person && o.mayOwn()
		return attached && some(o.shown, v.hasShown)
	})
}

// hasAbused reports whether a session has used the reference or the document of the customer who has v's face.
func (m *model) hasAbused(by, v *visit) bool {
	return !by.owns && !by.wasRetaken &&
		some(m.owners(v), func(o *visit) bool {
			return slices.Contains(by.victims, o.id) && o.face == v.face && !m.isFaded(o) && !o.revoked && !o.accepted.hasEnded()
		})
}

// isVictim reports whether a finding is about somebody who has abused v. Whoever holds a listed document is no victim of its alert.
func (m *model) isVictim(v *visit, f *finding) bool {
	if source := m.visit(f.source); f.kind == alert && source.face == v.face && source.read.evidence(f.entry) == 0 {
		return false // staff have typed the listed name beside the customer's own face
	}
	return m.hasAbused(m.visit(f.source), v) && v.face != f.face && (f.kind != alert || v.evidence(f.entry) == 0 && !same(v.document, f.document))
}

// mayBeVictim reports whether anything suggests that a finding is about somebody else than v.
func (m *model) mayBeVictim(v *visit, f *finding) bool {
	source := m.visit(f.source)
	if source == v || same(v.face, f.face) {
		return false
	}
	hasOtherFace := func(o *visit) bool { // an imported face stays when the monitoring ends
		return (o.customer || o.faceFrom != nil) && o.look() != "" && o.look() != source.look()
	}
	return !source.live || source.notLive || source.wasRetaken || source.differs || some(m.visitsOf(v), hasOtherFace)
}

// overruled returns the ways of sharing a finding that staff have surely overruled for v's person, and those that they may have.
// Clearing a victim's reference and document does not clear the impostor's face.
func (m *model) overruled(v *visit, f *finding) (surely, maybe int) {
	for _, in := range m.visitsOf(v) {
		hasDisplaced := func(id string) bool { return id == f.source || m.visit(id).successor == f.source }
		if f.kind != alert && f.source != v.id && some(in.earlierHolders, hasDisplaced) { // two people have put it in that session's place
			maybe |= byReference | byDocument
		}
		for _, o := range in.overruled {
			if o.key != f.key {
				continue
			}
			maybe |= o.ways
			if o.sure && in.isCleared() {
				surely |= o.ways
			}
		}
	}
	return surely, maybe
}

// against returns the findings that must hold v.
func (m *model) against(v *visit) []*finding {
	return filter(m.findings, func(f *finding) bool {
		if v.kind == state.KindReauthentication && !same(v.face, f.face) && f.source != v.id {
			return false
		}
		if !f.certain || m.isExemptAlert(v, f) {
			return false
		}
		_, overruled := m.overruled(v, f)
		if m.isFaded(v) {
			overruled |= byFace
		}
		return m.ways(v, f)&^overruled != 0 || (f.kind == alert && f.source == v.id)
	})
}

// mayHold reports whether a finding is a fair cause to hold v.
func (m *model) mayHold(v *visit, f *finding) bool {
	overruled, _ := m.overruled(v, f)
	isExact := f.certain && f.kind != alert && !v.wasRetaken && !m.visit(f.source).wasRetaken && !m.visit(f.source).disputed
	isExact = isExact && (overruled&byFace != 0 || !same(v.portrait, f.face) || v.kind != state.KindDocument)
	isExact = isExact && !m.wouldReplace(v) // what was overruled for the owner is not for whoever would replace them
	if isExact && m.shares(v, f) && m.ways(v, f)&^overruled == 0 {
		return false
	}
	if v.kind == state.KindReauthentication && m.isVictim(v, f) {
		return false
	}
	hasAlerted := func(o *visit) bool {
		return o.evidence(f.entry) > 0 && (v.kind != state.KindReauthentication || !m.hasAbused(o, v))
	}
	if f.kind == alert && f.confirmed && some(m.recognisedAs(v), hasAlerted) { // the two may be one person
		return true
	}
	isJudged := func(j *judgement) bool { return j.party == f.entry && m.visit(j.source).person == v.person }
	if f.kind == alert && f.confirmed && some(m.judgements, isJudged) { // even if the session with that name was detached
		return true
	}
	return m.mayShare(v, f) || m.mayShowInPortrait(v, f) || some(m.recognisedAs(v), func(o *visit) bool { return m.isOwn(o, f) })
}

// mayShowInPortrait reports whether v is a document check whose portrait may be the face of a finding.
func (m *model) mayShowInPortrait(v *visit, f *finding) bool {
	if v.kind != state.KindDocument {
		return false
	}
	withFace := *v
	withFace.face = v.portrait
	withFace.shown = append(slices.Clip(v.shown), v.portrait)
	return m.mayShare(&withFace, f)
}

// recognisedAs returns the visits of v's person, and of those whom the product may take v for if it has no reference.
func (m *model) recognisedAs(v *visit) []*visit {
	all := m.visitsOf(v)
	for _, o := range m.visits {
		isOnFile := o.customer || o.faceFrom != nil // an imported face stays when the monitoring ends
		if v.reference == "" && isOnFile && same(o.face, v.face) && same(o.document, v.document) {
			all = append(all, m.visitsOf(o)...)
		}
	}
	return all
}

// covered returns the bounds of the evidence against a party that has been judged for v's person.
func (m *model) covered(v *visit, party string) (least, most int) {
	for _, j := range m.judgements {
		if source := m.visit(j.source); j.party == party && source.person == v.person {
			most = max(most, j.most)
			if j.accepted {
				most = math.MaxInt
			}
			if source.state != state.Erased && !j.accepted {
				least = max(least, j.least)
			}
		}
	}
	return least, most
}

// forgetErased moves the findings of detached sessions, and deletes those of erased people.
func (m *model) forgetErased() {
	m.end(func(f *finding) bool {
		source := m.visit(f.source)
		switch {
		case f.kind == blocked:
			return m.gone[f.entry]
		case source.successor != "":
			f.source = source.successor
		case source.state == state.Erased && !source.detached:
			m.erased = append(m.erased, f)
			return true
		}
		return false
	})
}

package histories

import (
	"cmp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// model is a diary of a history: who has shown what, and what staff have done. The rules of the page are functions of it.
type model struct {
	memory
	now, days int // the number of the step, and the days that have passed

	listed    map[string]bool   // by party
	entryIDs  map[string]int    // how often a party's entry has got a new ID
	published map[string]int    // the day on which a party's list was last published
	gone      map[string]bool   // the IDs of erased sessions and of removed blocklist entries
	held      map[string]bool   // the legal holds by subject; false once it was lifted, which a restore may undo
	withdrawn map[string]int    // the step in which a subject last withdrew consent
	impostors map[string]string // the ID of the session that an impostor's record repeats, by its own
	files     []*importFile
}

func newModel() model {
	return model{
		listed:    map[string]bool{},
		entryIDs:  map[string]int{},
		published: map[string]int{},
		gone:      map[string]bool{},
		held:      map[string]bool{},
		withdrawn: map[string]int{},
		impostors: map[string]string{},
	}
}

// memory is the part of the model that a restore rolls back.
type memory struct {
	visits              []*visit
	entries             []*entry // the oldest first
	findings            []*finding
	weighings           []*weighing
	judgements          []*judgement
	allowsImportedFaces bool
}

// clone copies no slice inside an element, so those must only be appended to.
func (m memory) clone() memory {
	return memory{cloneAll(m.visits), cloneAll(m.entries), cloneAll(m.findings), cloneAll(m.weighings), cloneAll(m.judgements), m.allowsImportedFaces}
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
	reported = "reported" // the case about an account of somebody who was never accepted
	kept     = "kept"     // what is left of a detached session or an impostor, or an imported application
)

// These are a little less than the retention periods of applicants' templates, of pictures, and of everything else.
const applicantDays, pictureDays, retentionDays = 29, 360, 5 * 360

// visit is a session or a monitoring record.
type visit struct {
	name, id, subject, kind, reference string
	observed
	before observed // at the start of the step

	// What it shows.
	day, submitted           int    // the day and the step of its last submission
	passport, selfie         string // as the story names them
	selfieFile               banktest.Picture
	face, portrait, document string
	read, typed              identity   // the latest
	names                    []identity // all that were read, typed or imported
	shown                    []string   // all faces and documents
	isMixed                  bool       // it has had other pictures or lacks one, and the page does not say which count
	isSlip                   bool       // a teller has attached another customer's selfie
	isSenders                truth      // the selfie shows whoever has sent it, and no victim
	carrier                  string     // the person of the cast whose own pictures and data it has; empty if it has any others
	isTainted                bool       // it has had others

	// What has become of it.
	stands       bool  // it is approved or imported, although it may show review
	isRejected   bool  // since its last approval
	wasOverruled bool  // staff have rejected or reopened it at some time
	isDisplaced  bool  // two people may have given its reference or its document to another face
	isFromBefore bool  // its case was open when the cluster was finalised
	isDismissed  bool  // and nothing has been held against it since
	hadAlert     bool  // in its present case
	isQuestioned truth // its case holds the customer, with or without a finding
	isReplaced   truth // by the face of another person
	lostDocument truth // to another face
	endedIn      int   // the step in which its relationship has last ended
	changed      int   // the last step that has surely changed it as a contact
	touched      int   // the last step that may have
	answers      []answer
	dismissers   []string // the officers who have called its finding an error
	successor    string   // the ID of the visit that keeps its findings, once it is detached

	isInScreenedFile truth         // which is no import, and cannot be undone
	files            []*importFile // the imports that have brought it, and stand
	faceFrom         *importFile   // the one of them that its pictures are from
	application      *importFile   // the import that has brought it, if it is an application
}

// observed is what the product says about a visit.
type observed struct {
	state, person, relationship, decidedIn, status    string
	lastVote                                          string // its reason
	reasons, voters                                   []string
	inCase, queued, hasAlertCase, isReached, detached bool
}

func (o observed) isCleared() bool {
	return o.state == state.Approved || o.state == state.Monitored || o.state == state.Unmonitored
}

func (o observed) has(reasons ...string) bool {
	return some(o.reasons, func(r string) bool { return slices.Contains(reasons, r) })
}

func (v *visit) String() string { return v.name }

func (v *visit) session() *session.Session {
	return &session.Session{Session: &command.Session{Id: v.id, Subject: v.subject}}
}

func (v *visit) isApplication() bool {
	return v.kind == state.KindIdentity || v.kind == state.KindDocument
}

func (v *visit) isSession() bool { return v.isApplication() || v.kind == state.KindReauthentication }

// look returns the face of a visit. Without a selfie, that is the portrait.
func (v *visit) look() string { return cmp.Or(v.face, v.portrait) }

func (v *visit) identity() identity { return cmp.Or(v.typed, v.read) }

func (v *visit) hasFault(faults ...string) bool {
	return some(faults, func(f string) bool {
		return strings.HasSuffix(v.passport, "/"+f) || strings.HasSuffix(v.selfie, "/"+f)
	})
}

func (v *visit) hasGoodPictures() bool { return !strings.Contains(v.passport+v.selfie, "/") }

func (v *visit) hasShown(faceOrDocument string) bool {
	return faceOrDocument != "" && slices.Contains(v.shown, faceOrDocument)
}

// isLegible reports whether it is certain which face a visit shows.
func (v *visit) isLegible() bool {
	return !v.isMixed && (v.face != "" || !v.hasFault("blurred"))
}

func (v *visit) showsFace(face string) truth {
	return between(v.isLegible() && same(v.look(), face), v.hasShown(face))
}

// sharesDocument leaves it open whether a typed number counts.
func (v *visit) sharesDocument(o *visit) truth {
	isRead := !v.isMixed && !o.isMixed && v.typed.name == "" && o.typed.name == ""
	hasNumber := func(i identity) bool { return o.hasShown(i.number) }
	return between(isRead && same(v.document, o.document), some(v.names, hasNumber) || o.hasShown(v.document))
}

func (m *model) visit(id string) *visit {
	return first(m.visits, func(v *visit) bool { return v.id == id })
}

// visitsOf returns the visits of v's person.
func (m *model) visitsOf(v *visit) []*visit {
	return filter(m.visits, func(o *visit) bool { return o.person == v.person && o.state != state.Erased })
}

func (m *model) hasCase(v *visit) bool {
	return some(m.visitsOf(v), func(o *visit) bool { return o.inCase })
}

// hasPictures says whether retention has left a session its pictures.
func (m *model) hasPictures(v *visit) truth { return surelyIf(m.days-v.day < pictureDays) }

// lastWithdrawal returns the step in which v's person has last withdrawn consent, or 0.
func (m *model) lastWithdrawal(v *visit) (step int) {
	for _, o := range m.visitsOf(v) {
		step = max(step, m.withdrawn[o.subject])
	}
	return step
}

func same(a, b string) bool { return a != "" && a == b }

package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"gatehouse/store/state"
)

// action is one kind of step.
type action struct {
	weight int
	// sentence has a word in capitals for each argument. author.word fills them in.
	sentence string
	play     func(*world, step) error
	// operations holds the operations of the API whose use cases it calls.
	operations string
}

var actions = []action{
	{60, "NEW shows PASSPORT and the face SELFIE under REFERENCE", (*world).apply, "createSession putEvidence submitSession"},
	{8, "NEW shows PASSPORT and the face SELFIE under REFERENCE without retakes", (*world).applyOnce, ""},
	{10, "NEW sends PASSPORT and the face SELFIE under REFERENCE by link", (*world).followLink, ""},
	{14, "NEW proves PROVEN and the face SELFIE under REFERENCE", (*world).prove, ""},
	{8, "NEW shows PASSPORT under REFERENCE and the teller attaches the selfie of VERIFIED", (*world).attachPreviousSelfie, ""},
	{8, "NEW shows the passport of LISTED and an unusable selfie under REFERENCE", (*world).sendUnusableSelfie, ""},
	{8, "NEW uploads the passport of LISTED under REFERENCE and is cancelled", (*world).cancelAfterDocument, ""},
	{4, "NEW uploads the passport of LISTED under REFERENCE and is abandoned", (*world).abandonAfterDocument, ""},
	{6, "NEW uploads the passport of LISTED under REFERENCE and replaces it with that of IDENTITY", (*world).replaceDocument, ""},
	{10, "NEW shows only PASSPORT under REFERENCE", (*world).apply, ""},
	{30, "NEW re-authenticates the face SELFIE under CUSTOMER", (*world).apply, ""},
	{25, "WAITING is retaken", (*world).retake, ""},
	{10, "WAITING is retaken with PASSPORT and the face SELFIE", (*world).retake, ""},
	{3, "WAITING is cancelled", (*world).cancel, "cancelSession"},
	{9, "NEW imports ROW under REFERENCE", (*world).importRow, "screenFile"},
	{2, "the monitoring of IMPORTED ends", (*world).endMonitoring, "endMonitoring"},
	{22, "NEW brings IDENTITY with PICTURES under REFERENCE at RISK risk, reviewed AGE days ago", (*world).bring, "changeCustomerImport importCustomer"},
	{14, "NEW brings IDENTITY with PICTURES under REFERENCE as STATUS", (*world).bring, ""},
	{4, "the import FILE is resumed", (*world).resume, ""},
	{5, "the import FILE is undone", (*world).undo, ""},
	{30, "imported FACES may re-authenticate", (*world).allowImportedFaces, ""},

	{40, "STAFF approves CASE as APPROVAL", onCase((*world).vote), "claimCase releaseCase decideCase"},
	{25, "STAFF approves CASE as APPROVAL and calls the earlier holder EARLIER", onCase((*world).vote), ""},
	{26, "STAFF rejects CASE as REJECTION", onCase((*world).vote), ""},
	{40, "OFFICER judges ALERTED a JUDGEMENT", onCase((*world).judge), "judgeHit"},
	{4, "STAFF escalates CASE", onCase((*world).escalate), "escalateCase"},
	{4, "STAFF asks CASE for new pictures", onCase((*world).requestRetake), "retakeCase"},
	{5, "STAFF types IDENTITY into CASE", onCase((*world).enterIdentity), "enterIdentity"},
	{1, "STAFF writes a note on CASE", onCase((*world).note), "noteCase"},
	{14, "OFFICER reopens DECIDED", (*world).reopen, "reopenCase"},
	{8, "OFFICER corrects VERIFIED", (*world).correct, "correctCase"},
	{20, "STAFF withdraws the vote on VOTED", (*world).withdrawVote, "withdrawVote"},
	{10, "DISMISSERS dismisses the finding of SUSPECT", (*world).dismiss, "dismissFinding"},

	{4, "SESSION is detached", (*world).detach, "detachSession"},
	{6, "LINKED is unlinked", (*world).unlink, "unlinkSubject"},
	{4, "the face of SESSION is blocked", (*world).block, "addBlocked"},
	{4, "the face of BLOCKED is unblocked", (*world).unblock, "removeBlocked"},
	{4, "SESSION is rated low", (*world).rate, "rateCustomer"},
	{1, "SESSION has a periodic review", (*world).reviewCustomer, "reviewCustomer"},
	{1, "SESSION is unlocked", (*world).unlock, "unlockSubject"},
	{1, "SESSION withdraws consent", (*world).withdrawConsent, "withdrawConsent"},
	{3, "the relationship with SESSION is RELATIONSHIP", (*world).setRelationship, "setRelationship"},
	{2, "SESSION is put on hold", (*world).hold, "setHold"},
	{2, "the hold on HELD is lifted", (*world).liftHold, "clearHold"},
	{4, "SESSION is erased", (*world).erase, "eraseSubject"},
	{2, "SESSION gets a data copy", (*world).copyData, ""},
	{2, "ALERTED gets a data copy while a file is attached", (*world).copyWithAttachment, "addAttachment removeAttachment"},

	{16, "UNLISTED is put on a list", (*world).list, "importList activateList"},
	{2, "LISTED is delisted", (*world).delist, ""},
	{6, "the entry of LISTED gets a new id", (*world).renumber, ""},
	{20, "the list of STALE is renewed", (*world).renewList, ""},
	{5, "DAYS days pass", (*world).wait, ""},
	{3, "a backup is made", (*world).backUp, ""},
	{4, "the BACKUP is restored", (*world).restore, ""},
	{12, "the UPGRADE is finalised", (*world).finalise, "finaliseVersion"},
}

// step is a parsed sentence.
type step struct {
	*action
	words map[string]string // by placeholder
	visit *visit            // the session that the sentence names, if any
}

// parse returns the step of a line. Its action is nil if no sentence fits.
func parse(line string) step {
	words := strings.Fields(line)
	for i := range actions {
		s := step{action: &actions[i], words: map[string]string{}}
		if slices.EqualFunc(strings.Fields(s.sentence), words, func(pattern, word string) bool {
			if isPlaceholder(pattern) {
				s.words[pattern] = word
				return true
			}
			return pattern == word
		}) {
			return s
		}
	}
	return step{}
}

func isPlaceholder(word string) bool { return word == strings.ToUpper(word) }

// sessionWords holds the placeholders for a session, with the sessions that are worth trying.
var sessionWords = map[string]func(*model, *visit) bool{
	"SESSION": func(*model, *visit) bool { return true },
	"WAITING": func(_ *model, v *visit) bool { return v.state == state.Collecting },
	"CASE":    func(_ *model, v *visit) bool { return v.state == state.InReview },
	"ALERTED": func(_ *model, v *visit) bool { return v.state == state.InReview && v.hasAlertCase },
	"DECIDED": func(_ *model, v *visit) bool {
		return v.state == state.Approved || v.state == state.Rejected || (v.state == state.Monitored && v.faceFrom != nil) || v.application != nil
	},
	"VOTED":    func(_ *model, v *visit) bool { return v.queued && len(v.voters) > 0 },
	"SUSPECT":  func(m *model, v *visit) bool { return len(m.dismissibleIn(v)) > 0 },
	"VERIFIED": (*model).hasFiledSelfie,
	"IMPORTED": func(_ *model, v *visit) bool { return v.kind == imported },
	"LINKED":   func(_ *model, v *visit) bool { return v.person != v.subject },
	"HELD":     func(m *model, v *visit) bool { return m.held[v.subject] },
	"BLOCKED":  func(m *model, v *visit) bool { return m.find(v, blocked) != nil },
}

// author invents the next step of a history from what has happened so far.
type author struct {
	*rand.Rand
	people []string // a few of the cast, so that they meet often
}

func newAuthor(seed uint64) *author {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 0))}
	for range 2 {
		a.people = append(a.people, strings.Split(a.pick("emeka,impostor emeka,twin emeka,forger emeka,ingrid forger,lookalike listed listed ingrid"), ",")...)
	}
	return a
}

func (a *author) pick(words string) string { return a.pickOf(strings.Fields(words)) }

func (a *author) pickOf(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return words[a.IntN(len(words))]
}

func (a *author) opening() string {
	return fmt.Sprintf(opening, a.pick("new new upgrading"), a.pick("default default lax harsh"))
}

func (a *author) next(w *world) string {
	const maxWeight = 60
	for {
		action := actions[a.IntN(len(actions))]
		if a.IntN(maxWeight) >= action.weight {
			continue
		}
		who, words := a.pickOf(a.people), strings.Fields(action.sentence)
		for i, word := range words {
			if isPlaceholder(word) {
				words[i] = a.word(w, who, word)
			}
		}
		if !slices.Contains(words, "") {
			return strings.Join(words, " ")
		}
	}
}

// choices holds the placeholders that depend on nothing.
var choices = map[string]string{
	"STAFF":        "reviewer reviewer-pair officer other-officer officer-pair officer-pair officer-pair",
	"DISMISSERS":   "reviewer reviewer-pair officer other-officer officer-pair officer-pair other-pair other-pair",
	"OFFICER":      "officer other-officer",
	"APPROVAL":     "same_person confirmed other_on_file not_listed same_on_file match_accepted",
	"REJECTION":    strings.Join(fraudReasons, " ") + " document_not_valid not_established withdrawn withdrawn",
	"EARLIER":      "same_person mistake impostor",
	"JUDGEMENT":    "false_positive false_positive true_match",
	"RELATIONSHIP": "active ended",
	"RISK":         "low low low medium high",
	"STATUS":       "former former applicant rejected fraud perpetrator perpetrator",
	"AGE":          "0 300 1090 1820 4000",
	"DAYS":         "2 2 40 40 400 2000",
}

// word returns a value for a placeholder, or "" if none is possible now.
func (a *author) word(w *world, who, placeholder string) string {
	var words []string
	add := func(word string, fits bool) {
		if fits {
			words = append(words, word)
		}
	}
	if fits := sessionWords[placeholder]; fits != nil {
		for _, v := range w.visits {
			add(v.name, v.state != state.Erased && fits(&w.model, v))
		}
		return a.pickOf(words)
	}
	switch habit := habits[who]; placeholder {
	case "NEW":
		return fmt.Sprint("s", len(w.story))
	case "PASSPORT":
		return a.pick(habit.passports)
	case "PROVEN":
		name, _, _ := strings.Cut(a.pick(habit.passports), "/")
		for _, word := range []string{name + "/chipped", name + "-aadhaar/signed", name + "-ktp/registered"} {
			document, _, _ := strings.Cut(word, "/")
			add(word, passports[document].Number != "")
		}
	case "SELFIE":
		return a.pick(habit.selfies)
	case "REFERENCE":
		return a.pick(habit.references)
	case "ROW":
		return a.pickOf([]string{who, who + "/name"})
	case "IDENTITY":
		name, _, _ := strings.Cut(a.pick(habit.passports), "/")
		return name
	case "CUSTOMER":
		for _, v := range w.visits {
			add(v.reference, some(w.entriesOf(v), func(e *entry) bool { return e.face != "" }) && strings.Contains(habit.references, v.reference))
		}
	case "LISTED", "UNLISTED":
		add(who, (topics[who] != "" || who == "impostor") && w.listed[who] == (placeholder == "LISTED"))
	case "PICTURES":
		scan, _, _ := strings.Cut(a.pick(habit.passports), "/")
		photograph := a.pickOf([]string{who, who, a.pickOf(a.people)})
		add(a.pickOf([]string{"photo:" + who, "photo:" + photograph, "scan:" + scan, "photo:" + photograph + "+scan:" + scan, "nothing"}), true)
	case "FILE":
		for _, f := range w.files {
			add(f.name, !f.undone)
		}
	case "FACES":
		add("faces", len(w.files) > 0 && !w.allowsImportedFaces)
	case "STALE":
		return w.staleList()
	case "BACKUP":
		add("backup", w.backup != nil)
	case "UPGRADE":
		add("upgrade", !w.isFinalised())
	default:
		return a.pick(choices[placeholder])
	}
	return a.pickOf(words)
}

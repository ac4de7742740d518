package histories

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// opening is the first line of a story. A new cluster is at the newest command version, and an upgrading one at the version before,
// until it is finalised. The same invariants hold for both.
const opening = "the cluster is %s and the rules are %s"

var versions = map[string]uint32{"upgrading": command.OldestServed, "new": command.Version}

// endingMark begins the lines that the ending adds to a story. They are not replayed, because every story gets its own ending.
const endingMark = "+ "

// violation ends a history, as a panic.
type violation struct{ rule, detail string }

// errImpossible refuses a step that makes no sense now, as happens while a story is shrunk.
var errImpossible = errors.New("impossible")

// stage plays one history at a time. It rewinds its banks, which costs far less than making new ones.
type stage struct {
	inMemory
	invariant string                // if set, no other is checked
	log       bytes.Buffer          // the errors that the bank has logged in this history
	banks     map[string]*emptyBank // by opening
	counts    map[string]int        // how often each action has succeeded, and each rule has applied
	// skipsEnding saves time while a story is shrunk that has failed before its ending.
	skipsEnding bool
}

type emptyBank struct {
	*banktest.Bank
	empty kyctest.Backup
}

func newStage(t testing.TB) *stage {
	return &stage{inMemory: newInMemory(t), invariant: os.Getenv("INVARIANT"), banks: map[string]*emptyBank{}, counts: map[string]int{}}
}

// Errorf turns a failed assertion into a violation, so that its story is shrunk too.
func (s *stage) Errorf(format string, args ...any) {
	panic(&violation{"no step fails", fmt.Sprintf(format, args...)})
}

func (s *stage) Helper() {}

// inMemory is a test whose temporary directories are in memory, where fsync is free.
type inMemory struct {
	testing.TB
	dir string
}

func newInMemory(t testing.TB) inMemory {
	dir, err := os.MkdirTemp("/dev/shm", "histories")
	if err != nil {
		dir = t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // a leftover folder harms no other test
	return inMemory{t, dir}
}

func (t inMemory) TempDir() string {
	dir, err := os.MkdirTemp(t.dir, "")
	require.NoError(t.TB, err, "creating a directory")
	return dir
}

func (s *stage) newWorld(line string) *world {
	s.log.Reset()
	var age, rules string
	_, err := fmt.Sscanf(line, opening, &age, &rules)
	require.NoError(s.TB, err, "parsing the opening %q", line)
	if b := s.banks[line]; b != nil {
		b.Cluster.Rewind(b.empty)
		b.Restart()
	} else {
		s.banks[line] = s.newBank(versions[age], rules)
	}
	return &world{
		model:   newModel(),
		t:       s,
		ctx:     s.Context(),
		bank:    s.banks[line].Bank,
		story:   []string{line},
		rules:   rules,
		version: versions[age],
		isTold:  versions[age] == command.Version,
	}
}

func (s *stage) newBank(version uint32, rules string) *emptyBank {
	b := banktest.On(s, kyctest.NewAt(s, version))
	b.Cluster.Store.Log = slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelError}))
	b.Restart()
	require.NoError(s, errorOf(b.Connectors.AddSecret(s.Context(), b.Officer, "civil", nil)), "adding the registry's secret")
	b.AgreeSettings(legacySettings + proofSettings)
	if rules != "default" {
		b.SetRules(1, ruleSets[rules])
	}
	periods := &command.Periods{Pictures: 12, Templates: 60, Results: 60}
	require.NoError(s, errorOf(b.Retention.Propose(s.Context(), b.Officer, periods)), "proposing retention periods")
	require.NoError(s, errorOf(b.Retention.Approve(s.Context(), b.SecondOfficer, periods, nil)), "approving them")
	if version == command.Version {
		b.Cluster.Do(command.Type_ADD_WEBHOOK, kyctest.Bank, &command.AddWebhook{Webhook: &command.Webhook{
			Id:      coreSystem,
			Tenant:  kyctest.Bank,
			Url:     "https://core.test/statuses",
			Types:   []string{state.EventStatusChanged},
			Secrets: []*command.Secret{{Sealed: []byte("sealed")}},
		}})
	}
	s.passDays(b.Cluster, 2) // until they take effect
	return &emptyBank{b, b.Cluster.Backup()}
}

// run plays lines until next returns none. It returns them with their results as comments, and the violation, if any.
func (s *stage) run(opening string, next func(*world) string) (story []string, broken *violation) {
	w := s.newWorld(opening)
	defer func() {
		story = w.story
		switch r := recover().(type) {
		case nil:
		case *violation:
			broken = r
		default:
			broken = &violation{"no step panics", fmt.Sprintf("%v\n%s", r, debug.Stack())}
		}
	}()
	for line := next(w); line != ""; line = next(w) {
		w.play(line)
	}
	w.checkRecords(w.visits)
	if !s.skipsEnding {
		w.putRight()
	}
	w.checkEnd()
	return
}

func (s *stage) invent(seed uint64) ([]string, *violation) {
	const steps = 30
	a := newAuthor(seed)
	return s.run(a.opening(), func(w *world) string {
		if len(w.story) > steps {
			return ""
		}
		return a.next(w)
	})
}

func (s *stage) replay(story []string) ([]string, *violation) {
	story = withoutEnding(story)
	return s.run(story[0], func(w *world) string {
		if len(w.story) == len(story) {
			return ""
		}
		line, _, _ := strings.Cut(story[len(w.story)], "#")
		return strings.TrimSpace(line)
	})
}

func withoutEnding(story []string) []string {
	return filter(story, func(line string) bool { return !strings.HasPrefix(line, endingMark) })
}

// shrink removes steps for as long as the story breaks the same rule.
func (s *stage) shrink(story []string, broken *violation) ([]string, *violation) {
	s.skipsEnding = len(withoutEnding(story)) == len(story)
	defer func() { s.skipsEnding = false }()
	for _, size := range []int{6, 3, 1, 2, 1} {
		steps := withoutEnding(story)
		for i := len(steps) - size; i > 0; i = min(i, len(steps)) - size {
			if shorter, b := s.replay(slices.Concat(steps[:i], steps[i+size:])); b != nil && b.rule == broken.rule {
				story, broken = shorter, b
				steps = withoutEnding(story)
			}
		}
	}
	return story, broken
}

// world is one history: the bank, and what the model knows of it.
type world struct {
	model
	t           *stage
	ctx         context.Context
	bank        *banktest.Bank
	story       []string
	rules       string
	version     uint32
	isTold      bool // the core system has a webhook
	isEnding    bool
	backup      *backup
	wasRestored bool
	// These are about the present step.
	isRestoring bool
	decided     []*visit // by the rules or by staff
	displaced   []*visit // two people may have given their reference or document to another face
}

func (w *world) isFinalised() bool { return w.version == command.Version }

func (w *world) play(line string) {
	w.story = append(w.story, line)
	s := parse(line)
	require.NotNil(w.t.TB, s.action, "the action of %q", line)
	w.now++
	w.isRestoring = false
	w.decided, w.displaced = nil, nil
	w.bank.Cluster.Advance(time.Minute)
	for _, v := range w.visits {
		v.before = v.observed
	}
	var err error
	if w.isEnding {
		line = endingMark + line
	}
	defer func() { w.story[w.now] = fmt.Sprintf("%-72s # %s", line, w.describe(err)) }()
	for placeholder, name := range s.words {
		if sessionWords[placeholder] == nil {
			continue
		}
		s.visit = first(w.visits, func(v *visit) bool { return v.name == name && v.state != state.Erased })
		if s.visit == nil {
			err = errImpossible
			return
		}
	}
	if err = s.play(w, s); err == nil {
		w.t.counts["step: "+s.sentence]++
	}
	w.requireNoFault(err)
	w.settle()
	w.checkStep(s.visit)
}

// requireNoFault accepts a refusal, because staff make mistakes, but no other error.
func (w *world) requireNoFault(err error) {
	if p, ok := errors.AsType[*problem.Problem](err); err != errImpossible && (!ok || p.Kind.Status() >= http.StatusInternalServerError) {
		require.NoError(w.t, err)
	}
}

// settle does the leader's background work, and observes the result.
func (w *world) settle() {
	require.NoError(w.t, w.bank.CatchUp(w.ctx), "following up on findings")
	require.NoError(w.t, errorOf(w.bank.Cluster.ProcessDue(w.ctx)), "processing what is due")
	require.Empty(w.t, w.t.log.String(), "the log")
	w.observe()
}

// observe reads the states of all sessions, cases and links. It takes them from the rows, because the use cases would
// decrypt every result after every step.
func (w *world) observe() {
	store := w.bank.Cluster.Store
	known := len(w.visits)
	require.NoError(w.t, store.State.View(func(view *state.View) error {
		w.version = uint32(view.Version())
		rows, err := view.Sessions(kyctest.Bank, "", 1000)
		slices.SortStableFunc(rows, func(a, b *command.Session) int { // one step can bring an application and its impostor's record
			return cmp.Compare(min(1, len(a.AlertsOf)), min(1, len(b.AlertsOf)))
		})
		for _, row := range rows {
			if w.followImpostor(row) {
				continue
			}
			v := w.visit(row.Id)
			if v == nil {
				v = &visit{id: row.Id, kind: imported, isSenders: yes, submitted: w.now, day: w.days}
				if state.IsApplication(row) {
					v.kind = kept
				}
				if state.IsAccountReport(row) {
					v.kind, v.name = reported, fmt.Sprint("account", w.now)
				}
				if from := w.visit(row.AlertsOf); from != nil {
					*v = *from
					v.id, v.name, v.kind, from.successor = row.Id, from.name+"-kept", kept, row.Id
					v.stands, v.before = false, observed{}
					w.inherit(v, from)
				}
				w.visits = append(w.visits, v)
			}
			v.subject = row.Subject
			v.observed = observeSession(view, row)
		}
		return err
	}), "reading the sessions")
	for _, v := range w.visits[known:] {
		v.reference, _ = store.Reference(kyctest.Bank, v.subject) // an erased subject has none
	}
	w.forgetErased()
}

func observeSession(view *state.View, row *command.Session) observed {
	o := observed{state: row.State, reasons: row.Reasons, detached: row.DetachedNs != 0}
	subject, _ := view.Subject(row.Tenant, row.Subject)
	o.person = cmp.Or(subject.GetPerson(), row.Subject)
	person, _ := view.Subject(row.Tenant, o.person)
	o.relationship = person.GetRelationship()
	o.status, _ = view.CustomerStatus(row.Tenant, row.Subject) // an erased subject has none
	if c, err := view.Case(row.Tenant, row.Id); err == nil {
		o.decidedIn = state.DecidingCaseID(c)
		o.inCase = c.State != state.CaseDecided
		o.queued = c.State == state.CaseOpen
		for _, vote := range state.Votes(c) {
			o.voters = append(o.voters, vote.By.GetId())
			o.lastVote = vote.Reason
		}
		o.isReached = o.inCase && (slices.Contains(c.Reasons, "finding.shared") || slices.Contains(c.Reasons, "screening.same_face"))
		o.hasAlertCase = o.inCase && (slices.Contains(c.Reasons, "screening.hit") || slices.Contains(c.Reasons, "screening.pep"))
	}
	return o
}

// describe returns what a step has changed.
func (w *world) describe(refusal error) string {
	var parts []string
	if p, ok := errors.AsType[*problem.Problem](refusal); ok {
		parts = append(parts, fmt.Sprint("refused: ", p.Kind))
	} else if refusal != nil {
		parts = append(parts, refusal.Error())
	}
	for _, v := range w.visits {
		switch {
		case v.state == v.before.state:
		case v.state == state.InReview, v.state == state.Rejected && !v.before.inCase:
			parts = append(parts, fmt.Sprint(v, " ", v.state, " ", v.reasons))
		default:
			parts = append(parts, fmt.Sprint(v, " ", v.state))
		}
		if v.status != v.before.status && v.before.state != "" && v.state != state.Erased && v == w.visitsOf(v)[0] {
			parts = append(parts, fmt.Sprintf("%s is %s", cmp.Or(v.reference, v.name), cmp.Or(v.status, "no customer")))
		}
		if v.person != v.before.person && v.person != v.subject {
			parts = append(parts, v.name+" linked")
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "done")
}

func (w *world) encode(value any) string {
	text, err := json.Marshal(value)
	require.NoError(w.t, err, "encoding")
	return string(text)
}

func errorOf[T any](_ T, err error) error { return err }

func some[T any](all []T, fits func(T) bool) bool { return slices.ContainsFunc(all, fits) }

// only reports whether there are elements, and all of them fit.
func only[T any](all []T, fits func(T) bool) bool {
	return len(all) > 0 && len(filter(all, fits)) == len(all)
}

func filter[T any](all []T, fits func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !fits(one) })
}

func addOnce[T comparable](all []T, one T) []T {
	if slices.Contains(all, one) {
		return all
	}
	return append(slices.Clip(all), one)
}

func first[T any](all []*T, fits func(*T) bool) *T {
	if i := slices.IndexFunc(all, fits); i >= 0 {
		return all[i]
	}
	return nil
}

package state_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

var (
	generatorSteps = flag.Int("steps", 20_000, "commands that the generator applies, over all its runs")
	generatorSeed  = flag.Uint64("seed", 0, "of the generator's first run")
)

// movesPerRun is short, since Check reads the whole state after every step.
const movesPerRun = 150

// stepsPerRun is a little less than the average. The number of runs is derived from it in advance,
// so that the same seeds run on every machine.
const stepsPerRun = 270

// generator produces a random history of a bank, with every command type and the features mixed. A seed
// determines the whole run.
type generator struct {
	*world
	r          *rand.Rand
	kind       string // of ten_a: "", state.SpecimenTenant or state.LoadTestTenant
	budget     int    // rows that an entry may delete; 0: as in production
	lenient    bool   // the defects of version 4 are expected: no Check, and its faults are accepted
	accepted   map[command.Type]int
	steps      int
	ids        int             // counter for new names
	sessions   []string        // of ten_a, the newest last
	faces      map[string]bool // sessions that had a template after the last step
	members    cast
	unrepaired bool   // that copy is from before the upgrade
	transfers  bool   // ten_a moves to other clusters on the way
	noRestore  bool   // replaying the log alone must give the state
	deletes    bool   // the run ends with the deletion of ten_a
	backup     string // a copy of the state's file that a restore can go back to
}

// violation ends a run: the state machine had a fault, or an invariant does not hold.
type violation struct{ error }

func (g *generator) violated(format string, args ...any) {
	panic(violation{fmt.Errorf("entry %d: %w", len(g.log), fmt.Errorf(format, args...))})
}

// play runs do and returns the violation that ended it, if any.
func play(do func()) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case violation:
			err = p.error
		default:
			panic(p)
		}
	}()
	do()
	return nil
}

func newGenerator(t testing.TB, seed uint64) *generator {
	g := &generator{world: empty(t), r: rand.New(rand.NewPCG(seed, 31)), accepted: map[command.Type]int{}}
	g.kind = oneOf(g, "", "", "", state.SpecimenTenant, state.LoadTestTenant, state.LoadTestTenant)
	g.budget = oneOf(g, 0, 16, 32, 48)
	g.adopt(g.s)
	return g
}

// adopt makes s the state that the run goes on with.
func (g *generator) adopt(s *state.State) {
	g.s = s
	s.DisableSync()
	s.CacheLeaves()
	if g.budget != 0 {
		s.SetBudget(g.budget)
	}
}

func oneOf[T any](g *generator, of ...T) T { return of[g.r.IntN(len(of))] }

func (g *generator) oneIn(n int) bool { return g.r.IntN(n) == 0 }

// name returns a new id. Ids sort by their creation, as real ones do.
func (g *generator) name(kind string) string {
	g.ids++
	return fmt.Sprintf("%s_%04d", kind, g.ids)
}

// step proposes a command as a node would, applies it and checks the state.
func (g *generator) step(c *command.Command) *command.Answer {
	c, err := command.Downgrade(c, uint32(max(1, g.version())))
	if errors.Is(err, command.ErrNewer) {
		return &command.Answer{Refusal: string(state.VersionUnsupported)}
	}
	must(g.t, err)
	if c.Tenant != "" && g.oneIn(10) {
		key := fmt.Sprint(g.r.IntN(200))
		keyed(c, key, key)
	}
	entry := []state.Entry{g.entry(c)}
	answers, err := g.s.Apply(entry)
	if fault := new(state.Fault); errors.As(err, &fault) && g.version() < command.Version && g.lenient {
		g.s.AcceptFault(fault)
		answers, err = g.s.Apply(entry)
	}
	if err != nil {
		panic(violation{err})
	}
	g.steps++
	a := answers[0]
	if a.Refusal == "" && a.Replay == nil {
		g.accepted[c.Type]++
	} else if c.Type == command.Type_TICK {
		g.violated("a TICK was refused: %s", a.Refusal)
	}
	if !g.lenient {
		g.verify(c.Type.String())
	}
	return a
}

// done is step for a move that needs to know whether the command took effect.
func (g *generator) done(c *command.Command) bool {
	a := g.step(c)
	return a.Refusal == "" && a.Replay == nil
}

func (g *generator) verify(after string) {
	findings, err := g.s.Check(context.Background(), nil, nil)
	if err != nil || len(findings) > 0 {
		g.violated("after %s: %v, %v", after, findings, err)
	}
	if g.version() >= 5 {
		g.verifyFaces(after)
	}
	if g.version() >= 9 {
		g.view(func(v *state.View) {
			if stray, err := v.ProposalsOutsideTheTable(); err != nil || len(stray) > 0 {
				g.violated("after %s, proposals are outside their table: %v, %v", after, stray, err)
			}
		})
	}
}

// verifyFaces checks what Check cannot see in one state: that nobody who is or may become a
// customer has lost their face, unless retention periods say so.
func (g *generator) verifyFaces(after string) {
	had, lost := g.faces, ""
	g.faces = map[string]bool{}
	g.view(func(v *state.View) {
		r, _ := v.Retention("ten_a")
		m, _ := v.Migration()
		if m.Retired != "" && m.Id == v.Index() { // it was confirmed that faces without a picture are lost
			had = nil
		}
		for _, id := range g.sessions {
			if _, err := v.Template("ten_a", id); err == nil {
				s, _ := v.Session("ten_a", id)
				g.faces[id] = s.GetOutcome() != "" || state.IsMonitoring(s) // an attempt's goes with its pictures
			} else if s, err := v.Session("ten_a", id); err == nil && had[id] && r.Periods == nil &&
				state.VerifiesPerson(s) && s.State != state.Rejected && s.State != state.Erased {
				lost = id
			}
		}
	})
	if lost != "" {
		g.violated("after %s: %s has lost its face", after, lost)
	}
}

// advance lets time pass, and ticks until nothing is due, as the leader does.
func (g *generator) advance(ns int64) {
	g.now += ns
	for n, due := 0, true; due; n++ {
		if n == 1000 {
			g.violated("TICKs without end")
		}
		g.step(g.tick(g.now + 1))
		g.view(func(v *state.View) { due = v.HasDueWork(min(g.now, v.Time())) }) // just after a reset, a TICK may be taken for a straggler
	}
}

// upgrade activates the newest version, which must repair whatever version 4 has done.
func (g *generator) upgrade() {
	for _, m := range g.present() {
		g.step(g.change(&command.ChangeMember{Node: m, Commands: new(uint32(command.Version))}))
	}
	if !g.done(g.finalise(command.Version)) {
		g.violated("the newest version cannot be activated")
	}
	g.awaitRepair()
}

func (g *generator) awaitRepair() {
	g.lenient = true
	g.advance(0)
	g.lenient = false
	g.verify("the repair")
}

func (g *generator) present() (ids []string) {
	g.view(func(v *state.View) {
		all, err := v.Members()
		must(g.t, err)
		for _, m := range all {
			if m.RemovedNs == 0 {
				ids = append(ids, m.Id)
			}
		}
	})
	return ids
}

// restore copies the state the first time, and goes back to that copy the second time.
func (g *generator) restore() {
	if g.backup == "" {
		must(g.t, g.s.Commit())
		b, err := os.ReadFile(g.s.Path())
		must(g.t, err)
		g.backup, g.unrepaired = filepath.Join(g.t.TempDir(), "state.db"), g.lenient
		must(g.t, os.WriteFile(g.backup, b, 0o600))
		return
	}
	then, err := state.Open(g.backup, false)
	must(g.t, err)
	g.t.Cleanup(func() { then.Close() })
	heldNow, erasedNow, livingNow := g.protected()
	now := g.s
	g.adopt(then)
	inherit(g.t, then, now)
	must(g.t, now.Close())
	g.backup, g.faces = "", nil
	held, erased, _ := g.protected()
	for id := range held { // all sessions that the restored state has
		if heldNow[id] && !held[id] || erasedNow[id] && !erased[id] {
			g.violated("restore: %s was on hold or erased, and is no longer", id)
		}
		if livingNow[id] && erased[id] {
			g.violated("restore: %s was erased, which nobody had asked for", id)
		}
	}
	if g.unrepaired && !g.lenient {
		g.awaitRepair()
	}
	g.newEpoch()
}

// protected reports, for each session, whether it is on hold, whether it is erased, and whether its person is not even being erased.
func (g *generator) protected() (held, erased, living map[string]bool) {
	held, erased, living = map[string]bool{}, map[string]bool{}, map[string]bool{}
	g.view(func(v *state.View) {
		for _, id := range g.sessions {
			if s, err := v.Session("ten_a", id); err == nil {
				u, err := v.Subject("ten_a", s.Subject)
				must(g.t, err)
				_, err = v.Hold("ten_a", id)
				held[id], erased[id] = err == nil, u.ErasedNs != 0
				first, _ := v.Subject("ten_a", u.Person)
				living[id] = !erased[id] && first.GetErasedNs() == 0
			}
		}
	})
	return held, erased, living
}

// windDown lifts all holds, erases everyone and lets ten years pass. Every state must allow
// that, and nothing of any person may be left afterwards.
func (g *generator) windDown() {
	var holds []*command.Hold
	var blocked []*command.Blocked
	g.view(func(v *state.View) {
		holds, _ = v.Holds("ten_a", "", 1000)
		blocked, _ = v.Blocklist("ten_a", "", 1000)
	})
	for _, h := range holds {
		g.pushThrough(func() *command.Command { return g.lift(h.Object) })
	}
	for _, b := range blocked {
		g.pushThrough(func() *command.Command { return g.unblock(b.Id) })
	}
	for _, id := range g.sessions {
		if s := g.find(id); s != nil && (s.State != state.Erased || s.DetachedNs != 0) {
			g.pushThrough(func() *command.Command { return g.erase(s.Subject) })
		}
	}
	g.advance(0)
	for range 4 { // finish the running key rotation, and begin one for the subjects just erased
		g.renewKeys()
	}
	g.advance(10 * 366 * day)
	g.advance(day - 1000*1000*1000)
	g.advance(day - 1000*1000*1000)
	var left []string
	g.view(func(v *state.View) {
		for _, table := range []string{"references", "results", "templates", "enrolments", "applicants", "blocked", "openings", "jobs", "deadlines", "replays",
			"metadata", "cases", "case_queue", "case_claims", "desks", "logins", "awaited", "holds", "judgements", "identities", "raised", "erasures",
			"screening_history"} {
			if keys := v.Keys(table); len(keys) > 0 {
				left = append(left, fmt.Sprintf("%s %q", table, keys))
			}
		}
		if parked := v.ParkedTasks(1); len(parked) > 0 {
			left = append(left, fmt.Sprint("parked: ", parked))
		}
	})
	if len(left) > 0 {
		g.violated("left after ten years: %v", left)
	}
}

// verifyEventIDs checks that no two events of a log have the same id.
func (g *generator) verifyEventIDs() {
	for _, log := range []string{"system", "ten_a"} {
		seen := map[string]bool{}
		for seq := range g.size(log) {
			id := g.decoded(log, seq).ID
			if seen[id] {
				g.violated("two events of the log %s have the id %s", log, id)
			}
			seen[id] = true
		}
	}
}

// run plays one whole history. A third of the runs begin under version 4 and upgrade on the way.
func (g *generator) run() {
	upgrades := g.oneIn(3)
	if g.lenient = upgrades; upgrades {
		g.found(4)
		g.moves(movesPerRun / 2)
		g.upgrade()
		g.moves(movesPerRun / 2)
	} else {
		g.found(command.Version)
		g.moves(movesPerRun)
		g.verifyEventIDs()
	}
	for n := 0; g.transfers && n < 2 && g.canTransfer(); n++ {
		g.transfer()
		g.moves(movesPerRun / 4)
	}
	if g.deletes {
		g.deleteTenant()
		return
	}
	g.windDown()
}

// A failure names its seed: go test -run TestGenerator$ -seed N -steps 1 repeats it.
func TestGenerator(t *testing.T) {
	testtier.Sequential(t)
	var mu sync.Mutex
	var seeds, steps, failures atomic.Uint64
	accepted := map[command.Type]int{}
	runs := uint64(*generatorSteps+stepsPerRun-1) / stepsPerRun
	if testing.Short() {
		runs = 1
	}
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for n := seeds.Add(1) - 1; n < runs && failures.Load() < 10; n = seeds.Add(1) - 1 {
				t.Run(fmt.Sprint("seed ", *generatorSeed+n), func(t *testing.T) {
					g := newGenerator(t, *generatorSeed+n)
					g.transfers = (*generatorSeed+n)%5 == 2
					g.deletes = (*generatorSeed+n)%4 == 3 && (n > 0 || runs == 1)
					if err := play(g.run); err != nil {
						failures.Add(1)
						t.Errorf("tenant %q, budget %d: %v", g.kind, g.budget, err)
					} else if n == 0 && runs > 1 {
						must(t, play(g.sealSegment))
					} else if n == 1 {
						fresh := newGenerator(t, 0)
						fresh.kind, fresh.accepted = "", g.accepted
						must(t, play(func() { fresh.found(command.Version); fresh.rareMoves() }))
					}
					steps.Add(uint64(g.steps))
					mu.Lock()
					defer mu.Unlock()
					for typ, n := range g.accepted {
						accepted[typ] += n
					}
				})
			}
		})
	}
	workers.Wait()
	t.Logf("%d runs, %d steps; accepted: %v", runs, steps.Load(), accepted)
	if runs < 20 || t.Failed() {
		return
	}
	if steps.Load() < uint64(*generatorSteps) {
		t.Errorf("only %d steps of %d", steps.Load(), *generatorSteps)
	}
	for n := range command.Type_name {
		if typ := command.Type(n); typ != command.Type_NONE && accepted[typ] == 0 {
			t.Errorf("%v was never accepted: add a move for it", typ)
		}
	}
}

// Version 4 is the state machine without its fixes. The generator must find each defect that stopped 0.3.0
// there, or a pass under the newest version would mean little.
func TestGeneratorFindsTheDefectsOfVersion4(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	missing := map[string]*regexp.Regexp{
		"A, two applicants get one number":           regexp.MustCompile(`the template's enrolment \d{19} is missing or belongs to another template`),
		"B, two customers get one number":            regexp.MustCompile(`the template's enrolment \d{1,4} is missing or belongs to another template`),
		"C, retention meets the end of a load test":  regexp.MustCompile(`rules of TICK failed: retention in ten_a: not found`),
		"D, an erasure meets the end of a load test": regexp.MustCompile(`rules of TICK failed: erase of |erase\\x00ten_a.*the deadline matches no row`),
	}
	for seed := uint64(0); seed < 300 && len(missing) > 0; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			g := newGenerator(t, seed)
			err := play(func() { g.found(4); g.moves(movesPerRun) })
			for defect, symptom := range missing {
				if err != nil && symptom.MatchString(err.Error()) {
					t.Logf("%s: %v", defect, err)
					delete(missing, defect)
				}
			}
		})
	}
	if len(missing) > 0 {
		t.Errorf("not found: %q", slices.Sorted(maps.Keys(missing)))
	}
}

// pushThrough repeats a command while a reused idempotency key gets in its way, or it takes a second person.
func (g *generator) pushThrough(next func() *command.Command) {
	for try, a := 0, g.step(next()); a.Replay != nil || a.Proposal != ""; try++ {
		a = g.step(by(fmt.Sprint("cli_colleague_", try), next()))
	}
}

package state_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// hits raises or withdraws an entry's hit for several sessions in one command.
func (w *world) hits(raise, withdraw string) *command.Command {
	p := &command.RepeatScreening{Version: "lst_1"}
	hit := func(of string) *command.Raised {
		session, entry, _ := strings.Cut(of, "/")
		return &command.Raised{Session: session, Entry: "entry " + entry, Sum: hash("a"), Sealed: []byte("hit")}
	}
	for _, of := range strings.Fields(raise) {
		p.Raised = append(p.Raised, hit(of))
	}
	for _, of := range strings.Fields(withdraw) {
		p.Withdrawn = append(p.Withdrawn, hit(of))
	}
	c := w.repeated(p)
	for i := range len(p.Raised) + len(p.Withdrawn) {
		c.Events = append(c.Events, &command.Event{Id: fmt.Sprint(c.Events[0].Id, "_", i), Action: "screening.repeat", Result: "ok"})
	}
	return c
}

// approval claims a case, clears the hits that rescreening has raised, and returns the vote that approves it.
func (w *world) approval(session, who string) *command.Command {
	w.ok(w.claim(session, who))
	var raised []*command.Raised
	w.view(func(v *state.View) {
		if v.Version() >= 5 { // before, only the service required the judgements
			var err error
			raised, err = v.RaisedHits("ten_a", session)
			must(w.t, err)
		}
	})
	for _, h := range raised {
		w.ok(w.judgement(session, who, false, "sanctions", h.Entry))
	}
	c := w.vote(session, who, state.Approved)
	p := decoded[command.DecideCase](w.t, c)
	w.view(func(v *state.View) {
		if v.Version() >= 5 {
			p.Screened = &command.Screened{Versions: []string{"lst_1"}}
		}
	})
	return w.with(c, p, session, "sub_"+session)
}

func twoCustomers(t *testing.T, version uint32) *world {
	w := foundedAt(t, version)
	w.decidedAs("ses_1", state.Approved)
	w.decidedAs("ses_2", state.Approved)
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	return w
}

// tenantAt founds a cluster whose ten_a is a test tenant.
func tenantAt(t *testing.T, version uint32, kind string) *world {
	w := tested(t, kind)
	w.ok(w.finalise(version))
	w.days(1)
	return w
}

// repaired activates version 5 and lets the repair run.
func (w *world) repaired() {
	w.t.Helper()
	w.ok(w.finalise(5))
	for w.isDue() {
		w.ok(w.tick(w.now + 1))
	}
	w.clean()
	if got := w.parked(); got != "[]" {
		w.t.Errorf("still parked: %s", got)
	}
}

// defect is a bug that made 0.3.0 stop or misbehave.
type defect struct {
	name string
	// provoke sets it up under a version. It returns the command at which 0.3.0 stopped, if any.
	provoke func(t *testing.T, version uint32) (*world, *command.Command)
	// right checks the outcome under version 5, also if the repair has brought it about.
	right func(w *world)
}

func defects() []defect {
	bothCustomers := func(w *world) {
		for _, id := range []string{"ses_1", "ses_2"} {
			if w.session(id).State == state.InReview {
				w.ok(w.approval(id, "cli_admin"))
			}
		}
		if got := strings.Fields(w.lists()["subjects"]); len(got) != 2 || w.lists()["applicants"] != "" {
			w.t.Errorf("enrolled: %v", w.lists())
		}
		w.ok(w.erase("sub_ses_1"))
		w.expect("after an erasure", "ses_2", "")
		w.ok(w.erase("sub_ses_2"))
	}
	nothingLeft := func(w *world) {
		w.days(2)
		w.view(func(v *state.View) {
			if left := append(v.Keys("sessions"), v.Keys("subjects")...); len(left) > 0 {
				w.t.Errorf("left of the load test: %q", left)
			}
		})
	}
	return []defect{
		{"A: two hits in one entry, both approved", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := twoCustomers(t, version)
			w.ok(w.hits("ses_1 ses_2", ""))
			w.ok(w.approval("ses_1", "cli_admin"))
			return w, w.approval("ses_2", "cli_admin")
		}, bothCustomers},
		{"A: two hits in one entry, one erased", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := twoCustomers(t, version)
			w.ok(w.hits("ses_1 ses_2", ""))
			w.ok(w.erase("sub_ses_1"))
			return w, w.tick(w.now + 31*day)
		}, func(w *world) {
			w.expect("in review", "", "ses_2")
			w.ok(w.approval("ses_2", "cli_admin"))
			w.expect("approved", "ses_2", "")
		}},
		{"B: two withdrawals in one entry", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := twoCustomers(t, version)
			w.ok(w.hits("ses_1", ""))
			w.ok(w.hits("ses_2", ""))
			a := w.do(w.hits("", "ses_1 ses_2"))
			assert.Equal(t, version >= 5, a.Refusal != "", "Refusal != : %v", a)
			return w, nil
		}, bothCustomers},
		{"C: retention in a load tenant", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := tested(t, state.LoadTestTenant)
			w.kept(periods(60, 60, 60))
			w.ok(w.finalise(version))
			w.ok(w.create("ses_1", "sub_ses_1", ""))
			w.ok(w.tick(w.now + int64(23*time.Hour)))
			return w, w.tick(w.now + int64(61*time.Minute))
		}, nothingLeft},
		{"D: an erasure in parts in a load tenant", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := tenantAt(t, version, state.LoadTestTenant)
			for i := range 300 {
				w.ok(w.create(fmt.Sprintf("ses_%04d", i), "sub_1", "probe"))
			}
			w.ok(w.tick(w.now + int64(23*time.Hour)))
			w.ok(w.tick(w.now + 1))
			w.now += int64(time.Hour)
			w.ok(w.erase("sub_1"))
			w.ok(w.tick(w.now + int64(time.Second)))
			return w, w.tick(w.now + int64(time.Second))
		}, nothingLeft},
		{"F: many holds end together", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := foundedAt(t, version)
			until := w.now + 40*day
			for i := range 150 {
				subject := fmt.Sprint("sub_", i)
				for j := range 2 {
					id := fmt.Sprintf("ses_%03d_%d", i, j)
					w.ok(w.create(id, subject, subject))
					w.ok(w.evidence(id, "selfie", 1))
				}
				w.ok(w.hold(subject, until))
			}
			w.days(45)
			return w, nil
		}, func(w *world) {
			w.view(func(v *state.View) {
				if left := v.Keys("blobs"); len(left) > 0 {
					w.t.Errorf("%d pictures are left", len(left))
				}
			})
		}},
		{"H: a specimen's case is reopened", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := tenantAt(t, version, state.SpecimenTenant)
			w.simulated("ses_1", state.ReviewApproved)
			w.ok(w.settle("ses_1", state.Approved))
			w.ok(w.reopenCase("ses_1", "cli_admin"))
			return w, nil
		}, func(w *world) {
			if got := w.awaited(); got != "1" {
				w.t.Errorf("awaited: %q", got)
			}
		}},
		{"one entry replaces a customer's hit by another", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := twoCustomers(t, version)
			w.ok(w.hits("ses_1/old", ""))
			w.ok(w.hits("ses_1/new", "ses_1/old"))
			return w, nil
		}, func(w *world) {
			w.expect("with the new hit", "ses_2", "ses_1")
			w.ok(w.hits("", "ses_1/new"))
			w.expect("without it", "ses_2 ses_1", "")
		}},
		{"a blocked face that 0.2.0 left in review", func(t *testing.T, version uint32) (*world, *command.Command) {
			w := foundedAt(t, 3)
			for id, reason := range []string{"blocklist.face", "duplicate.face", "liveness.doubtful", "score.doubtful"} {
				id := fmt.Sprint("ses_", id)
				w.collected(id)
				w.ok(w.submit(id))
				w.ok(w.with(w.complete(id, 1, state.InReview), &command.Complete{Session: id, Attempt: 1, Outcome: state.InReview, Reasons: []string{reason},
					Result: &command.Result{Session: id}}, id, "sub_"+id))
			}
			w.ok(w.finalise(version))
			w.ok(w.tick(w.now + 1))
			return w, nil
		}, func(w *world) {
			for i, want := range []string{"1 5m0s compliance true", "2 30m0s review false", "3 4h0m0s review false", "4 24h0m0s review false"} {
				c := w.caseOf(fmt.Sprint("ses_", i))
				if got := fmt.Sprint(c.Triage.Priority, " ", time.Duration(c.Triage.WithinNs), " ", c.Desk, " ", c.Triage.Second); got != want {
					w.t.Errorf("%v: %s, want %s", c.Reasons, got, want)
				}
			}
		}},
	}
}

func TestDefectsAreCorrected(t *testing.T) {
	for _, d := range defects() {
		t.Run(d.name, func(t *testing.T) {
			w, fatal := d.provoke(t, 5)
			if fatal != nil {
				w.ok(fatal)
			}
			w.clean()
			d.right(w)
			w.clean()
		})
	}
}

// Under version 4 the defects stay, but no longer stop anything. The golden hashes pin how: a
// fault that a cluster has accepted is history, which every later release must repeat.
func TestDefectsAreContainedAndRepaired(t *testing.T) {
	for i, d := range defects() {
		t.Run(d.name, func(t *testing.T) {
			w, fatal := d.provoke(t, 4)
			if fatal != nil {
				w.faulty(fatal)
				golden(t, w, fmt.Sprintf("fault%d.hash", i))
			}
			w.repaired()
			d.right(w)
			w.clean()
			again := empty(t)
			must(t, again.s.Replay(w.log))
			if got, want := markOf(t, again.s), markOf(t, w.s); got != want {
				t.Errorf("a replay of the log leads to %x, want %x", got.hash, want.hash)
			}
		})
	}
}

func TestFaceIsKeptUntilTheCaseIsDecided(t *testing.T) {
	w := twoCustomers(t, 5)
	w.ok(w.hits("ses_1 ses_2", ""))
	w.days(40)
	w.expect("after 40 days in review", "", "ses_1 ses_2")
	w.ok(w.approval("ses_1", "cli_admin"))
	w.ok(w.settle("ses_2", state.Rejected))
	w.days(1)
	w.expect("decided", "ses_1", "")
	w.ok(w.reopenCase("ses_1", "cli_admin"))
	w.days(40)
	w.ok(w.approval("ses_1", "cli_admin"))
	w.expect("reopened, and approved 40 days later", "ses_1", "")
}

func TestRestoreKeepsTheHoldOfSomebodyLinkedSince(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.Approved)
	w.collected("ses_2")
	w.ok(w.hold("sub_ses_2", 0))
	w.ok(w.submit("ses_2"))
	then := len(w.log)
	c := w.complete("ses_2", 1, state.Approved)
	p := decoded[command.Complete](t, c)
	p.SameAs = "sub_ses_1"
	w.ok(w.with(c, p, "ses_2", "sub_ses_2"))
	s := replayed(t, w.log[:then])
	inherit(t, s, w.s)
	w.s = s
	w.clean()
	for _, id := range []string{"sub_ses_1", "sub_ses_2"} {
		if a := w.do(w.erase(id)); a.Refusal != string(state.OnHold) {
			t.Errorf("erasure of %s: %v", id, a)
		}
	}
}

// Version 4 links a subject whose erasure has not reached all its sessions. A restore to before the link must not
// give that subject the hold of the other person.
func TestRestorePutsNoHoldOnAnErasedSubject(t *testing.T) {
	w := foundedAt(t, 4)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.hold("sub_ses_1", 0))
	w.ok(w.create("ses_0", "sub_ses_2", ""))
	w.collected("ses_2")
	w.ok(w.submit("ses_2"))
	then := len(w.log)
	w.s.SetBudget(16)
	w.ok(w.erase("sub_ses_2")) // the entry's budget covers only ses_0
	c := w.complete("ses_2", 1, state.Approved)
	p := decoded[command.Complete](t, c)
	p.SameAs = "sub_ses_1"
	w.ok(w.with(c, p, "ses_2", "sub_ses_2"))
	s := replayed(t, w.log[:then])
	inherit(t, s, w.s)
	w.s = s
	w.view(func(v *state.View) {
		if left, err := v.Holds("ten_a", "", 10); err != nil || len(left) != 1 || left[0].Object != "sub_ses_1" {
			t.Errorf("holds %v, %v", left, err)
		}
	})
}

// A name that a reviewer has typed may hit another list, of which the state knows nothing.
func TestWithdrawalApprovesNobodyWhoseIdentityWasTyped(t *testing.T) {
	w := twoCustomers(t, 5)
	w.ok(w.hits("ses_1", ""))
	w.ok(w.claim("ses_1", "cli_admin"))
	w.ok(w.command(command.Type_ENTER_IDENTITY, "ten_a", &command.EnterIdentity{Session: "ses_1", Identity: []byte("sealed"), Typed: []byte("sealed"),
		Screened: &command.Screened{Versions: []string{"lst_1"}}}))
	w.ok(w.hits("", "ses_1"))
	w.expect("after the withdrawal", "ses_2", "ses_1")
}

// erasingInParts returns a world in which a person's erasure has not reached sub_ses_3 yet. The erasure of a
// linked subject cannot be stopped, so a hold on it could not be honoured.
func erasingInParts(t *testing.T, version uint32) *world {
	w := foundedAt(t, version)
	w.decidedAs("ses_1", state.Approved)
	for _, id := range []string{"ses_2", "ses_3"} {
		w.collected(id)
		w.ok(w.submit(id))
		c := w.complete(id, 1, state.Approved)
		p := decoded[command.Complete](t, c)
		p.SameAs = "sub_ses_1"
		w.ok(w.with(c, p, id, "sub_"+id))
	}
	w.s.SetBudget(16)
	w.ok(w.erase("sub_ses_1"))
	if w.subject("sub_ses_3").ErasedNs != 0 {
		t.Fatal("one entry has erased all")
	}
	return w
}

func TestHoldOnAnErasedPersonIsRepaired(t *testing.T) {
	w := erasingInParts(t, 4)
	w.ok(w.hold("sub_ses_3", 0))
	w.ok(w.hold("ses_3", w.now+100*day))
	w.repaired()
	w.view(func(v *state.View) {
		if left, err := v.Holds("ten_a", "", 10); err != nil || len(left) > 0 {
			t.Errorf("holds %v, %v", left, err)
		}
	})
	w.clean()
}

func TestNoHoldDuringAnErasureInParts(t *testing.T) {
	w := erasingInParts(t, 5)
	a := w.do(w.hold("sub_ses_3", 0))
	assert.Equal(t, string(state.SubjectErased), a.Refusal, "Refusal")
}

func TestNoLinkDuringAnErasureInParts(t *testing.T) {
	w := foundedAt(t, 5)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.create("ses_0", "sub_ses_2", ""))
	w.collected("ses_2")
	w.ok(w.submit("ses_2"))
	w.s.SetBudget(16)
	w.ok(w.erase("sub_ses_2")) // the entry's budget covers only ses_0
	c := w.complete("ses_2", 1, state.Approved)
	p := decoded[command.Complete](t, c)
	p.SameAs = "sub_ses_1"
	a := w.do(w.with(c, p, "ses_2", "sub_ses_2"))
	assert.Equal(t, string(state.SubjectErased), a.Refusal, "Refusal")
}

package state_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// tested is a world whose ten_a is a test tenant.
func tested(t testing.TB, test string) *world {
	w := empty(t)
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: 4}))
	w.ok(w.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_admin")}))
	a := tenant("ten_a")
	a.Test = test
	w.ok(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: a, Admin: client("ten_a", "cli_a")}))
	return w
}

// specimen is evidence that names an outcome.
func (w *world) specimen(session, slot, name string) *command.Command {
	c := w.evidence(session, slot, 1)
	p := decoded[command.AddEvidence](w.t, c)
	p.Evidence.Specimen = name
	return w.with(c, p, session, "sub_"+session)
}

// simulated adds a specimen session that the rules send to review.
func (w *world) simulated(session, selfie string) {
	w.t.Helper()
	w.ok(w.create(session, "sub_"+session, ""))
	w.ok(w.specimen(session, "document_front", "approved"))
	w.ok(w.specimen(session, "selfie", selfie))
	w.ok(w.submit(session))
	w.ok(w.complete(session, 1, state.InReview))
}

func (w *world) awaited() (ids string) {
	w.t.Helper()
	w.view(func(v *state.View) {
		rows, err := v.SimulatedReviews()
		must(w.t, err)
		ids = idsOf(rows)
	})
	return ids
}

// A specimen names a reviewer's decision, which stays pending until the case is decided.
func TestTestsAwaitAPerson(t *testing.T) {
	w := tested(t, state.SpecimenTenant)
	for session, selfie := range map[string]string{"ses_1": state.ReviewApproved, "ses_2": "review", "ses_3": state.ReviewRejected,
		"ses_4": state.ReviewRejected} {
		w.simulated(session, selfie)
	}
	w.clean()
	got := w.awaited()
	assert.Equal(t, idsOf([]*command.Session{{Id: "ses_1"}, {Id: "ses_3"}, {Id: "ses_4"}}), got, "awaited")
	one, three := state.SimulatedOutcome(w.session("ses_1")), state.SimulatedOutcome(w.session("ses_3"))
	assert.Equal(t, state.Approved, one, "one")
	assert.Equal(t, state.Rejected, three, "three")
	w.ok(w.settle("ses_1", state.Approved))
	w.ok(w.settle("ses_3", state.Approved)) // a different decision by somebody else
	w.ok(w.erase("sub_ses_4"))
	assert.Empty(t, w.awaited(), "awaited")
	w.clean()
}

func TestEventsSayThatTheyAreOfATest(t *testing.T) {
	w := tested(t, state.SpecimenTenant)
	w.simulated("ses_1", "review")
	w.do(w.settle("ses_9", state.Approved)) // refused
	w.ok(w.tick(w.now + int64(time.Hour)))
	for seq := range w.size("ten_a") {
		assert.Contains(t, string(w.leaf("ten_a", seq)), `"test":true`)
	}
	for _, log := range []string{"system", "ten_b"} {
		for seq := range w.size(log) {
			assert.NotContains(t, string(w.leaf(log, seq)), `"test"`)
		}
	}
}

func TestRefusedTests(t *testing.T) {
	w := tested(t, state.SpecimenTenant)
	w.ok(w.create("ses_1", "sub_ses_1", ""))
	refusedWith(t, w, w.evidence("ses_1", "selfie", 1), state.Malformed, "ten_a") // a real picture
	other := tenant("ten_c")
	other.Test = "maybe"
	refusedWith(t, w, w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: other, Admin: client("ten_c", "cli_c")}),
		state.Malformed, "system")
	w = foundedAt(t, 4)
	w.ok(w.create("ses_1", "sub_ses_1", ""))
	refusedWith(t, w, w.specimen("ses_1", "selfie", "approved"), state.Malformed, "ten_a") // in a real tenant
	w = empty(t)
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: 4}))
	other.Test = state.SpecimenTenant
	if a := w.do(w.command(command.Type_SETUP,
		"", &command.Setup{SetupCode: hash("code"), Tenant: other, Admin: admin("ten_c", "x")})); a.Refusal != string(state.Malformed) {
		t.Errorf("the tenant that runs the cluster is a test: %v", a)
	}
}

// left returns the tables that still refer to ten_a, apart from its own log.
func (w *world) left(t testing.TB) (all []string) {
	t.Helper()
	for table, text := range rows(t, w) {
		if !slices.Contains([]string{"tenants", "clients", "credentials", "heads", "leaves", "hashes", "removals", "usages"}, table) &&
			strings.Contains(text, "ten_a") {
			all = append(all, table+": "+text)
		}
	}
	return all
}

// A load test's data is deleted in steps after a day, whatever state it is in.
func TestNothingIsLeftOfALoadTest(t *testing.T) {
	w := tested(t, state.LoadTestTenant)
	w.decidedAs("ses_1", state.Approved)
	w.decidedAs("ses_2", state.Rejected)
	w.decidedAs("ses_3", state.InReview)
	w.collected("ses_4") // expires
	w.ok(w.create("ses_5", "sub_ses_5", "customer 7"))
	w.ok(w.create("ses_6", "sub_ses_5", "customer 7"))
	w.collected("ses_7")
	w.ok(w.submit("ses_7")) // for ever
	w.decidedAs("ses_8", state.Approved)
	w.ok(w.erase("sub_ses_8"))
	w.ok(w.block("blk_1", "ses_1"))
	w.ok(w.block("blk_2", ""))
	w.ok(w.unblock("blk_2"))
	w.clean()
	w.ok(w.tick(w.now + int64(23*time.Hour)))
	w.ok(w.create("ses_9", "sub_ses_5", "customer 7")) // a returning subject
	w.clean()
	before := w.size("ten_a")
	a := w.ok(w.tick(w.now + int64(time.Hour)))
	if len(a.Blobs) != 10 { // of sessions 1, 2, 3, 4 and 7; session 8's were erased with its subject
		t.Errorf("%d pictures are to be removed", len(a.Blobs))
	}
	w.clean()
	deleted := 0
	for seq := before; seq < w.size("ten_a"); seq++ {
		if leaf := string(w.leaf("ten_a", seq)); strings.Contains(leaf, `"retention.delete"`) && strings.Contains(leaf, `"load_test"`) {
			deleted++
		}
	}
	if deleted != 9 {
		t.Errorf("%d events tell of it", deleted)
	}
	assert.Equal(t, "sub_ses_5", w.session("ses_9").Subject, "Subject")
	w.pass()
	w.ok(w.tick(w.now + int64(24*time.Hour)))
	w.pass()
	// Only the fact that a blocklist entry was removed remains, not whose it was.
	left := w.left(t)
	require.Len(t, left, 1, "left")
	assert.Regexp(t, `^subjects: `, left[0])
	assert.Equal(t, 1, strings.Count(left[0], "\n"), "count of \\n")
	assert.Contains(t, left[0], "sub_blk_2")
	w.ok(w.tick(w.now + int64(8*24*time.Hour))) // by now every gallery has seen the removals
	assert.Empty(t, rows(t, w)["removals"], "rows[removals]")
	w.clean()
}

// A load test gives no subject a long history of like sessions. Other tenants and earlier versions keep all.
func TestALoadTestKeepsAShortHistory(t *testing.T) {
	const extra = 30
	for _, c := range []struct {
		kind    string
		version uint32
		deleted int
	}{{state.LoadTestTenant, 8, extra + 1}, {state.LoadTestTenant, 7, 0}, {"", 8, 0}} {
		w := tenantAt(t, c.version, c.kind)
		create := func(id string) { w.ok(w.create(id, "sub_1", "customer 1")) }
		decide := func(id, outcome string) {
			w.ok(w.evidence(id, "document_front", 1))
			w.ok(w.evidence(id, "selfie", 1))
			w.ok(w.submit(id))
			w.ok(w.complete(id, 1, outcome))
		}
		oldest := []string{"ses_0_approved", "ses_0_late", "ses_0_open", "ses_0_review"}
		for _, id := range oldest {
			create(id)
		}
		decide("ses_0_approved", state.Approved)
		var rejected []string
		for i := range state.LoadTestHistory + extra {
			rejected = append(rejected, fmt.Sprintf("ses_1%03d", i))
			create(rejected[i])
			decide(rejected[i], state.Rejected)
			if i == 0 {
				decide("ses_0_review", state.InReview)
			}
		}
		decide("ses_0_late", state.Rejected)
		create("ses_2_open")
		w.clean()
		w.pass()
		w.clean()
		w.view(func(v *state.View) {
			assert.Equal(t, slices.Concat(oldest, rejected[c.deleted:], []string{"ses_2_open"}),
				v.SubjectSessionIDs("ten_a", "sub_1", 1000), "the sessions that are left of %+v", c)
		})
	}
}

// The same log gives the same state of a load test, day after day.
func TestALoadTestIsAFunctionOfTheLog(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	r := rand.New(rand.NewPCG(9, 9))
	w := tested(t, state.LoadTestTenant)
	w.ok(w.addWebhook("whk_1"))
	n, most := 0, 0
	for len(w.log) < length()/3 {
		id := fmt.Sprint("ses_", max(0, n-r.IntN(6)))
		var s *command.Session
		w.view(func(v *state.View) { s, _ = v.Session("ten_a", id) })
		switch step := next(r, s); {
		case r.IntN(12) == 0:
			w.do(w.tick(w.now + int64(r.IntN(300))*int64(time.Minute)))
		case r.IntN(20) == 0:
			w.do(w.erase("sub_" + id))
		case r.IntN(20) == 0:
			w.do(w.block("blk_"+id, ""))
		case r.IntN(30) == 0:
			w.do(w.unblock("blk_" + id))
		case step == 9, step == 11:
			w.do(w.evidence(id, map[int]string{9: "document_front", 11: "selfie"}[step], r.IntN(100)))
		case step == 13:
			w.do(w.submit(id))
		case s.GetState() == state.Submitted:
			w.do(w.complete(id, s.Attempt, []string{state.Approved, state.Rejected, state.InReview}[r.IntN(3)]))
		case s.GetState() == state.InReview && r.IntN(2) == 0:
			w.do(w.settle(id, state.Approved))
		default:
			n++
			w.do(w.create(fmt.Sprint("ses_", n), fmt.Sprint("sub_ses_", n), []string{"", fmt.Sprint("customer ", r.IntN(5))}[r.IntN(2)]))
		}
		w.view(func(v *state.View) {
			all, err := v.Sessions("ten_a", "", 1<<20)
			must(t, err)
			most = max(most, len(all))
		})
		if len(w.log)%200 == 0 {
			w.clean()
		}
	}
	if most > n/2 {
		t.Errorf("of %d sessions there were %d at a time", n, most)
	}
	again := empty(t)
	_, err := again.s.Apply(w.log)
	must(t, err)
	if got, want := markOf(t, again.s), markOf(t, w.s); got != want {
		t.Errorf("state %x, want %x", got.hash, want.hash)
	}
	findings, err := again.s.Check(context.Background(), nil, nil)
	require.NoError(t, err)
	assert.Empty(t, findings, "findings")
}

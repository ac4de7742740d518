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
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
	"gatehouse/store/testtier"
)

func (w *world) addWebhook(id string, types ...string) *command.Command {
	return w.command(command.Type_ADD_WEBHOOK, "ten_a", &command.AddWebhook{Webhook: &command.Webhook{Id: id, Tenant: "ten_a", Url: "https://branch.test/hook",
		Types: types, Secrets: []*command.Secret{{Sealed: []byte("sealed " + id)}}, CreatedBy: "cli_admin", CreatedNs: w.now}})
}

func (w *world) settleNotices(webhook, failure string, numbers ...uint64) *command.Command {
	p := &command.SettleNotices{}
	for _, n := range numbers {
		p.Settled = append(p.Settled, &command.Settled{Tenant: "ten_a", Webhook: webhook, Number: n, Failure: failure})
	}
	return w.command(command.Type_SETTLE_NOTICES, "", p)
}

func (w *world) resend(webhook string, notices ...string) *command.Command {
	return w.command(command.Type_RESEND_NOTICES, "ten_a", &command.ResendNotices{Webhook: webhook, Notices: notices})
}

// waiting returns a webhook's pending events, as "number type session state".
func (w *world) waiting(webhook string) (all []string) {
	w.t.Helper()
	w.view(func(v *state.View) {
		rows, err := v.Outbox("ten_a", webhook, 0, 1<<30)
		must(w.t, err)
		for _, n := range rows {
			all = append(all, fmt.Sprint(n.Number, " ", n.Type, " ", n.Session, " ", n.State))
		}
	})
	return all
}

func (w *world) backlog(webhook string) (b *command.Backlog) {
	w.view(func(v *state.View) { b, _ = v.Backlog("ten_a", webhook) })
	return b
}

// A session's events are queued atomically with each change, in order, for the subscribed webhooks.
func TestNoticesOfASession(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_1"))
	w.ok(w.addWebhook("whk_2", state.EventErased, state.EventFailed))
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	w.ok(w.back("ses_1", 1, "selfie"))
	w.ok(w.evidence("ses_1", "selfie", 2))
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 2, state.InReview))
	w.ok(w.settle("ses_1", state.Approved))
	w.collected("ses_2")
	w.ok(w.submit("ses_2"))
	w.ok(w.fail("ses_2", 1))
	w.do(w.fail("ses_2", 1)) // refused
	w.collected("ses_3")
	w.ok(w.tick(w.now + int64(time.Hour)))
	w.ok(w.erase("sub_ses_1"))
	want := []string{"0 session.returned ses_1 collecting", "1 session.decided ses_1 review", "2 session.decided ses_1 approved",
		"3 session.failed ses_2 failed", "4 session.expired ses_3 expired", "5 session.erased ses_1 erased"}
	assert.Equal(t, want, w.waiting("whk_1"), "waiting")
	assert.Equal(t, []string{"0 session.failed ses_2 failed", "1 session.erased ses_1 erased"}, w.waiting("whk_2"), "waiting")
	w.view(func(v *state.View) {
		one, err := v.WebhookEvent("ten_a", "whk_1", 5)
		must(t, err)
		other, err := v.WebhookEvent("ten_a", "whk_2", 1)
		must(t, err)
		if one.Id != other.Id || one.AtNs == 0 {
			t.Errorf("two webhooks are told otherwise: %v, %v", one, other)
		}
	})
	w.clean()
}

// Before their version is active, webhooks are refused and the state is unchanged.
func TestNoWebhookBeforeItsVersion(t *testing.T) {
	w := foundedAt(t, 3)
	a := w.do(w.addWebhook("whk_1"))
	assert.Equal(t, string(state.VersionUnsupported), a.Refusal, "Refusal")
	w.ok(w.finalise(4))
	w.ok(w.addWebhook("whk_1"))
}

func TestGivenUpAndSentAgain(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_1"))
	for i := range 3 {
		s := fmt.Sprint("ses_", i)
		w.collected(s)
		w.ok(w.submit(s))
		w.ok(w.fail(s, 1))
	}
	before := w.size("ten_a")
	w.ok(w.settleNotices("whk_1", "", 0, 0)) // reported twice
	if w.size("ten_a") != before {
		t.Error("a delivery left an event")
	}
	w.ok(w.settleNotices("whk_1", "timeout", 1, 2, 7))
	leaf := string(w.leaf("ten_a", before))
	assert.Contains(t, leaf, "webhook.fail")
	assert.Contains(t, leaf, `"notifications":"2"`)
	var rows []outbox.QueuedWebhookEvent
	w.view(func(v *state.View) { rows, _ = v.AbandonedEvents("ten_a", "whk_1", 10) })
	if len(rows) != 2 || rows[0].Failure != "timeout" || rows[0].GivenUpNs == 0 || len(w.waiting("whk_1")) != 0 {
		t.Fatalf("given up: %v", rows)
	}
	a := w.do(w.resend("whk_1", rows[1].Id, "msg_unknown"))
	assert.Equal(t, string(outbox.NoNotice), a.Refusal, "Refusal")
	w.ok(w.resend("whk_1", rows[1].Id))
	w.ok(w.resend("whk_1"))
	assert.Equal(t, []string{"3 session.failed ses_2 failed", "4 session.failed ses_1 failed"}, w.waiting("whk_1"), "waiting")
	w.ok(w.resend("whk_1")) // there is nothing
	assert.Contains(t, string(w.leaf("ten_a", w.size("ten_a")-1)), `"notifications":"0"`)
	w.clean()
}

// A receiver that is down for long costs a bounded number of rows.
func TestOutboxIsBounded(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_1"))
	// Each session expires and is erased: two events.
	const sessions, more = outbox.MaxWebhookEvents/2 + 15, 30
	var log []state.Entry
	for i := range sessions {
		log = append(log, w.entry(w.create(fmt.Sprint("ses_", i), "sub_one", "")))
	}
	for range sessions/256 + 1 {
		log = append(log, w.entry(w.tick(w.now+int64(time.Hour))))
	}
	log = append(log, w.entry(w.settleNotices("whk_1", "timeout", 5, 6, 7)))
	log = append(log, w.erased("sub_one", sessions)...)
	_, err := w.s.Apply(log)
	must(t, err)
	b := w.backlog("whk_1")
	assert.EqualValues(t, outbox.MaxWebhookEvents, b.Waiting, "Waiting")
	assert.Zero(t, b.GivenUp, "GivenUp")
	assert.EqualValues(t, more, b.Dropped, "Dropped")
	if first := w.waiting("whk_1")[0]; !strings.HasPrefix(first, "30 ") { // 5, 6 and 7 were dropped first, as they had been abandoned
		t.Errorf("the oldest is %s", first)
	}
	w.clean()
	w.ok(w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_1"}))
	if n := len(w.waiting("whk_1")); n != outbox.MaxWebhookEvents-entry {
		t.Errorf("%d are left by one entry", n)
	}
	w.view(func(v *state.View) {
		if all, err := v.Webhooks("ten_a"); err != nil || len(all) > 0 {
			t.Errorf("it is still there: %v, %v", all, err)
		}
	})
	w.clean()
	w.ok(w.settleNotices("whk_1", "", 9000, 9001)) // received meanwhile
	if n := w.pass(); n != outbox.MaxWebhookEvents/entry {
		t.Errorf("%d more entries", n)
	}
	if n := len(w.waiting("whk_1")); n != 0 {
		t.Errorf("%d are left", n)
	}
	w.clean()
}

// erased erases a subject with this many sessions, in parts.
func (w *world) erased(subject string, sessions int) []state.Entry {
	log := []state.Entry{w.entry(w.erase(subject))}
	for range sessions / 256 {
		log = append(log, w.entry(w.tick(w.now)))
	}
	return log
}

// entry is how many webhook events one entry moves.
const entry = 1024

// pass ticks until nothing is due, and returns the number of entries.
func (w *world) pass() (n int) {
	for due := true; due; n++ {
		w.ok(w.tick(w.now))
		w.view(func(v *state.View) { due = v.HasDueWork(w.now) })
	}
	return n
}

// Resending abandoned events is one action, although it takes several entries: all of them are reported as
// pending at once.
func TestSentAgainInSteps(t *testing.T) {
	testtier.Sequential(t)
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_1"))
	const sessions = 2500
	var log []state.Entry
	var all []uint64
	for i := range sessions {
		log, all = append(log, w.entry(w.create(fmt.Sprint("ses_", i), "sub_one", ""))), append(all, uint64(i))
	}
	log = append(log, w.erased("sub_one", sessions)...)
	_, err := w.s.Apply(append(log, w.entry(w.settleNotices("whk_1", "timeout", all...))))
	must(t, err)
	waits := func(waiting, givenUp uint64) {
		t.Helper()
		if b := w.backlog("whk_1"); b.Waiting != waiting || b.GivenUp != givenUp {
			t.Errorf("%v, want %d and %d", b, waiting, givenUp)
		}
		w.clean()
	}
	waits(0, sessions)
	w.pass() // the backfill for a new version
	before := w.size("ten_a")
	w.ok(w.resend("whk_1"))
	assert.Contains(t, string(w.leaf("ten_a", before)), `"notifications":"2500"`)
	waits(sessions, 0)
	if n := len(w.waiting("whk_1")); n != entry {
		t.Errorf("one entry has moved %d", n)
	}
	w.ok(w.settleNotices("whk_1", "status", sessions)) // the first of them, again
	waits(sessions-1, 1)
	if n := w.pass(); n != 2 {
		t.Errorf("%d more entries", n)
	}
	waits(sessions-1, 1)
	if n := len(w.waiting("whk_1")); n != sessions-1 {
		t.Errorf("%d wait", n)
	}
}

func TestCheckKnowsWebhooks(t *testing.T) {
	backlog := func(do func(*command.Backlog)) func(*testing.T, *bolt.Tx) {
		return func(t *testing.T, tx *bolt.Tx) { change(t, tx, "backlogs", k("ten_a", "whk_1"), do) }
	}
	for name, c := range map[string]struct {
		do   func(*testing.T, *bolt.Tx)
		what string
	}{
		"a notice is gone": {func(t *testing.T, tx *bolt.Tx) {
			remove(t, tx, "outbox", k("ten_a", "whk_1", seq(1)))
		}, "the backlog counts 1 pending and 1 abandoned events, but there are 0 and 1"},
		"a webhook is gone": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "webhooks", k("ten_a", "whk_1")) }, "there is no such webhook"},
		"a backlog is gone": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "backlogs", k("ten_a", "whk_1")) }, "beyond the webhook's backlog"},
		"numbers again":     {backlog(func(b *command.Backlog) { b.Next = 1 }), "beyond the webhook's backlog"},
		"no secret": {func(t *testing.T, tx *bolt.Tx) {
			change(t, tx, "webhooks", k("ten_a", "whk_1"), func(w *command.Webhook) { w.Secrets = nil })
		}, "the webhook has no secret"},
		"another session": {func(t *testing.T, tx *bolt.Tx) {
			change(t, tx, "given_up", k("ten_a", "whk_1", seq(0)), func(n *command.Notice) { n.Session = "ses_x" })
		}, "there is no such session"},
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, 4)
			w.ok(w.addWebhook("whk_1"))
			for _, s := range []string{"ses_1", "ses_2"} {
				w.ok(w.create(s, "sub_"+s, ""))
				w.ok(w.erase("sub_" + s))
			}
			w.ok(w.settleNotices("whk_1", "timeout", 0))
			must(t, w.s.Close())
			alter(t, w.path, func(tx *bolt.Tx) { c.do(t, tx) })
			findings := checked(t, w, nil)
			assert.True(t, slices.ContainsFunc(findings, func(f state.Finding) bool { return f.Kind == "webhook" && strings.Contains(f.What, c.what) }),
				"want a match in findings: %v", findings)
		})
	}
}

func TestRefusedWebhooks(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_0"))
	change := func(c *command.ChangeWebhook) *command.Command {
		return w.command(command.Type_CHANGE_WEBHOOK, "ten_a", c)
	}
	refused := func(c *command.Command, want state.Refusal) {
		t.Helper()
		if a := w.do(c); a.Refusal != string(want) {
			t.Errorf("%v is refused as %q, want %q", c.Type, a.Refusal, want)
		}
	}
	refused(w.addWebhook("whk_0"), state.Exists)
	refused(w.command(command.Type_ADD_WEBHOOK, "ten_a", &command.AddWebhook{}), state.Malformed)
	refused(change(&command.ChangeWebhook{Webhook: "whk_0"}), state.Malformed)
	refused(change(&command.ChangeWebhook{Webhook: "whk_9", Drop: true}), outbox.NoWebhook)
	refused(w.resend("whk_9"), outbox.NoWebhook)
	foreign := change(&command.ChangeWebhook{Webhook: "whk_0", Drop: true})
	foreign.Tenant = "ten_b"
	refused(foreign, outbox.NoWebhook)
	w.ok(change(&command.ChangeWebhook{Webhook: "whk_0", Drop: true})) // nothing happens
	w.ok(change(&command.ChangeWebhook{Webhook: "whk_0", Secret: []byte("second")}))
	refused(change(&command.ChangeWebhook{Webhook: "whk_0", Secret: []byte("third")}), state.TwoSecrets)
	w.ok(change(&command.ChangeWebhook{Webhook: "whk_0", Drop: true}))
	w.view(func(v *state.View) {
		row, err := v.Webhook("ten_a", "whk_0")
		require.NoError(t, err)
		require.Len(t, row.Secrets, 1, "row.Secrets")
		assert.Equal(t, "second", string(row.Secrets[0].Sealed), "row.Secrets[0].Sealed")
	})
	for i := 1; i < outbox.MaxWebhooks; i++ {
		w.ok(w.addWebhook(fmt.Sprint("whk_", i)))
	}
	refused(w.addWebhook("whk_more"), outbox.TooManyWebhooks)
	w.clean()
}

// The same log gives the same outbox in any batching, and every event is pending, abandoned or delivered.
func TestOutboxIsAFunctionOfTheLog(t *testing.T) {
	testtier.Sequential(t)
	r := rand.New(rand.NewPCG(5, 5))
	w := foundedAt(t, 4)
	sessions, done := 0, map[command.Type]int{}
	for len(w.log) < length()/3 {
		hook := fmt.Sprint("whk_", r.IntN(3))
		var numbers []uint64
		for range r.IntN(4) {
			numbers = append(numbers, uint64(r.IntN(1+int(w.backlog(hook).Next))))
		}
		id := fmt.Sprint("ses_", max(0, sessions-r.IntN(20)))
		var c *command.Command
		switch r.IntN(16) {
		case 0:
			c = w.addWebhook(hook, state.WebhookEventTypes()[r.IntN(5):]...)
		case 1:
			c = w.command(command.Type_CHANGE_WEBHOOK, "ten_a", &command.ChangeWebhook{Webhook: hook, Url: "https://other.test"})
		case 2:
			if r.IntN(9) > 0 {
				continue
			}
			c = w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: hook})
		case 3, 4:
			c = w.settleNotices(hook, "", numbers...)
		case 5:
			c = w.settleNotices(hook, "status", numbers...)
		case 6:
			c = w.resend(hook)
		case 7:
			c = w.erase("sub_" + id)
		case 8:
			c = w.tick(w.now + int64(r.IntN(20))*int64(time.Minute))
		default:
			sessions++
			c = w.create(fmt.Sprint("ses_", sessions), fmt.Sprint("sub_ses_", sessions), "")
		}
		if w.do(c).Refusal == "" {
			done[c.Type]++
		}
	}
	for typ := command.Type_ADD_WEBHOOK; typ <= command.Type_RESEND_NOTICES; typ++ {
		if done[typ] == 0 {
			t.Errorf("the story has no %v", typ)
		}
	}
	w.clean()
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

// Settings define the webhooks and their events. If they define none, the API's configuration applies again.
func TestSettingsDecideWebhooks(t *testing.T) {
	w := foundedAt(t, 4)
	hook := func(id, url string, types ...string) *command.Webhook {
		return &command.Webhook{Id: id, Tenant: "ten_a", Url: url, Types: types, Secrets: []*command.Secret{{Sealed: []byte(id)}}}
	}
	write := func(said *command.Webhooks) *command.Command {
		return w.changePolicy(state.Settings,
			&command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte("x"), Sum: hash("x"), Webhooks: said}})
	}
	undo := func() *command.Command { return w.changePolicy(state.Settings, &command.ChangePolicy{Undo: true}) }
	told := func(when string, want ...string) {
		t.Helper()
		var is []string
		w.view(func(v *state.View) {
			all, err := v.Webhooks("ten_a")
			must(t, err)
			for _, w := range all {
				if !w.Off {
					is = append(is, fmt.Sprint(w.Url, w.Types, string(w.Secrets[0].Sealed)))
				}
			}
		})
		if !slices.Equal(is, want) {
			t.Errorf("%s: %q, want %q", when, is, want)
		}
		w.clean()
	}
	for _, h := range []*command.Webhook{hook("whk_1", "a"), hook("whk_2", "b", state.EventErased)} {
		w.ok(w.command(command.Type_ADD_WEBHOOK, "ten_a", &command.AddWebhook{Webhook: h}))
	}
	a := w.ok(write(&command.Webhooks{All: []*command.Webhook{hook("whk_3", "a", state.EventDecided), hook("whk_4", "c")}}))
	told("written", "a[session.decided]whk_1", "c[]whk_4")
	got := w.decoded(a.Log, a.Seq+3)
	assert.EqualValues(t, "webhook.change", got.Action, "Action")
	assert.Equal(t, "whk_4", got.Object.ID, "Object.ID")
	w.ok(write(&command.Webhooks{}))
	told("none")
	w.ok(undo())
	told("back", "a[session.decided]whk_1", "c[]whk_4")
	w.ok(w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_4"}))
	w.ok(w.command(command.Type_CHANGE_WEBHOOK, "ten_a", &command.ChangeWebhook{Webhook: "whk_2", Url: "d"}))
	told("by the routes", "a[session.decided]whk_1", "d[]whk_2")
	w.ok(undo())
	told("without settings", "a[]whk_1", "d[]whk_2")
	w.ok(w.changePolicy(state.Settings, &command.ChangePolicy{Number: 1}))
	told("written again", "a[session.decided]whk_1", "c[]whk_4")
	w.ok(undo())
	told("undone", "a[]whk_1", "d[]whk_2")
	many := &command.Webhooks{}
	for i := range outbox.MaxWebhooks + 1 {
		many.All = append(many.All, hook(fmt.Sprint("whk_m", i), fmt.Sprint(i)))
	}
	for _, bad := range []*command.Webhooks{many, {All: []*command.Webhook{{Id: "whk_5", Url: "e"}}}} {
		a := w.do(write(bad))
		assert.Equal(t, string(state.Malformed), a.Refusal, "Refusal")
	}
}

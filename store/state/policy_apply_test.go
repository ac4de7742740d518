package state_test

import (
	"context"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// by sets a command's actor.
func by(who string, c *command.Command) *command.Command {
	c.Actor = &command.Actor{Type: "client", Id: who, Authn: "key"}
	return c
}

func (w *world) activeVersion(kind string) (s *command.Standing) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		s, err = v.PolicyStatus("ten_a", kind)
		must(w.t, err)
	})
	return s
}

func (w *world) changePolicy(kind string, p *command.ChangePolicy) *command.Command {
	p.Kind, p.Revision = kind, w.activeVersion(kind).Revision
	return w.command(command.Type_CHANGE_POLICY, "ten_a", p)
}

// write returns a new policy version. With two, it requires four-eyes approval while it is active.
func (w *world) write(kind, text string, two bool) *command.Command {
	return w.changePolicy(kind, &command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte(text), Sum: hash(text), Second: two}})
}

func (w *world) settlePolicy(kind string, approve bool) *command.Command {
	return w.command(command.Type_SETTLE_POLICY,
		"ten_a", &command.SettlePolicy{Kind: kind, Change: w.activeVersion(kind).GetWaiting().GetChange(), Approve: approve})
}

func (w *world) actionOf(a *command.Answer) string {
	return string(w.decoded(a.Log, a.Seq).Action)
}

// Versions are active at once, and are undone in reverse order.
func TestPolicies(t *testing.T) {
	w := foundedAt(t, 4)
	counts := func(want uint64, action string, a *command.Answer) {
		t.Helper()
		if s := w.activeVersion(state.Rules); s.Number != want || a.Id != fmt.Sprint(want) || w.actionOf(a) != action {
			t.Errorf("%v, %v, %s; want %d by %s", s, a, w.actionOf(a), want, action)
		}
	}
	counts(1, "rules.activate", w.ok(w.write(state.Rules, "one", false)))
	counts(2, "rules.activate", w.ok(w.write(state.Rules, "two", false)))
	counts(1, "rules.activate", w.ok(w.changePolicy(state.Rules, &command.ChangePolicy{Number: 1})))
	for _, before := range []uint64{2, 1, 0} {
		counts(before, "rules.rollback", w.ok(w.changePolicy(state.Rules, &command.ChangePolicy{Undo: true})))
	}
	for name, c := range map[string]struct {
		code state.Refusal
		p    *command.ChangePolicy
	}{
		"nothing before": {state.NoPolicy, &command.ChangePolicy{Undo: true}},
		"no such":        {state.NoPolicy, &command.ChangePolicy{Number: 3}},
		"empty":          {state.Malformed, &command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a"}}},
		"another's":      {state.Malformed, &command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_b", Sealed: []byte("x"), Sum: hash("x")}}},
	} {
		a := w.do(w.changePolicy(state.Rules, c.p))
		assert.Equal(t, string(c.code), a.Refusal, "%s: Refusal", name)
	}
	stale := w.write(state.Rules, "three", false)
	w.ok(w.write(state.Rules, "four", false))
	if a := w.do(stale); a.Refusal != string(state.PolicyChanged) {
		t.Errorf("it was changed meanwhile: %v", a)
	}
	a := w.do(w.changePolicy("other", &command.ChangePolicy{}))
	assert.Equal(t, string(state.Malformed), a.Refusal, "Refusal")
	w.view(func(v *state.View) {
		p, err := v.Policy("ten_a", state.Rules, 3)
		require.NoError(t, err)
		assert.Equal(t, "four", string(p.Sealed), "Sealed")
		assert.Equal(t, "cli_admin", p.By.Id, "By.Id")
	})
	w.clean()
}

// If the settings require four-eyes approval, it applies to every change, including turning it off.
func TestTwoPeopleChangePolicies(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", "cli_2")}))
	w.ok(w.write(state.Settings, "two people", true))
	for _, kind := range []string{state.Rules, state.Settings} {
		before := w.activeVersion(kind).Number
		a := w.ok(w.write(kind, "laxer", false))
		if s := w.activeVersion(kind); s.Number != before || s.Waiting.GetNumber() != s.Newest ||
			w.actionOf(a) != map[string]string{state.Rules: "rules.propose", state.Settings: "config.propose"}[kind] {
			t.Errorf("%s: %v counts before anybody has agreed", kind, s)
		}
		if a := w.do(w.settlePolicy(kind, true)); a.Refusal != string(state.OwnChange) {
			t.Errorf("%s: the same person agrees: %v", kind, a)
		}
		late := client("ten_a", "cli_late_"+kind) // created only to approve
		late.CreatedNs = w.now + 1
		w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: late}))
		if a := w.do(by(late.Id, w.settlePolicy(kind, true))); a.Refusal != string(state.OwnChange) {
			t.Errorf("%s: who was made for it agrees: %v", kind, a)
		}
		a = w.ok(by("cli_2", w.settlePolicy(kind, true)))
		s := w.activeVersion(kind)
		assert.Equal(t, s.Newest, s.Number, "%s: Number", kind)
		assert.Nil(t, s.Waiting, "%s: Waiting", kind)
		assert.Equal(t, "cli_admin", s.By.Id, "%s: By.Id", kind)
		assert.Equal(t, "cli_2", s.Approved.Id, "%s: Approved.Id", kind)
		got := []string{w.actionOf(a), string(w.decoded(a.Log, a.Seq+1).Action)}
		assert.Equal(t, map[string][]string{state.Rules: {"rules.approve", "rules.activate"}, state.Settings: {"config.approve", "config.activate"}}[kind],
			got, "%s: result", kind)
	}
	w.ok(w.write(state.Rules, "alone again", false))
	if s := w.activeVersion(state.Rules); s.Waiting != nil {
		t.Errorf("the settings ask for one person: %v", s)
	}
	w.ok(w.changePolicy(state.Settings, &command.ChangePolicy{Undo: true}))
	w.ok(w.changePolicy(state.Rules, &command.ChangePolicy{Undo: true}))
	if a := w.ok(w.settlePolicy(state.Rules, false)); w.actionOf(a) != "rules.reject" || w.activeVersion(state.Rules).Waiting != nil {
		t.Errorf("its own proposer takes it back: %v", a)
	}
	a := w.do(by("cli_2", w.settlePolicy(state.Rules, true)))
	assert.Equal(t, string(state.NoChange), a.Refusal, "Refusal")
	w.clean()
}

func (w *world) quota(q *command.Quota) *command.Command {
	q.Tenant = "ten_a"
	return w.command(command.Type_SET_QUOTA, "ten_a", &command.SetQuota{Quota: q})
}

func (w *world) usage() (u *command.Usage) {
	w.view(func(v *state.View) { u, _ = v.Usage("ten_a") })
	return u
}

// A tenant is limited to its verifications per minute, without affecting others.
func TestQuota(t *testing.T) {
	w := foundedAt(t, 4)
	w.now -= w.now % int64(time.Minute)
	w.ok(w.quota(&command.Quota{PerMinute: 2}))
	for n := range 4 {
		w.collected(fmt.Sprint("ses_", n))
	}
	w.ok(w.submit("ses_0"))
	w.ok(w.submit("ses_1"))
	a := w.do(w.submit("ses_2"))
	assert.Equal(t, string(state.OverQuota), a.Refusal, "Refusal")
	w.now += int64(61 * time.Second)
	if a := w.do(w.submit("ses_2")); a.Refusal != string(state.OverQuota) {
		t.Errorf("a minute begins, and all but a second of the one before counts: %v", a)
	}
	w.now += int64(30 * time.Second)
	w.ok(w.submit("ses_2"))
	w.ok(w.quota(&command.Quota{}))
	w.ok(w.submit("ses_3"))
	u := w.usage()
	assert.EqualValues(t, 2, u.Submitted, "Submitted")
	assert.EqualValues(t, 2, u.Earlier, "Earlier")
	assert.Zero(t, state.SubmissionsPerMinute(u, w.now+int64(time.Hour)), "SubmissionsPerMinute")
	if a := w.do(w.command(command.Type_SET_QUOTA, "ten_a", &command.SetQuota{Quota: &command.Quota{Tenant: "ten_b"}})); a.Refusal != string(state.Malformed) {
		t.Errorf("another's: %v", a)
	}
	w.clean()
}

// Workers are reserved for tenants as long as enough is left for the others.
func TestReserved(t *testing.T) {
	w := foundedAt(t, 4)
	reserve := func(tenant string, percent uint64) *command.Command {
		return w.command(command.Type_SET_QUOTA, tenant, &command.SetQuota{Quota: &command.Quota{Tenant: tenant, Reserved: percent}})
	}
	w.ok(reserve("ten_a", 50))
	for _, percent := range []uint64{31, 81, math.MaxUint64} {
		if a := w.do(reserve("ten_b", percent)); a.Refusal != string(state.OverReserved) {
			t.Errorf("%d %% beside 50: %v", percent, a)
		}
	}
	w.ok(reserve("ten_b", 30))
	w.ok(reserve("ten_a", 40)) // its own earlier part does not count
	w.view(func(v *state.View) {
		sum, err := v.ReservedPercent()
		require.NoError(t, err)
		assert.EqualValues(t, 70, sum, "sum")
	})
	w.ok(reserve("ten_a", 0))
	w.ok(reserve("ten_b", 80))
	w.clean()
}

// Evidence bytes are counted as they are added and deleted, including those stored before the upgrade.
func TestUsage(t *testing.T) {
	w := clustered(t) // at version 2
	for n := range 3 {
		w.collected(fmt.Sprint("ses_", n))
	}
	assert.Zero(t, w.usage().Bytes, "Bytes")
	for _, node := range []string{"nod_a", "nod_b"} {
		knows := uint32(4)
		w.ok(w.change(&command.ChangeMember{Node: node, Commands: &knows}))
	}
	w.ok(w.finalise(4))
	w.ok(w.evidence("ses_0", "selfie", 2)) // not counted yet
	w.view(func(v *state.View) {
		if !v.HasDueWork(w.now) {
			t.Error("nobody counts what there was")
		}
	})
	w.ok(w.tick(w.now + 1))
	const each = 5000
	assert.EqualValues(t, 6*each, w.usage().Bytes, "Bytes")
	w.ok(w.evidence("ses_1", "document_back", 1))
	w.ok(w.erase("sub_ses_2"))
	assert.EqualValues(t, 5*each, w.usage().Bytes, "Bytes")
	findings, err := w.s.Check(context.Background(), nil, nil)
	require.NoError(t, err)
	assert.Empty(t, findings, "findings")
}

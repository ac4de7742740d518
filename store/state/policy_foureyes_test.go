package state_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// twoColleagues returns a world with the clients cli_x and cli_y, which are a month old.
func twoColleagues(t *testing.T) *world {
	w := foundedAt(t, 5)
	w.issue("cli_admin", "cli_x")
	w.issue("cli_admin", "cli_y")
	w.now += int64(31 * 24 * time.Hour)
	return w
}

// issue creates a client now.
func (w *world) issue(creator, id string) {
	w.t.Helper()
	c := client("ten_a", id)
	c.CreatedNs = w.now
	w.ok(by(creator, w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: c})))
}

// issueLink invites a user, or resets an existing one.
func (w *world) issueLink(creator, id string) {
	w.t.Helper()
	w.ok(by(creator, w.save(id, func(p *command.SaveUser) { p.User.Link = hash(fmt.Sprint(w.now)) })))
}

func (w *world) fourEyesSettings(hours uint32, refuse bool, without ...string) *command.Command {
	return w.changePolicy(state.Settings, &command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte("x"), Sum: hash("x"),
		CoolingOffHours: hours, RefuseSameCreator: refuse, Without: without}})
}

// hasRelatedApproval reports whether the tenant's row notes an approval by two credentials with one creator.
func (w *world) hasRelatedApproval() (has bool) {
	w.view(func(v *state.View) {
		row, err := v.Tenant("ten_a")
		must(w.t, err)
		has = row.SameCreatorNs != 0
	})
	return has
}

// importLosing imports a version that weakens lost entries of the active one, and returns whether
// it needs four eyes.
func (w *world) importLosing(id string, entries, lost uint64) bool {
	w.t.Helper()
	active := w.list("un").GetActive()
	p := w.importOf("un", id, active.GetId(), entries, id)
	p.Version.Loss = &command.ListLoss{Entries: lost, Of: active.GetEntries()}
	w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
	return w.list("un").Waiting.Second
}

func (w *world) undoLosing(who string, lost uint64) *command.Command {
	l := w.list("un")
	return by(who, w.command(command.Type_UNDO_LIST, "ten_a",
		&command.UndoList{List: "un", Version: l.Active.Id, Before: l.Before.GetId(), Loss: &command.ListLoss{Entries: lost, Of: l.Active.Entries}}))
}

// Every feature applies the same four-eyes rule to a pair of credentials.
func TestFourEyes(t *testing.T) {
	policy := func(kind string) func(*world, string) func(string) *command.Command {
		return func(w *world, first string) func(string) *command.Command {
			p := decoded[command.ChangePolicy](w.t, w.write(state.Settings, "two people", true))
			if n := w.activeVersion(state.Settings).Number; n > 0 {
				w.view(func(v *state.View) {
					now, err := v.Policy("ten_a", state.Settings, n)
					must(w.t, err)
					p.Policy.CoolingOffHours, p.Policy.RefuseSameCreator = now.CoolingOffHours, now.RefuseSameCreator
				})
			}
			w.ok(w.changePolicy(state.Settings, p))
			w.ok(by(first, w.write(kind, "laxer", false)))
			return func(second string) *command.Command { return by(second, w.settlePolicy(kind, true)) }
		}
	}
	vote := func(w *world, who, outcome string) *command.Command {
		w.do(w.claim("ses_1", who))
		return w.vote("ses_1", who, outcome)
	}
	features := map[string]func(w *world, first string) (approve func(second string) *command.Command){
		"rules": policy(state.Rules), "settings": policy(state.Settings),
		"retention": func(w *world, first string) func(string) *command.Command {
			p := &command.Periods{Pictures: 1, Templates: 1, Results: 60}
			w.ok(w.keep(first, &command.SetRetention{Periods: p}))
			return func(second string) *command.Command {
				return w.keep(second, &command.SetRetention{Periods: p, Approve: true})
			}
		},
		"list activation": func(w *world, first string) func(string) *command.Command {
			w.importLosing("lst_1", 100, 0)
			w.ok(w.activated("un", "lst_1"))
			w.ok(by(first, w.imported("un", "lst_2", "lst_1", 50, "half")))
			return func(second string) *command.Command { return by(second, w.activated("un", "lst_2")) }
		},
		"list undo": func(w *world, first string) func(string) *command.Command {
			w.importLosing("lst_1", 100, 0)
			w.ok(w.activated("un", "lst_1"))
			w.ok(by(first, w.undone("un", "lst_1")))
			return func(second string) *command.Command { return by(second, w.undone("un", "lst_1")) }
		},
		"case": func(w *world, first string) func(string) *command.Command {
			w.inReview("ses_1", &command.Triage{Priority: 1, Desk: state.QueueReview, Second: true})
			w.ok(vote(w, first, state.Approved))
			return func(second string) *command.Command { return vote(w, second, state.Approved) }
		},
		"tie": func(w *world, first string) func(string) *command.Command {
			w.inReview("ses_1", &command.Triage{Priority: 1, Desk: state.QueueReview, Second: true})
			w.ok(vote(w, first, state.Approved))
			w.ok(vote(w, "cli_independent", state.Rejected))
			return func(second string) *command.Command { return vote(w, second, state.Approved) }
		},
	}
	siblings := func(w *world) { w.issue("cli_x", "cli_1"); w.issue("cli_x", "cli_2") }
	later := func(w *world, hours int) { w.now += int64(time.Duration(hours) * time.Hour) }
	for _, c := range []struct {
		name, first, second string
		before, after       func(*world) // the proposal
		want                state.Refusal
		marked              bool
	}{
		{name: "colleagues", first: "cli_x", second: "cli_y"},
		{name: "created afterwards", first: "cli_x", second: "cli_1", after: func(w *world) { later(w, 1); w.issue("cli_y", "cli_1") },
			want: state.ApproverTooNew},
		{name: "creator proposes", first: "cli_x", second: "cli_1", before: siblings, want: state.ApproverRelated},
		{name: "creator approves", first: "cli_1", second: "cli_x", before: siblings, want: state.ApproverRelated},
		{name: "a day later", first: "cli_1", second: "cli_x", before: func(w *world) { siblings(w); later(w, 24) }},
		{name: "a longer day", first: "cli_1", second: "cli_x", before: func(w *world) {
			w.ok(w.fourEyesSettings(48, false))
			siblings(w)
			later(w, 47)
		}, want: state.ApproverRelated},
		{name: "same creator", first: "cli_1", second: "cli_2", before: siblings, marked: true},
		{name: "same creator refused", first: "cli_1", second: "cli_2",
			before: func(w *world) { w.ok(w.fourEyesSettings(0, true)); siblings(w) }, want: state.SameCreator},
		{name: "chain with removed links", first: "cli_x", second: "cli_2", want: state.ApproverRelated, before: func(w *world) {
			w.issue("cli_x", "cli_1")
			w.issueLink("cli_1", "usr_1")
			w.issue("usr_1", "cli_2")
			w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_1"}))
			w.ok(w.save("usr_1", func(p *command.SaveUser) { p.User.DisabledNs, p.User.Link, p.User.Issuers = w.now, nil, nil }))
		}},
		{name: "reset, then reset by another", first: "cli_x", second: "usr_1", want: state.ApproverRelated,
			before: func(w *world) { w.issueLink("cli_admin", "usr_1"); later(w, 25) },
			after:  func(w *world) { w.issueLink("cli_x", "usr_1"); w.issueLink("cli_y", "usr_1") }},
		{name: "change of roles", first: "cli_x", second: "usr_1", before: func(w *world) {
			w.issueLink("cli_y", "usr_1")
			w.ok(by("cli_x", w.save("usr_1", func(p *command.SaveUser) { p.User.Roles = []string{"compliance"} })))
		}},
		{name: "own provider", first: "cli_x", second: "usr_1", want: state.ApproverRelated, before: func(w *world) {
			p := &command.Provider{Tenant: "ten_a", Issuer: "https://login.example", Client: "c", CreatedBy: "cli_x", CreatedNs: w.now}
			w.ok(w.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{Provider: p}))
			w.ok(by("usr_1", w.save("usr_1", func(p *command.SaveUser) { p.User.External = hash("subject") })))
		}},
	} {
		for feature, propose := range features {
			t.Run(c.name+"/"+feature, func(t *testing.T) {
				t.Parallel()
				w := twoColleagues(t)
				if c.before != nil {
					c.before(w)
				}
				approve := propose(w, c.first)
				if c.after != nil {
					c.after(w)
				}
				a := w.do(approve(c.second))
				if a.Refusal != string(c.want) {
					t.Fatalf("refusal %q, want %q", a.Refusal, c.want)
				}
				leaf := string(w.leaf(a.Log, a.Seq))
				if strings.Contains(leaf, `"same_creator":"cli_x"`) != c.marked || w.hasRelatedApproval() != c.marked {
					t.Errorf("event %s, noted %v; want marked: %v", leaf, w.hasRelatedApproval(), c.marked)
				}
				w.sound()
			})
		}
	}
}

func TestNoIssuersBeforeVersion5(t *testing.T) {
	w := foundedAt(t, 4)
	w.issue("cli_admin", "cli_1")
	w.issueLink("cli_admin", "usr_1")
	w.ok(w.finalise(5))
	for _, second := range []string{"cli_1", "usr_1"} {
		w.ok(w.fourEyesSettings(0, true))
		w.ok(w.fourEyesSettings(0, false))
		w.ok(by(second, w.settlePolicy(state.Settings, true)))
	}
}

func TestNextCaseSkipsRelatedReviewer(t *testing.T) {
	w := twoColleagues(t)
	w.issue("cli_x", "cli_1")
	w.inReview("ses_1", &command.Triage{Priority: 1, Desk: state.QueueReview, Second: true})
	w.ok(w.claim("ses_1", "cli_x"))
	w.ok(w.vote("ses_1", "cli_x", state.Approved))
	w.refusedWith(w.claim("", "cli_1"), state.NoCaseFree)
	if a := w.ok(w.claim("", "cli_y")); a.Id != state.CaseID("ses_1") {
		t.Errorf("claimed %q", a.Id)
	}
}

func TestLooseningNeedsFourEyes(t *testing.T) {
	for name, loosen := range map[string]func(*world) *command.Command{
		"shorter":       func(w *world) *command.Command { return w.fourEyesSettings(47, true) },
		"same creator":  func(w *world) *command.Command { return w.fourEyesSettings(48, false) },
		"list left out": func(w *world) *command.Command { return w.fourEyesSettings(48, true, "own") },
		"undo": func(w *world) *command.Command {
			return w.changePolicy(state.Settings, &command.ChangePolicy{Undo: true})
		},
		"default version": func(w *world) *command.Command { return w.changePolicy(state.Settings, &command.ChangePolicy{}) },
	} {
		w := twoColleagues(t)
		p := w.importOf("own", "lst_1", "", 10, "a")
		p.Version.Format = "own"
		w.ok(w.command(command.Type_IMPORT_LIST, "ten_a", p))
		w.ok(w.activated("own", "lst_1"))
		w.refusedWith(w.fourEyesSettings(23, true), state.Malformed)
		w.ok(w.fourEyesSettings(48, true))
		w.ok(by("cli_x", loosen(w)))
		if s := w.activeVersion(state.Settings); s.Number != 1 || s.Waiting == nil || !state.ListApplies(w.list("own")) {
			t.Fatalf("%s: one person did it: %v", name, s)
		}
		w.ok(by("cli_y", w.settlePolicy(state.Settings, true)))
		if s := w.activeVersion(state.Settings); s.Number == 1 {
			t.Errorf("%s: two people could not: %v", name, s)
		}
	}
}

func TestListLossesAddUp(t *testing.T) {
	w := twoColleagues(t)
	for i, step := range []struct {
		entries, lost uint64
		second        bool
	}{
		{100, 0, false}, {94, 6, false}, {5000, 0, false}, {5000, 4, false},
		{4999, 1, true},    // the padding did not raise the limit
		{4600, 400, false}, // two people approved 4999
		{4500, 100, true},
	} {
		id := fmt.Sprint("lst_", i)
		if got := w.importLosing(id, step.entries, step.lost); got != step.second {
			t.Fatalf("step %d needs four eyes: %v", i, got)
		}
		if step.second {
			w.refusedWith(w.activated("un", id), state.SecondPerson)
		}
		w.ok(by("cli_x", w.activated("un", id)))
	}
	w.sound()
}

func TestListUndoProposal(t *testing.T) {
	w := twoColleagues(t)
	undo := func(who string, lost uint64, active string) {
		t.Helper()
		a := w.ok(w.undoLosing(who, lost))
		if l := w.list("un"); l.Active.Id != active || (a.Id == state.UndoProposed) != (l.Undo != nil) ||
			(l.Undo != nil) != (w.actionOf(a) == "config.propose") {
			t.Fatalf("%v, %v; want %s active", a, l, active)
		}
	}
	w.importLosing("lst_1", 100, 0)
	w.ok(w.activated("un", "lst_1"))
	w.importLosing("lst_2", 100, 50)
	w.ok(by("cli_x", w.activated("un", "lst_2")))
	w.importLosing("lst_3", 100, 1)

	undo("cli_x", 0, "lst_1")
	w.refusedWith(w.activated("un", "lst_3"), state.SecondPerson) // it was compared with lst_2
	undo("cli_x", 50, "lst_1")
	undo("cli_x", 50, "lst_1")
	w.now += int64(24 * time.Hour)
	undo("cli_y", 50, "lst_1") // the first proposal has lapsed
	undo("cli_x", 50, "lst_2")
	w.sound()
}

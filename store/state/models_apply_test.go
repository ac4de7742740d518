package state_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// firstPack made the templates of these tests, and secondPack replaces it.
func firstPack() *command.ModelPack {
	return &command.ModelPack{Name: "first", Model: "arc", Dimension: 4}
}
func secondPack() *command.ModelPack {
	return &command.ModelPack{Name: "second", Model: "sface", Dimension: 2}
}

func (w *world) models() (m *command.Models) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		m, err = v.Models()
		must(w.t, err)
	})
	return m
}

func (w *world) importPack(p *command.ModelPack) *command.Command {
	return w.command(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: p, Active: firstPack()})
}

// modelStep returns a step by an administrator of ten_a, for the current revision.
func (w *world) modelStep(who string, p *command.ChangeModels) *command.Command {
	m := w.models()
	p.Revision, p.Tenant = m.Revision, "ten_a"
	if p.Step == state.StepRetire && p.Pack == "" {
		p.Pack = m.Other.GetName()
	}
	return by(who, w.command(command.Type_CHANGE_MODELS, "", p))
}

func (w *world) plainStep(who, step string) *command.Command {
	return w.modelStep(who, &command.ChangeModels{Step: step})
}

func (w *world) canaryStep(who string, percent uint32) *command.Command {
	return w.modelStep(who, &command.ChangeModels{Step: state.StepCanary, Percent: percent})
}

// wantStage checks the active pack, the stage, the newest action in the system log, and the state's consistency.
func (w *world) wantStage(active, stage, action string) {
	w.t.Helper()
	m, got := w.models(), w.decoded("system", w.size("system")-1).Action
	if m.Active.Name != active || m.Stage != stage || string(got) != action {
		w.t.Errorf("after %s: %v; want %s in stage %q after %s", got, m, active, stage, action)
	}
	findings, err := w.s.Check(context.Background(), nil, nil)
	require.NoError(w.t, err)
	assert.Empty(w.t, findings, "findings")
}

func TestModelStages(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.refusedWith(w.plainStep("cli_admin", state.StepShadow), state.WrongStage)
	w.refusedWith(w.importPack(firstPack()), state.PackActive)
	w.refusedWith(w.importPack(&command.ModelPack{Name: "first", Model: "sface", Dimension: 2}), state.PackConflict)
	w.refusedWith(w.importPack(&command.ModelPack{Name: "third", Model: "arc", Dimension: 2}), state.PackConflict)
	w.refusedWith(w.importPack(nil), state.Malformed)
	for range 2 {
		w.ok(w.importPack(secondPack()))
		w.wantStage("first", state.StageImported, "model.import")
	}
	w.refusedWith(w.importPack(&command.ModelPack{Name: "third", Model: "x", Dimension: 2}), state.OtherPackInUse)
	w.refusedWith(w.plainStep("cli_admin", state.StepRollback), state.WrongStage)
	w.refusedWith(w.plainStep("cli_admin", "jump"), state.Malformed)

	stale := w.plainStep("cli_admin", state.StepRetire)
	for range 2 {
		w.ok(w.plainStep("cli_admin", state.StepShadow))
		w.wantStage("first", state.StageShadow, "model.shadow")
	}
	w.refusedWith(stale, state.ModelsChanged)
	w.refusedWith(w.canaryStep("cli_admin", 4), state.Malformed)
	w.refusedWith(w.canaryStep("cli_admin", 11), state.Malformed)
	w.ok(w.canaryStep("cli_admin", 5))
	w.ok(w.canaryStep("cli_second", 5))
	w.wantStage("first", state.StageCanary, "model.canary")
	w.refusedWith(w.plainStep("cli_admin", state.StepRetire), state.WrongStage)
	w.refusedWith(w.plainStep("cli_admin", state.StepShadow), state.WrongStage)

	automatic := &command.ChangeModels{Step: state.StepRollback, Reason: "3 of 20 verifications failed"}
	w.ok(w.modelStep("nod_a", automatic))
	w.wantStage("first", state.StageShadow, "model.rollback")
	if m := w.models(); m.Rollback.GetReason() != automatic.Reason || m.Rollback.Revision != m.Revision ||
		w.decoded("system", w.size("system")-1).Data["automatic"] != automatic.Reason {
		t.Errorf("the reason was not recorded: %v", m)
	}
	w.refusedWith(w.modelStep("nod_a", automatic), state.WrongStage)

	promote := func() {
		w.ok(w.plainStep("cli_admin", state.StepPromote))
		w.ok(w.plainStep("cli_second", state.StepPromote))
		w.ok(w.plainStep("cli_second", state.StepPromote))
		w.wantStage("second", state.StagePromoted, "model.activate")
	}
	promote()
	w.refusedWith(w.canaryStep("cli_admin", 5), state.WrongStage)
	w.refusedWith(w.importPack(firstPack()), state.OtherPackInUse)
	w.ok(w.plainStep("cli_admin", state.StepRollback))
	w.wantStage("first", state.StageImported, "model.rollback")
	w.refusedWith(w.modelStep("cli_admin", &command.ChangeModels{Step: state.StepRetire, Pack: "first"}), state.ModelsChanged)
	promote()
	w.ok(w.plainStep("cli_admin", state.StepRetire))
	w.wantStage("second", "", "model.retire")
	w.refusedWith(w.plainStep("cli_admin", state.StepRollback), state.WrongStage)
}

func TestModelStepsNeedFourEyes(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.importPack(secondPack()))
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: admin("ten_a", "cli_second")}))
	for range 2 { // the proposer is not a second person
		w.ok(w.canaryStep("cli_admin", 5))
		w.wantStage("first", state.StageImported, "model.propose")
	}
	w.refusedWith(w.canaryStep("cli_second", 10), state.ProposalPending)
	w.refusedWith(w.plainStep("cli_second", state.StepPromote), state.ProposalPending)
	w.refusedWith(w.canaryStep("cli_second", 5), state.ApproverRelated) // the proposer has just created it

	w.ok(w.plainStep("cli_second", state.StepWithdraw))
	w.wantStage("first", state.StageImported, "model.withdraw")
	w.refusedWith(w.plainStep("cli_second", state.StepWithdraw), state.NoChange)

	w.ok(w.canaryStep("cli_admin", 5))
	w.ok(w.plainStep("cli_admin", state.StepShadow))
	if p := w.models().Proposal; p != nil {
		t.Errorf("the proposal outlived its revision: %v", p)
	}
	w.now += day + 1
	w.ok(w.canaryStep("cli_admin", 5))
	w.ok(w.canaryStep("cli_second", 5))
	w.wantStage("first", state.StageCanary, "model.canary")
	if l := w.decoded("system", w.size("system")-1); l.Actor.ID != "cli_second" || l.Data["proposed_by"] != "cli_admin" || l.Object.ID != "second" {
		t.Errorf("the event does not name both people and the pack: %+v", l)
	}
}

func TestModelProposalLapsesWithItsProposer(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.importPack(secondPack()))
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: admin("ten_a", "cli_gone")}))
	set := func(disabledNs int64, role string) {
		w.ok(w.save("usr_gone", func(p *command.SaveUser) { p.User.DisabledNs, p.User.Roles = disabledNs, []string{role} }))
	}
	set(0, state.PlatformAdmin)
	w.now += day + 1
	for _, c := range []struct {
		who   string
		leave func()
	}{
		{"cli_gone", func() {
			w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_gone"}))
		}},
		{"usr_gone", func() { set(w.now, state.PlatformAdmin); set(0, state.PlatformAdmin) }},
		{"usr_gone", func() { set(0, "reviewer") }},
	} {
		w.ok(w.plainStep(c.who, state.StepPromote))
		if w.models().Proposal == nil {
			t.Fatalf("%s could not propose", c.who)
		}
		if c.leave(); w.models().Proposal != nil {
			t.Errorf("the proposal of %s still counts", c.who)
		}
		w.ok(w.plainStep("cli_admin", state.StepPromote))
		w.wantStage("first", state.StageImported, "model.propose")
		w.ok(w.plainStep("cli_admin", state.StepWithdraw))
	}
}

func TestFoundRecordsThePack(t *testing.T) {
	w := empty(t)
	w.ok(w.command(command.Type_FOUND, "",
		&command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: command.Version, Pack: secondPack()}))
	w.wantStage("second", "", "cluster.found")
}

// modelMove takes any step of a model migration, mostly with a second person.
func (g *generator) modelMove() {
	if g.models().Other == nil || g.oneIn(10) {
		g.step(g.importPack(oneOf(g, firstPack(), secondPack(), secondPack(), &command.ModelPack{Name: "recalibrated", Model: "arc", Dimension: 4})))
		return
	}
	p := &command.ChangeModels{Step: oneOf(g, state.StepShadow, state.StepCanary, state.StepPromote, state.StepPromote, state.StepWithdraw,
		state.StepRollback, state.StepRetire)}
	switch p.Step {
	case state.StepCanary:
		p.Percent = oneOf(g, uint32(5), 10)
	case state.StepRollback:
		p.Reason = oneOf(g, "", "too slow")
	case state.StepRetire:
		p.Pack = oneOf(g, "", "", "first")
	}
	for _, who := range staff()[:oneOf(g, 1, 2, 2)] {
		g.step(g.modelStep(who, p))
	}
}

// The four-eyes check reads the settings of the administrators' tenant, which its deletion removes.
func TestDeletedTenantTakesNoModelStep(t *testing.T) {
	w := hosted(t)
	w.ok(w.importPack(secondPack()))
	w.ok(w.plainStep("cli_admin", state.StepPromote))
	w.ok(w.suspend("ten_a", false))
	w.ok(w.requestDeletion())
	w.ok(w.approveRequest())
	a := w.do(w.plainStep("cli_second", state.StepPromote))
	assert.Equal(t, string(state.NoTenant), a.Refusal, "Refusal")
}

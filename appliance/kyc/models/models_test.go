package models_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// world is an upgraded cluster that uses the built-in pack "old". It stands in for the registry, so that no models
// are loaded.
type world struct {
	*kyctest.Cluster
	*models.Service
	t         *testing.T
	missing   string // why the second node has not loaded the other pack
	away      bool   // the second node does not answer
	earlier   bool   // the second node runs an earlier release
	discarded int
}

func newWorld(t *testing.T) *world {
	w := &world{Cluster: kyctest.New(t), t: t}
	w.Service = models.New(models.Config{Store: w.Cluster.Store, Packs: loadedPacks{w}, Rollout: noTrial{},
		Estimate: func() models.Estimate { return models.Estimate{} },
		Nodes: func() []packs.NodeStatus {
			if w.earlier {
				return []packs.NodeStatus{{Node: "nod_a", Reachable: true, Status: w.loaded("")}, {Node: "nod_b", Reachable: true}}
			}
			return []packs.NodeStatus{{Node: "nod_a", Reachable: true, Status: w.loaded("")},
				{Node: "nod_b", Name: "south", Reachable: !w.away, Status: w.loaded(w.missing)}}
		}})
	return w
}

func (w *world) row() (m *command.Models) {
	w.must(w.Cluster.Store.State.View(func(v *state.View) (err error) { m, err = v.Models(); return err }))
	if m.Active == nil {
		m.Active = loadedPacks{}.Builtins()[1]
	}
	return m
}

func (w *world) loaded(missing string) packs.Status {
	m := w.row()
	return packs.Status{Active: packs.LoadState{Name: m.Active.Name, Model: m.Active.Model, Loaded: true},
		Other: packs.LoadState{Name: m.Other.GetName(), Model: m.Other.GetModel(), Loaded: missing == "", Detail: missing}}
}

type loadedPacks struct{ w *world }

func (loadedPacks) Builtins() []*command.ModelPack {
	return []*command.ModelPack{{Name: "new", Model: "sface", Dimension: 2}, {Name: "old", Model: "arc", Dimension: 4}}
}
func (p loadedPacks) Builtin(context.Context, string) (*command.ModelPack, error) {
	return p.Builtins()[0], nil
}
func (p loadedPacks) Current() (*packs.Set, error) { return &packs.Set{Row: p.w.row()}, nil }
func (p loadedPacks) Status() packs.Status         { return p.w.loaded(p.w.missing) }
func (p loadedPacks) Discard(*command.ModelPack)   { p.w.discarded++ }

// Store takes the file's content for the pack's name.
func (p loadedPacks) Store(_ context.Context, r io.Reader, _ int64, _ []byte) (*command.ModelPack, error) {
	b, err := io.ReadAll(r)
	sum := sha256.Sum256(b)
	return &command.ModelPack{Name: string(b), Model: "own", Dimension: 2, Sha256: sum[:], Blobs: []string{p.w.Cluster.Store.NewID(id.Evidence)}}, err
}

type noTrial struct{}

func (noTrial) Statistics() (*models.Statistics, error)               { return &models.Statistics{}, nil }
func (noTrial) DryRun(context.Context) ([]models.TenantDryRun, error) { return nil, nil }

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func admin(name string) access.Caller {
	return kyctest.Caller(kyctest.Bank, name, access.PlatformAdmin)
}

func (w *world) importPack(from models.Source) error {
	return w.Import(w.t.Context(), admin("anna"), from, func(string) (*proposal.Idempotency, error) { return nil, nil })
}

func (w *world) take(who, step string) error {
	return w.Take(w.t.Context(), admin(who), models.Step{Name: step, Pack: w.row().Other.GetName()}, nil)
}

// refused checks that err is a problem whose detail or advice has all the words.
func (w *world) refused(err error, words ...string) {
	w.t.Helper()
	var p *problem.Problem
	if !errors.As(err, &p) {
		w.t.Fatalf("got %v, want a problem with %q", err, words)
	}
	for _, word := range words {
		if !strings.Contains(p.Detail+" "+p.Advice(), word) {
			w.t.Errorf("%q, %q lacks %q", p.Detail, p.Advice(), word)
		}
	}
}

// want checks the stage and the advice, and returns the status.
func (w *world) want(stage, next string) *models.Status {
	w.t.Helper()
	s, err := w.Status(w.t.Context())
	w.must(err)
	if s.Stage != stage || !strings.Contains(s.Next, next) {
		w.t.Errorf("stage %q, next %q; want %q, %q", s.Stage, s.Next, stage, next)
	}
	return s
}

func TestStatusLeadsThroughTheMigration(t *testing.T) {
	w := newWorld(t)
	w.want("", "models import new")
	w.refused(w.take("anna", state.StepPromote), "no model migration")
	w.missing = "too little memory"
	w.must(w.importPack(models.Source{Name: "new"}))
	s := w.want(state.StageImported, "loaded on south")
	assert.Equal(t, w.missing, s.Nodes[1].Other.Detail, "Nodes[1].Other.Detail")
	assert.Empty(t, s.Recommendation, "Recommendation")
	w.refused(w.take("anna", state.StepCanary), "not loaded on south")
	w.refused(w.take("anna", state.StepRollback), "models retire new")
	w.refused(w.take("anna", state.StepWithdraw), "no canary or promotion is proposed")

	w.away = true // a node that is down holds nothing up
	w.want(state.StageImported, "models shadow")
	w.must(w.take("anna", state.StepShadow))
	w.want(state.StageShadow, "models canary")
	w.refused(w.Take(t.Context(), admin("anna"), models.Step{Name: state.StepCanary, Percent: 11}, nil), "between 5 and 10")
	w.must(w.Take(t.Context(), admin("anna"), models.Step{Name: state.StepCanary, Percent: 10, Budget: time.Second}, nil))
	w.want(state.StageShadow, "another platform administrator")
	w.refused(w.take("ben", state.StepPromote), "10 % of the sessions", "withdraw")
	w.must(w.take("ben", state.StepCanary))
	if s := w.want(state.StageCanary, "promote --dry-run"); s.CanaryPercent != 10 || s.CanaryBudgetNs != int64(time.Second) {
		t.Errorf("the approval did not take the proposed values: %v", s.Models)
	}
	w.refused(w.take("anna", state.StepRetire), "end the canary first")

	_, seen, err := w.DryRun(t.Context())
	w.must(err)
	w.must(w.take("anna", state.StepRollback))
	w.refused(w.Take(t.Context(), admin("anna"), models.Step{Name: state.StepPromote, Revision: seen}, nil), "changed in the meantime")
	w.must(w.take("anna", state.StepPromote))
	w.must(w.take("ben", state.StepPromote))
	w.want(state.StagePromoted, "models retire")
	w.refused(w.importPack(models.Source{Name: "old"}), "there can only be two")
	w.must(w.take("anna", state.StepRetire))
	s = w.want("", "nothing")
	assert.Equal(t, "new", s.Active.Name, "Active.Name")
	assert.Empty(t, s.Recommendation, "Recommendation")
}

func TestLoneAdministratorIsToldHowToFindAnApprover(t *testing.T) {
	w := newWorld(t)
	w.Do(command.Type_CREATE_CLIENT, kyctest.Bank, &command.CreateClient{Client: &command.Client{Id: "cli_ben", Tenant: kyctest.Bank}})
	w.must(w.importPack(models.Source{Name: "new"}))
	w.must(w.take("admin", state.StepPromote)) // who has created ben
	w.refused(w.take("ben", state.StepPromote), "another platform administrator")
	w.Advance(25 * time.Hour)
	w.must(w.take("ben", state.StepPromote))
	w.want(state.StagePromoted, "retire")
}

func TestRepeatedRequests(t *testing.T) {
	w := newWorld(t)
	w.refused(w.importPack(models.Source{}), "either")
	w.refused(w.importPack(models.Source{File: strings.NewReader("old")}), "same name")
	for range 2 {
		w.must(w.importPack(models.Source{File: strings.NewReader("own")}))
	}
	w.refused(w.importPack(models.Source{File: strings.NewReader("third")}), "two model packs")
	if w.discarded != 3 {
		t.Errorf("%d of the 3 unused files were deleted", w.discarded)
	}
	w.must(w.take("anna", state.StepShadow))
	key := sha256.Sum256(nil)
	for range 2 { // without the key, the second rollback would be refused
		w.must(w.Take(t.Context(), admin("anna"), models.Step{Name: state.StepRollback}, &proposal.Idempotency{Key: key[:], Request: key[:]}))
	}
	w.want(state.StageImported, "")
}

func TestAlarms(t *testing.T) {
	w := newWorld(t)
	var watcher models.Watcher
	after := func(d time.Duration) models.Alarms {
		w.Advance(d)
		a, err := watcher.Check(w.Service)
		w.must(err)
		return a
	}
	w.must(w.importPack(models.Source{Name: "new"}))
	w.must(w.take("anna", state.StepCanary))
	w.must(w.take("ben", state.StepCanary))
	revision := w.row().Revision
	for range 2 { // two nodes notice the fault
		w.must(models.RollBackCanary(t.Context(), w.Cluster.Store.Proposer, revision, "too slow"))
	}
	assert.Regexp(t, `^new at 2\S+: too slow$`, after(0).RolledBack, "alarm after the rollback")
	w.want(state.StageShadow, "cause of the rollback")
	w.must(w.take("anna", state.StepRetire))

	w.enrol()
	w.must(w.importPack(models.Source{Name: "new"}))
	w.refused(w.take("anna", state.StepPromote), "1 of 1 stored faces")
	w.missing = "too little memory"
	if a := after(time.Minute); a != (models.Alarms{}) {
		t.Errorf("too early: %+v", a)
	}
	a := after(time.Hour)
	assert.Contains(t, a.Stalled, "waiting")
	assert.Equal(t, "new: too little memory", a.NotLoaded, "NotLoaded")
	w.must(w.take("anna", state.StepRetire))
	if a := after(0); a != (models.Alarms{}) {
		t.Errorf("after the migration was abandoned: %+v", a)
	}
}

// enrol stores a customer's face with a template of the pack "old".
func (w *world) enrol() (subject string) {
	subject = w.Cluster.Store.NewID(id.Subject)
	session := w.Cluster.Store.NewID(id.Session)
	w.CreateSession(subject, session)
	w.Submit(session)
	w.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved,
		Result:   &command.Result{Session: session, Summary: []byte("x"), Detail: []byte("x")},
		Template: &command.Template{Session: session, Model: "arc", Sealed: []byte("x")}})
	return subject
}

func TestRetireWithAFaceThatWouldBeLost(t *testing.T) {
	w := newWorld(t)
	subject := w.enrol()
	var noPicture *command.RecomputeTemplates
	w.must(w.importPack(models.Source{Name: "new"}))
	w.must(w.Cluster.Store.State.View(func(v *state.View) error {
		faces, next, err := v.WaitingFaces(kyctest.Bank)
		if err == nil {
			next.Faces = []*command.Recomputed{{Enrolled: faces[0].Index}} // it has no picture
			noPicture = next
		}
		return err
	}))
	w.Do(command.Type_RECOMPUTE_TEMPLATES, kyctest.Bank, noPicture)
	w.must(w.take("anna", state.StepPromote))
	w.must(w.take("ben", state.StepPromote))
	retire := func(pack string, faces uint64) error {
		return w.Take(t.Context(), admin("anna"), models.Step{Name: state.StepRetire, Pack: pack, Faces: faces}, nil)
	}
	w.refused(retire("", 1), "name the pack")
	w.refused(retire("new", 1), "new is active, and only old can be retired")

	w.Do(command.Type_SET_HOLD, kyctest.Bank, &command.SetHold{Hold: &command.Hold{Object: subject}})
	w.want(state.StagePromoted, "keep old until the legal holds")
	w.refused(retire("old", 1), "legal hold that only old can find: 1")
	w.Do(command.Type_CLEAR_HOLD, kyctest.Bank, &command.ClearHold{Object: subject})

	w.want(state.StagePromoted, "retire old --lose-faces 1")
	w.refused(retire("old", 0), "for good: 1", "retire old --lose-faces 1")
	w.must(retire("old", 1))
	if s := w.want("", "nothing"); s.Retired != "old" || s.FacesLost != 1 {
		t.Errorf("the status does not say what was dropped: %v", s.Models)
	}
}

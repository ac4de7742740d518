package faces_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// migration is a world whose tenant home goes through model migrations.
type migration struct {
	*world
	r      *rand.Rand
	k      *testManager
	people map[uint64]*enrolledFace
	next   uint64
}

// enrolledFace is what the test knows of a person's face.
type enrolledFace struct {
	id, subject string
	hasPicture  bool
}

func testPacks() []*command.ModelPack {
	return []*command.ModelPack{{Name: "first", Model: model, Dimension: dimension}, {Name: "second", Model: "sface", Dimension: 96},
		{Name: "third", Model: "aura", Dimension: 160}}
}

// templateBy returns a person's face in a pack's template space.
func templateBy(p *command.ModelPack, person uint64) face.Template {
	return face.Template{Model: p.Model, Vector: specimen.NewTemplateGenerator(uint64(p.Dimension), int(p.Dimension)).Template(person, 0)}
}

func newMigration(t testing.TB, seed uint64) *migration {
	m := &migration{world: foundedAt(t, command.Version), r: rand.New(rand.NewPCG(seed, 35)), people: map[uint64]*enrolledFace{}}
	m.restart()
	return m
}

func (m *migration) view(do func(v *state.View) error) {
	m.t.Helper()
	if err := m.state.View(do); err != nil {
		m.t.Fatal(err)
	}
}

// packs returns the packs in use, the active one first.
func (m *migration) packs() (all []*command.ModelPack, row *command.Models) {
	m.view(func(v *state.View) (err error) { row, err = v.Models(); return err })
	if row.Active == nil {
		return testPacks()[:1], row
	}
	return slices.DeleteFunc([]*command.ModelPack{row.Active, row.Other}, func(p *command.ModelPack) bool { return p == nil }), row
}

func (m *migration) restart() {
	if m.k != nil {
		m.k.Close(context.Background())
	}
	m.k = m.loaded(func(c *faces.ManagerConfig) {
		c.Spaces = func() (all []faces.Space, err error) {
			packs, _ := m.packs()
			for _, p := range packs {
				all = append(all, faces.Space{Model: p.Model, Dimension: int(p.Dimension), Calibration: calibration()})
			}
			return all, nil
		}
	})
}

// do applies a command, and returns its refusal.
func (m *migration) do(typ command.Type, tenant, actor string, p proto.Message) string {
	m.add(typ, tenant, "model.import", p)
	m.log[len(m.log)-1].Actor.Id = actor
	return m.try()
}

func (m *migration) importPack(p *command.ModelPack) string {
	return m.do(command.Type_IMPORT_PACK, "", "cli_a", &command.ImportPack{Pack: p, Active: testPacks()[0]})
}

// step takes a step of the migration, with four eyes where it needs them.
func (m *migration) step(step string) (refusal string) {
	_, row := m.packs()
	p, actors := &command.ChangeModels{Step: step, Revision: row.Revision, Tenant: home, Pack: row.Other.GetName(), Faces: 1 << 20}, []string{"cli_a"}
	if step == state.StepCanary {
		p.Percent = state.MaxCanaryPercent
	}
	if step == state.StepCanary || step == state.StepPromote {
		actors = append(actors, "cli_b")
	}
	for _, actor := range actors {
		refusal = m.do(command.Type_CHANGE_MODELS, "", actor, p)
	}
	return refusal
}

// enrolNew enrols a new person in a list, with the templates of some packs.
func (m *migration) enrolNew(list string, hasPicture bool, packs ...*command.ModelPack) {
	m.next++
	f, second := &enrolledFace{session(m.next), subject(m.next), hasPicture}, face.Template{}
	if len(packs) > 1 {
		second = templateBy(packs[1], m.next)
	}
	var wrapped []byte
	if list == state.FaceListBlocklist {
		f.id = blocked(m.next)
		_, wrapped = m.person(home, f.subject)
	} else {
		m.submitted(home, f.id, f.subject)
	}
	row, err := faces.SealTemplates(m.world.people[home+f.subject], f.id, templateBy(packs[0], m.next), second)
	if err != nil {
		m.t.Fatal(err)
	}
	if list == state.FaceListBlocklist {
		m.add(command.Type_BLOCK, home, "blocklist.add", &command.Block{Template: row,
			Blocked: &command.Blocked{Id: f.id, Tenant: home, Subject: f.subject, CreatedNs: m.now()},
			Subject: &command.Subject{Id: f.subject, Tenant: home, Key: wrapped, CreatedNs: m.now()}})
	} else {
		outcome := map[string]string{state.FaceListSubjects: state.Approved, state.FaceListApplicants: state.Rejected}[list]
		m.add(command.Type_COMPLETE, home, "decision.make", &command.Complete{Session: f.id, Attempt: 1, Outcome: outcome, Template: row,
			Result: &command.Result{Session: f.id}, Searched: 1 << 62, SearchedApplicants: 1<<64 - 1})
	}
	m.people[m.next] = f
}

// recompute recomputes up to limit faces, and reports whether any waited.
func (m *migration) recompute(limit int) bool {
	var waiting []state.WaitingFace
	var cmd *command.RecomputeTemplates
	m.view(func(v *state.View) (err error) { waiting, cmd, err = v.WaitingFaces(home); return err })
	if cmd == nil {
		return false
	}
	if len(waiting) > limit {
		waiting, cmd.Until = waiting[:limit], waiting[limit-1].Index
	}
	packs, _ := m.packs()
	for _, f := range waiting {
		var person uint64
		if _, err := fmt.Sscanf(f.Subject, "sub_%d", &person); err != nil {
			m.t.Fatal(err)
		}
		one := &command.Recomputed{Enrolled: f.Index}
		for _, p := range packs {
			if m.people[person].hasPicture && !state.HasModel(f.Enrolment, p.Model) {
				e, err := faces.SealEmbedding(m.world.people[home+f.Subject], f.Id, templateBy(p, person))
				if err != nil {
					m.t.Fatal(err)
				}
				one.Templates = append(one.Templates, e)
			}
		}
		cmd.Faces = append(cmd.Faces, one)
	}
	require.Empty(m.t, m.do(command.Type_RECOMPUTE_TEMPLATES, home, "nod_a", cmd), "refusal")
	return true
}

func (m *migration) remove(person uint64) {
	if f := m.people[person]; strings.HasPrefix(f.id, "blk_") {
		m.unblock(home, f.id)
	} else {
		m.erase(home, f.subject)
	}
	delete(m.people, person)
	if err := m.k.SyncRemoval(home); err != nil {
		m.t.Fatal(err)
	}
}

// retire retires the other pack, and forgets exactly the faces that the progress said would be lost.
func (m *migration) retire() {
	packs, _ := m.packs()
	var lost []uint64
	m.view(func(v *state.View) error {
		for person, f := range m.people {
			if row, err := v.Template(home, f.id); err != nil || state.SealedTemplate(row, packs[0].Model) == nil {
				lost = append(lost, person)
			}
		}
		p, _, err := v.TemplateProgress()
		if err == nil && int(p.NeedOther+p.BlockedNeedOther) != len(lost) {
			m.t.Fatalf("%+v, but %d faces need the other pack", p, len(lost))
		}
		return err
	})
	slices.Sort(lost)
	for _, person := range lost {
		if strings.HasPrefix(m.people[person].id, "blk_") {
			if refusal := m.step(state.StepRetire); refusal == "" {
				m.t.Fatalf("retired a pack that %s needs", m.people[person].id)
			}
			m.remove(person)
		}
	}
	if m.step(state.StepRetire) == "" {
		for _, person := range lost {
			delete(m.people, person)
		}
	}
}

// search searches for a person as a verification does that packs[0] decides.
func (m *migration) search(person uint64, packs ...*command.ModelPack) *faces.Result {
	m.t.Helper()
	probe := faces.Probe{Template: templateBy(packs[0], person)}
	if len(packs) > 1 {
		probe.Second = func() face.Template { return templateBy(packs[1], person) }
	}
	f, err := m.k.Manager.Identify(m.t.Context(), home, "sub_x", probe)
	if err != nil {
		m.t.Fatal(err)
	}
	return f
}

// wantAllFound checks that every face is found exactly once whichever pack decides, and that a search without the second
// template finds a face or admits that it could not compare it.
func (m *migration) wantAllFound() {
	m.t.Helper()
	tally := func(f *faces.Result, id string) (found, compared, others int) {
		for _, l := range []*measurement.ListResult{&f.Subjects, &f.Blocklist, f.Applicants} {
			compared, others = compared+l.Compared, others+l.Others
			for _, c := range l.Candidates {
				if c.ID == id && c.Similarity > 0.999 {
					found++
				}
			}
		}
		return found, compared, others
	}
	packs, row := m.packs()
	for range packs {
		for person, f := range m.people {
			if found, compared, others := tally(m.search(person, packs...), f.id); found != 1 || compared != len(m.people) || others != 0 {
				m.t.Fatalf("%v: %s found %s %d times, compared %d of %d faces, and not %d", row, packs[0].Name, f.id, found, compared, len(m.people), others)
			}
			if found, compared, others := tally(m.search(person, packs[0]), f.id); found+others == 0 || compared+others != len(m.people) {
				m.t.Fatalf("%v: %s alone found %s %d times, compared %d faces, and not %d", row, packs[0].Name, f.id, found, compared, others)
			}
		}
		slices.Reverse(packs)
	}
	r, err := m.k.Verify(m.t.Context(), home)
	require.NoError(m.t, err)
	require.True(m.t, r.OK(), "OK: %+v", r)
}

func (m *migration) wantConsistent() {
	m.t.Helper()
	findings, err := m.state.Check(m.t.Context(), nil, nil)
	// The world's events name no object.
	findings = slices.DeleteFunc(findings, func(f state.Finding) bool { return strings.Contains(fmt.Sprint(f), "the audit log has no") })
	require.NoError(m.t, err)
	require.Empty(m.t, findings, "findings")
}

func (m *migration) randomMove() {
	packs, row := m.packs()
	switch n := m.r.IntN(24); {
	case n < 6:
		if row.Stage == state.StageCanary && m.r.IntN(2) == 0 {
			slices.Reverse(packs)
		}
		list := []string{state.FaceListSubjects, state.FaceListSubjects, state.FaceListApplicants, state.FaceListBlocklist}[m.r.IntN(4)]
		m.enrolNew(list, m.r.IntN(4) > 0, packs[:1+m.r.IntN(len(packs))]...)
		m.flush()
	case n < 8:
		if person := 1 + m.r.Uint64N(m.next+1); m.people[person] != nil {
			m.remove(person)
		}
	case n == 8:
		m.restart()
	case len(packs) == 1:
		m.importPack(testPacks()[m.r.IntN(3)])
	case n < 14:
		m.recompute(1 + m.r.IntN(3))
	case n < 16:
		for m.recompute(state.MaxRecomputed) {
		}
		m.step([]string{state.StepCanary, state.StepPromote}[n-14])
	case n < 22:
		m.step([]string{state.StepShadow, state.StepCanary, state.StepPromote, state.StepPromote, state.StepRollback, state.StepRollback}[n-16])
	default:
		m.retire()
	}
}

// At every moment of any sequence of migrations, every enrolled face is found. The galleries do not see every
// state, like those of a node that catches up.
func TestNoGapDuringMigrations(t *testing.T) {
	testtier.Full(t)
	for seed := range uint64(testtier.Sweep(2, 200)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newMigration(t, seed)
			for range 80 {
				for range []int{1, 1, 1, 6}[m.r.IntN(4)] {
					m.randomMove()
				}
				m.wantAllFound()
			}
			m.wantConsistent()
		})
	}
}

// With more faces than one entry handles: both models' snapshots are used after a restart, an erasure deletes both, and
// a face that was given up does not make uniqueness unavailable while the old templates are being deleted.
func TestLargeMigration(t *testing.T) {
	m, packs := newMigration(t, 0), testPacks()[:2]
	const n = 300
	for i := range n {
		m.enrolNew(state.FaceListSubjects, i != n-1, packs[0])
	}
	m.flush()
	m.importPack(packs[1])
	for m.recompute(state.MaxRecomputed) {
	}
	require.Empty(t, m.step(state.StepPromote), "refusal")
	files := func() int { all, _ := os.ReadDir(m.dir); return len(all) }
	m.restart()
	m.restart()
	if log := m.k.log.String(); files() != 4 || strings.Contains(log, unusable) {
		t.Fatalf("%d snapshot files; the log says %s", files(), log)
	}
	if l := m.search(n, packs[1], packs[0]).Subjects; l.Fallback != 1 || l.Candidates[0].ID != session(n) || l.Candidates[0].Model != model {
		t.Errorf("the face without a picture: %+v", l)
	}
	m.remove(1)
	if templates, _ := m.k.Size(); files() != 0 || templates != 2*(n-1)-1 {
		t.Errorf("after an erasure: %d snapshot files, %d templates", files(), templates)
	}
	m.retire()
	if refusal := m.importPack(packs[0]); refusal != string(state.OldTemplatesLeft) {
		t.Errorf("an import during the clean-up: %q", refusal)
	}
	for _, then := range []func(){func() {}, m.restart, func() { m.do(command.Type_TICK, "", "nod_a", &command.Tick{}) }} {
		then()
		l := m.search(2, packs[1]).Subjects
		if templates, _ := m.k.Size(); l.Compared != n-2 || l.Others != 0 || l.Candidates[0].ID != session(2) || templates != n-2 {
			t.Errorf("%+v, %d templates in memory", l, templates)
		}
		m.wantConsistent()
	}
	if refusal := m.importPack(packs[0]); refusal != "" {
		t.Errorf("an import after the clean-up: %q", refusal)
	}
}

// A face of an unknown model that is recomputed between a verification's two searches is compared after all.
func TestRecomputedBetweenSearches(t *testing.T) {
	m, packs := newMigration(t, 0), testPacks()
	m.enrolNew(state.FaceListSubjects, true, packs[2])
	m.flush()
	m.importPack(packs[1])
	was := m.search(1, packs[0], packs[1])
	m.recompute(1)
	is, err := m.k.UpdateSearch(t.Context(), home, "sub_x", templateBy(packs[0], 1), was)
	if err != nil || was.Subjects.Others != 1 || is.Subjects.Others != 0 || len(is.Subjects.Candidates) != 1 {
		t.Errorf("before: %+v, after: %+v, %v", was, is, err)
	}
}

// Recomputed faces that arrive between new ones are merged into one gallery, which a snapshot can hold.
func TestRunsAreMerged(t *testing.T) {
	m, packs := newMigration(t, 0), testPacks()[:2]
	for range 3 {
		m.enrolNew(state.FaceListSubjects, true, packs[0])
	}
	m.flush()
	m.importPack(packs[1])
	m.enrolNew(state.FaceListSubjects, true, packs...)
	m.flush()
	for _, want := range []int{2, 1} {
		m.wantAllFound()
		m.recompute(2)
		if runs, err := m.k.MergeRuns(t.Context(), home); err != nil || runs != want {
			t.Fatalf("%d runs, want %d: %v", runs, want, err)
		}
	}
	m.wantAllFound()
}

func TestVerifyReportsBothModels(t *testing.T) {
	m, packs := newMigration(t, 1), testPacks()
	m.enrolNew(state.FaceListBlocklist, false, packs[0])
	m.importPack(packs[1])
	m.enrolNew(state.FaceListBlocklist, false, packs[0], packs[1])
	for m.recompute(10) {
	}
	require.Empty(t, m.step(state.StepPromote), "refusal")
	want := faces.Report{Templates: 2, Others: 1, OtherModel: packs[0].Model, OtherTemplates: 2, Fallback: 1}
	r, err := m.k.Verify(t.Context(), home)
	require.NoError(t, err)
	assert.Equal(t, want, *r, "Verify")
}

package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) progress() (p *state.TemplateProgress) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		p, _, err = v.TemplateProgress()
		must(w.t, err)
	})
	return p
}

// recomputation returns the outcome for ten_a's next waiting faces, or nil if there are none.
func (w *world) recomputation(hasPicture func(id string) bool) (p *command.RecomputeTemplates) {
	w.view(func(v *state.View) {
		faces, next, err := v.WaitingFaces("ten_a")
		must(w.t, err)
		m, err := v.Migration()
		must(w.t, err)
		for _, f := range faces {
			one := &command.Recomputed{Enrolled: f.Index}
			if hasPicture(f.Id) {
				one.Templates = []*command.Embedding{{Model: m.Previous, Sealed: []byte("again")}, {Model: m.Next, Sealed: []byte("again")}}
			}
			next.Faces = append(next.Faces, one)
		}
		p = next
	})
	return p
}

func (w *world) recompute(p *command.RecomputeTemplates) *command.Command {
	return w.command(command.Type_RECOMPUTE_TEMPLATES, "ten_a", p)
}

// recomputeMove recomputes some faces, now and then with another move between reading and committing them.
func (g *generator) recomputeMove() {
	for range oneOf(g, 1, 2, 3) {
		p := g.recomputation(func(string) bool { return !g.oneIn(4) })
		if p == nil {
			return
		}
		if len(p.Faces) > 1 && g.oneIn(3) {
			p.Faces, p.Until = p.Faces[:1], p.Faces[0].Enrolled
		}
		if g.oneIn(3) {
			oneOf(g, g.erasure, g.caseMove, g.modelMove, g.blocklistMove)()
		}
		for range oneOf(g, 1, 1, 1, 2) {
			g.step(g.recompute(p))
		}
	}
}

// usePacks gives a new face the active pack's template, and mostly the other's too.
func (g *generator) usePacks(t *command.Template) {
	m := g.models()
	if t == nil || m.Active == nil || g.oneIn(20) {
		return
	}
	if t.Model = m.Active.Model; m.Other != nil && m.Other.Model != t.Model && !g.oneIn(4) {
		t.Second = &command.Embedding{Model: m.Other.Model, Sealed: []byte("sealed")}
	}
}

func TestRecomputeAndRetire(t *testing.T) {
	w := foundedAt(t, command.Version)
	for _, id := range []string{"ses_1", "ses_2", "ses_3", "ses_4"} {
		w.collected(id)
		w.ok(w.submit(id))
	}
	for _, id := range []string{"ses_1", "ses_2", "ses_3"} {
		w.ok(w.complete(id, 1, state.Approved))
	}
	w.ok(w.block("blk_1", ""))
	w.ok(w.importPack(secondPack()))
	want := func(p state.TemplateProgress) {
		t.Helper()
		if got := w.progress(); *got != p {
			t.Fatalf("%+v, want %+v", got, p)
		}
	}
	want(state.TemplateProgress{Faces: 4, Waiting: 4})
	w.refusedWith(w.plainStep("cli_a", state.StepPromote), state.Recomputing)

	p := w.recomputation(func(id string) bool { return id == "ses_1" || id == "ses_2" })
	skipping := proto.CloneOf(p)
	skipping.Faces = skipping.Faces[1:]
	w.refusedWith(w.recompute(skipping), state.Malformed)
	w.ok(w.command(command.Type_ERASE_SUBJECT, "ten_a", &command.EraseSubject{Subject: "sub_ses_2", Reason: "withdrawn"}))
	w.ok(w.recompute(p))
	w.refusedWith(w.recompute(p), state.StaleAttempt)
	want(state.TemplateProgress{Faces: 3, Done: 1, WithoutPicture: 2, BlockedWithoutPicture: 1})

	w.ok(w.plainStep("cli_a", state.StepPromote))
	w.ok(w.plainStep("cli_b", state.StepPromote))
	late := decoded[command.Complete](t, w.complete("ses_4", 1, state.Approved))
	late.Pack = firstPack().Name
	w.refusedWith(w.command(command.Type_COMPLETE, "ten_a", late), state.ModelsChanged)

	retire := func(faces uint64) *command.Command {
		return w.modelStep("cli_a", &command.ChangeModels{Step: state.StepRetire, Faces: faces})
	}
	w.refusedWith(retire(1), state.BlocklistNeedsPack)
	w.ok(w.command(command.Type_UNBLOCK, "ten_a", &command.Unblock{Blocked: "blk_1"}))
	w.ok(w.command(command.Type_SET_HOLD, "ten_a", &command.SetHold{Hold: &command.Hold{Object: "sub_ses_3"}}))
	want(state.TemplateProgress{Faces: 2, Done: 1, WithoutPicture: 1, NeedOther: 1, HeldNeedOther: 1})
	w.refusedWith(retire(1), state.OnHold)
	w.ok(w.command(command.Type_CLEAR_HOLD, "ten_a", &command.ClearHold{Object: "sub_ses_3"}))
	w.refusedWith(retire(0), state.FacesNeedPack)
	w.ok(retire(1))
	w.wantStage("second", "", "model.retire")
	w.refusedWith(w.recompute(p), state.ModelsChanged)
	w.refusedWith(w.block("blk_2", ""), state.ModelsChanged)

	late.Pack, late.Template.Model, late.Template.Second = "second", "sface", &command.Embedding{Model: "arc", Sealed: []byte("sealed")}
	w.ok(w.command(command.Type_COMPLETE, "ten_a", late))
	w.view(func(v *state.View) {
		for id, kept := range map[string]bool{"ses_1": true, "ses_2": false, "ses_3": false, "ses_4": true} {
			row, err := v.Template("ten_a", id)
			assert.Equal(t, kept, err == nil, "%s: whether Template succeeds: %v", id, err)
			if kept {
				assert.Equal(t, "sface", row.Model, "%s: row.Model", id)
				assert.Nil(t, row.Second, "%s: row.Second", id)
			}
		}
	})
}

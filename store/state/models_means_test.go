package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// meansOfAll returns a command that gives the first faces of ten_a a mean by each of their models.
func (w *world) meansOfAll(sealed string) *command.Command {
	p := &command.AddMeans{}
	w.view(func(v *state.View) {
		all, err := v.Enrolments("ten_a", 0, state.MaxRecomputed)
		must(w.t, err)
		for _, e := range all {
			means := []*command.Mean{{Model: e.Model, Sealed: []byte(sealed)}, {Model: e.Second, Sealed: []byte(sealed)}}
			p.Faces = append(p.Faces, &command.FaceMeans{Enrolled: e.Index, Means: means})
		}
	})
	return w.command(command.Type_ADD_MEANS, "ten_a", p)
}

// meansMove adds means, now and then with another move between reading the faces and committing them.
func (g *generator) meansMove() {
	if !g.knows(9) {
		return
	}
	c := g.meansOfAll(oneOf(g, "", "sealed"))
	g.step(c)
	if g.oneIn(3) {
		late := decoded[command.AddMeans](g.t, c)
		oneOf(g, g.erasure, g.caseMove, g.modelMove)()
		g.step(g.command(command.Type_ADD_MEANS, "ten_a", late))
	}
}

func TestMeansFollowTheirTemplates(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	w.ok(w.block("blk_1", ""))
	want := func(id string, isComplete bool, means ...string) {
		t.Helper()
		w.view(func(v *state.View) {
			row, err := v.Template("ten_a", id)
			must(t, err)
			e, err := v.Enrolment("ten_a", row.Enrolled)
			must(t, err)
			var got []string
			for _, m := range row.Means {
				got = append(got, string(m.Sealed))
			}
			assert.Equal(t, means, got, "the means of %s", id)
			assert.Equal(t, isComplete, e.HasMeans, "whether %s has all its means", id)
		})
	}

	w.ok(w.meansOfAll("first"))
	w.ok(w.meansOfAll("again"))
	want("ses_1", true, "first")
	want("blk_1", false)

	w.ok(w.importPack(secondPack()))
	w.ok(w.recompute(w.recomputation(func(string) bool { return true })))
	want("ses_1", false, "first")
	w.ok(w.meansOfAll("second"))
	want("ses_1", true, "first", "second")

	w.ok(w.plainStep("cli_a", state.StepRetire))
	want("ses_1", true, "first")
}

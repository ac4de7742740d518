package face_test

import (
	"slices"
	"testing"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

func defectOf(t *testing.T, a *face.Analyser, p *picture.Picture) face.Defect {
	t.Helper()
	v, err := a.AssessVisibility(ctx, p, largest(t, a, p))
	if err != nil {
		t.Fatal(err)
	}
	return v.Defect()
}

// earlierOwnPack returns a pack as 0.4.0 built it: with 68 landmarks and a pose model, but neither mesh nor visibility model.
func earlierOwnPack(t *testing.T) *pack.Pack {
	p := *enginetest.Packs(t)[1]
	pose := *p.Find(pack.FaceMesh)[0]
	pose.Task = "face-pose"
	isRecent := func(m pack.Model) bool { return m.Task == pack.FaceMesh || m.Task == pack.FaceVisibility }
	p.Models = append(slices.DeleteFunc(slices.Clone(p.Models), isRecent), pose)
	file, err := p.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	own, err := pack.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	return own
}

func TestVisibilityWithEveryPack(t *testing.T) {
	p := sample(t, "obama2")
	var at specimen.Landmarks
	for i, point := range largest(t, enginetest.Shared(t).Faces, p).Landmarks {
		at[i] = point
	}
	for _, with := range append(enginetest.Packs(t), earlierOwnPack(t)) {
		e, err := enginetest.Shared(t).WithPack(with)
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		for i, c := range []struct {
			picture *picture.Picture
			want    face.Defect
		}{
			{p, ""}, {p.Rotate(2), ""}, {specimen.WithMask(p, at), face.Masked}, {specimen.WithDarkGlasses(p, at), face.DarkGlasses},
			{specimen.InGrey(p, [3]float32{1, 1, 1}), face.Grey}, {specimen.InGrey(p, [3]float32{1, 0.8, 0.6}), face.Grey},
		} {
			if got := defectOf(t, e.Faces, c.picture); got != c.want {
				t.Errorf("%s, picture %d: %q, want %q", with.Name(), i, got, c.want)
			}
		}
	}
}

// A migration stores the other pack's template of a face that the deciding pack has found.
func TestTemplateDoesNotDependOnTheFinder(t *testing.T) {
	newest := enginetest.Shared(t)
	earlier, err := newest.WithPack(enginetest.Packs(t)[1])
	if err != nil {
		t.Fatal(err)
	}
	defer earlier.Close()
	p := sample(t, "obama2")
	for _, by := range [][2]*face.Analyser{{newest.Faces, earlier.Faces}, {earlier.Faces, newest.Faces}} {
		got, err := by[0].Embed(ctx, p, largest(t, by[1], p))
		if want := template(t, by[0], p); err != nil || !slices.Equal(got.Vector, want.Vector) {
			t.Errorf("%s: another template, %v", want.Model, err)
		}
	}
}

package face_test

import (
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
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
	testtier.Full(t)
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
			{specimen.WithClearGlasses(p, at), ""}, {specimen.WithClothMask(p, at), face.Masked},
			{specimen.InGrey(p, [3]float32{1, 1, 1}), face.Grey}, {specimen.InGrey(p, [3]float32{1, 0.8, 0.6}), face.Grey},
		} {
			if got := defectOf(t, e.Faces, c.picture); got != c.want {
				t.Errorf("%s, picture %d: %q, want %q", with.Name(), i, got, c.want)
			}
		}
	}
}

// withOwnVisibility returns a pack whose visibility model does not look at the whole picture.
func withOwnVisibility(t *testing.T) *pack.Pack {
	p := *enginetest.Packs(t)[0]
	p.Models = slices.Clone(p.Models)
	p.Find(pack.FaceVisibility)[0].Outputs = []string{"output"}
	return &p
}

func TestScreenInViewFailsWithEveryPack(t *testing.T) {
	testtier.Full(t)
	person := sample(t, "obama2")
	w, h := float64(person.Width), float64(person.Height) // the layer often misses a monitor that a busy picture fills
	screen := specimen.OnMonitor(person.Extract(800, 560, picture.Crop(w/2-h, -0.2*h, 2*h, 1.4*h, 800, 560), picture.Replicate))
	for i, with := range append(enginetest.Packs(t), earlierOwnPack(t), withOwnVisibility(t)) {
		e, err := enginetest.Shared(t).WithPack(with)
		require.NoError(t, err)
		defer e.Close()
		for p, want := range map[*picture.Picture]face.Verdict{person: face.Live, person.Rotate(1): face.Live, screen: face.Unsure} {
			l, err := e.Faces.ConcludeLiveness(ctx, p, largest(t, e.Faces, p), face.Liveness{Live: 1, Verdict: face.Live, Threshold: 0.7}, nil)
			require.NoError(t, err)
			assert.Equal(t, want, l.Verdict, "pack %d: the verdict of %+v", i, l)
		}
	}
}

func TestCopiedVisibilityModelIsReplaced(t *testing.T) {
	own := withOwnVisibility(t)
	own.Find(pack.FaceVisibility)[0].SHA256 = "5b687908cee31213fd1c1cd33eaadceea06cc46fe5c03c0ddd00e48c5360dae1"
	e, err := enginetest.Shared(t).WithPack(own)
	require.NoError(t, err)
	defer e.Close()
	assert.True(t, e.Pack().Find(pack.FaceVisibility)[0].SeesScene(), "want the built-in model in a pack that 0.5.0 has built")
}

func TestTiltedHeadIsAligned(t *testing.T) {
	a, p := enginetest.Shared(t).Faces, sample(t, "obama2")
	upright, centre := template(t, a, p), largest(t, a, p).Box.Centre()
	for _, degrees := range []float64{-50, 40, 60} {
		tilted := p.Extract(p.Width, p.Height, picture.Rotation(degrees*math.Pi/180, centre[0], centre[1]), picture.Replicate)
		c, err := a.Compare(upright, template(t, a, tilted))
		require.NoError(t, err)
		assert.Greater(t, c.Similarity, 0.95, "the similarity to itself at %g°", degrees)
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

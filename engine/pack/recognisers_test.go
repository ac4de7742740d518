package pack_test

import (
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/pack"
)

func normalisation() *pack.Normalisation {
	return &pack.Normalisation{Mean: []float32{0, 0.5, 0, 0}, Components: [][]float32{{1, 0, 0, 0}}, Scales: []float32{0.5}}
}

func TestNormalisation(t *testing.T) {
	v := []float32{0.6, 0.5, 0.4, 0}
	normalisation().Apply(v)
	if want := []float32{0.6, 0, 0.8, 0}; !slices.EqualFunc(v, want, func(a, b float32) bool { return math.Abs(float64(a-b)) < 1e-6 }) {
		t.Errorf("got %v, want %v", v, want)
	}
	for name, spoil := range map[string]func(*pack.Normalisation){
		"a short mean":      func(n *pack.Normalisation) { n.Mean = n.Mean[:3] },
		"a short component": func(n *pack.Normalisation) { n.Components[0] = []float32{1} },
		"no scale":          func(n *pack.Normalisation) { n.Scales = nil },
		"a scale of 0":      func(n *pack.Normalisation) { n.Scales[0] = 0 },
		"a huge value":      func(n *pack.Normalisation) { n.Components[0][0] = 1e38 },
	} {
		d := small()
		d.calibration.Match.Normalisation = normalisation()
		spoil(d.calibration.Match.Normalisation)
		_, err := pack.Open(zipped(t, d.files(t), nil))
		assert.ErrorIs(t, err, pack.ErrCalibration, name)
	}
}

func TestRecogniserDigest(t *testing.T) {
	digest := func(change func(*draft)) string {
		d := small()
		change(d)
		p, err := pack.Open(zipped(t, d.files(t), nil))
		if err != nil {
			t.Fatal(err)
		}
		return p.RecogniserDigest()
	}
	plain := digest(func(*draft) {})
	for name, c := range map[string]struct {
		change  func(*draft)
		matters bool
	}{
		"file":          {func(d *draft) { d.content["embed.onnx"] = []byte("other") }, true},
		"colour":        {func(d *draft) { d.manifest.Models[0].Input.Colour = pack.BGR }, true},
		"weight":        {func(d *draft) { d.manifest.Models[0].Weight = 2 }, true},
		"mirroring":     {func(d *draft) { d.manifest.Models[0].Unmirrored = true }, true},
		"normalisation": {func(d *draft) { d.calibration.Match.Normalisation = normalisation() }, true},
		"weight 1":      {func(d *draft) { d.manifest.Models[0].Weight = 1 }, false},
		"threshold":     {func(d *draft) { d.calibration.Match.Match = 0.55 }, false},
	} {
		if differs := digest(c.change) != plain; differs != c.matters {
			t.Errorf("%s: the digest differs: %t", name, differs)
		}
	}
}

package main

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
)

func builtPacks(t *testing.T) []*pack.Pack {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(built, packFile))
	if err != nil {
		t.Fatalf("%v; run make assets", err)
	}
	packs, err := pack.OpenBuiltin(b)
	if err != nil || len(packs) != 3 {
		t.Fatalf("%d packs, %v; run make assets", len(packs), err)
	}
	return packs
}

// Clusters store templates under these IDs, so other recognisers or another normalisation need a new pack.
func TestTemplateSpacesDoNotChange(t *testing.T) {
	packs := builtPacks(t)
	for i, want := range []struct{ name, id, digest string }{
		{"gatehouse-default-3", "gatehouse-default-3/mesh+b192+sface128", "de6971a9ab273000c3f7c3f5ea55104cbe62a91b7bc1f89ee2c010a71c6e4fc0"},
		{"gatehouse-default-2", "gatehouse-default-2/b192+sface128", "9a0ec4d29c587836793c18d13f2bf8c9c48c3c747e5f23cc090f828931ee0b6d"},
		{"gatehouse-default-1", "gatehouse-default-1/a512+b192", "e00e1b0eab791d3277429f22e5421e0691b6b268ad1456c7d5245b3189e33bd5"},
	} {
		if p := packs[i]; p.Name() != want.name || p.Calibration.Match.EmbeddingID != want.id || p.RecogniserDigest() != want.digest {
			t.Errorf("pack %s has the ID %s and the digest %s, want %v", p.Name(), p.Calibration.Match.EmbeddingID, p.RecogniserDigest(), want)
		}
	}
	// The alignment is a part of a template too.
	for i, want := range [][]string{{"face_mesh.onnx"}, {"fr_detect.onnx", "fr_landmark.onnx"}, {"fr_detect.onnx", "fr_landmark.onnx"}} {
		var got []string
		for _, m := range slices.Concat(packs[i].Find(pack.FaceDetect), packs[i].Find(pack.FaceLandmarks)) {
			got = append(got, m.File.Name)
		}
		if i == 0 { // its detector may be the fallback
			got = append(got[1:], packs[i].Find(pack.FaceMesh)[0].File.Name)
		}
		if !slices.Equal(got, want) || packs[i].Calibration.Liveness != packs[0].Calibration.Liveness {
			t.Errorf("%s aligns with %v, and has the liveness thresholds %v", packs[i].Name(), got, packs[i].Calibration.Liveness)
		}
	}
}

// An upgraded cluster keeps the thresholds of release 0.3.0, but publishes the rate within groups.
func TestEarlierPackKeepsItsThresholds(t *testing.T) {
	m := &builtPacks(t)[2].Calibration.Match
	search, _ := m.SearchThreshold(pack.DefaultFPIR, 1_002_140)
	got := []float64{m.Review, m.Match, m.Duplicate, m.MatchThreshold(3e-3), m.MatchThreshold(3e-4), m.MatchThreshold(3e-6), search}
	want := []float64{.3766, .4516, .5156, .3766, .4516, .6203, .7608}
	if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 5e-5 }) {
		t.Errorf("thresholds %v, want %v", got, want)
	}
	if fmr := m.FalseMatchRate(m.Match); fmr < 4e-3 || fmr > 7e-3 {
		t.Errorf("the published FMR is %g", fmr)
	}
}

// TestDefaultPack opens the pack as the engine does and runs every model on
// the input that its contract promises.
func TestDefaultPack(t *testing.T) {
	testtier.Full(t)
	p := builtPacks(t)[0]
	id, models, live := "gatehouse-default", 10, 0.7
	if p.IsStarter() {
		id, models, live = pack.StarterID, 9, 0.5
	}
	if p.ID != id || len(p.Models) != models || len(p.Find(pack.FaceEmbed)) != 2 || p.Calibration.Liveness.Live != live {
		t.Errorf("pack %s has %d models and the liveness threshold %g", p.ID, len(p.Models), p.Calibration.Liveness.Live)
	}
	if m := &p.Calibration.Match; m.FalseMatchRate(m.Match) != 1e-3 || m.Frozen != nil {
		t.Errorf("the FMR at the match threshold is %g", m.FalseMatchRate(m.Match))
	}
	rt := openRuntime(t)
	for i := range p.Models {
		m := &p.Models[i]
		batch, width, height := 2, m.Input.Width, m.Input.Height
		if m.Input.Batch > 0 {
			batch = m.Input.Batch
		}
		if width == 0 {
			width = 64
		}
		if height == 0 {
			height = 64
		}
		shape := []int64{int64(batch), int64(m.Input.Colour.Channels()), int64(height), int64(width)}
		if m.Input.Layout == pack.NHWC {
			shape = []int64{shape[0], shape[2], shape[3], shape[1]}
		}
		s := rt.NewSession(m.Name, p.Bytes(m), m.Input.Name, m.Outputs)
		err := s.Run(t.Context(), shape, make([]float32, shape[0]*shape[1]*shape[2]*shape[3]), func(out []onnx.Output) error {
			for k, o := range out {
				if o.Shape[0] != int64(batch) {
					t.Errorf("%s: output %s has the shape %v", m.Name, m.Outputs[k], o.Shape)
				}
			}
			if m.Dimensions > 0 && len(out[0].Data) != batch*m.Dimensions {
				t.Errorf("%s: %d values for %d embeddings of %d", m.Name, len(out[0].Data), batch, m.Dimensions)
			}
			return nil
		})
		assert.NoError(t, err, m.Name)
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestNotice checks that NOTICE lists every third-party file and Go module.
func TestNotice(t *testing.T) {
	b, err := os.ReadFile("../../NOTICE")
	if err != nil {
		t.Fatal(err)
	}
	notice := string(b)
	l, err := readLock("../../assets.lock")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range l.Artefacts {
		for _, f := range a.Files {
			for _, name := range f.Becomes {
				if !strings.HasSuffix(name, ".txt") && !(strings.Contains(notice, filepath.Base(name)) && strings.Contains(notice, a.name())) {
					t.Errorf("NOTICE does not name %s of %s", name, a.name())
				}
			}
		}
	}
	for _, p := range l.Published {
		for _, f := range p.Files {
			if name := filepath.Base(f.Becomes[0]); !strings.Contains(notice, name) || !strings.Contains(notice, p.Package) {
				t.Errorf("NOTICE does not name %s of %s", name, p.Package)
			}
		}
	}
	modules, err := goLicences(t.Context(), "../..", true)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range modules {
		name, ok := strings.CutPrefix(m.from, "Go module ")
		name, _, _ = strings.Cut(name, " ")
		if ok && !strings.Contains(notice, name) {
			t.Errorf("NOTICE does not name the Go module %s", name)
		}
	}
}

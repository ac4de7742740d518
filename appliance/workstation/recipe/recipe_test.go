package recipe

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnxwriter"
	"gatehouse/engine/pack"
)

// tinyModel returns a model whose output is a picture's means in 4×4 cells: 48 values.
func tinyModel(t testing.TB, side int64) []byte {
	g := onnxwriter.New("tiny", "test")
	g.AddInput("data", onnxwriter.Float32, -1, 3, side, side)
	cell := []int64{side / 4, side / 4}
	g.AddNode("AveragePool", []string{"data"}, []string{"cells"},
		onnxwriter.Attr{Name: "kernel_shape", Value: cell}, onnxwriter.Attr{Name: "strides", Value: cell})
	g.AddNode("Flatten", []string{"cells"}, []string{"vector"})
	g.AddOutput("vector", onnxwriter.Float32, -1, 48)
	b, err := g.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

const tinyRecipe = `id: bank
version: 1.10
models:
  - name: tiny
    file: tiny.onnx
    licence: {spdx: MIT, file: LICENSE}
    provenance: {upstream: a test, training_data: none}
    input: {colour: rgb, mean: 127.5, std: [128, 128, 128]}
`

func newBuilder(t *testing.T) *Builder {
	b := &Builder{Engine: enginetest.Config(t), Dir: t.TempDir()}
	files := map[string][]byte{
		"tiny.onnx": tinyModel(t, 112), "large.onnx": tinyModel(t, 224), "cut.onnx": tinyModel(t, 112)[:60], "LICENSE": []byte("MIT License"),
		"RESEARCH": []byte("for non-commercial research\npurposes only"), "pointer.onnx": []byte("version https://git-lfs.github.com/spec/v1"),
	}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(b.Dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b.Download = func(_ context.Context, f HubFile, _ int64) ([]byte, error) { return files[f.Name], nil }
	return b
}

func (b *Builder) buildFile(t *testing.T, text string) ([]byte, error) {
	r, err := Parse([]byte(text), b.Engine.Pack)
	if err != nil {
		return nil, err
	}
	p, err := b.Build(t.Context(), r)
	if err != nil {
		return nil, err
	}
	return p.Marshal()
}

func TestBuildGivesACompleteDraft(t *testing.T) {
	b := newBuilder(t)
	file, err := b.buildFile(t, tinyRecipe)
	if err != nil {
		t.Fatal(err)
	}
	var draft *pack.DraftError
	if _, err := pack.Open(file); !errors.As(err, &draft) || !strings.Contains(err.Error(), "models eval") {
		t.Fatalf("opening a draft: %v", err)
	}
	p, m := draft.Draft, draft.Draft.Models[0]
	const want = "bank-1.10 48 {data nchw 112 112 rgb [127.5 127.5 127.5] [128 128 128] 0} [vector]"
	if got := fmt.Sprint(p.Name(), " ", p.Dimension(), m.Input, m.Outputs); got != want {
		t.Errorf("inferred %s", got)
	}
	if base := b.Engine.Pack; len(p.Models) != len(base.Models)-len(base.Find(pack.FaceEmbed))+1 {
		t.Errorf("%d models", len(p.Models))
	}
	windows, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(
		strings.NewReplacer("\n", "\r\n", "tiny.onnx", `.\tiny.onnx`).Replace(tinyRecipe))
	b.Dir = newBuilder(t).Dir
	if again, err := b.buildFile(t, windows); err != nil || !bytes.Equal(file, again) {
		t.Errorf("the same recipe, saved on Windows in another folder, gives other bytes: %v", err)
	}
}

// Each form of one network must give the same template.
func TestOtherSizesAndTypes(t *testing.T) {
	b, photo := newBuilder(t), enginetest.Asset(t, "samples/obama2.jpg")
	var first []float32
	for _, c := range []struct {
		side    int64
		in, out onnxwriter.Type
	}{
		{112, onnxwriter.Float32, onnxwriter.Float32}, {160, onnxwriter.Float32, onnxwriter.Float32}, {96, onnxwriter.Uint8, onnxwriter.Float32},
		{112, onnxwriter.Float16, onnxwriter.Float16},
	} {
		g, cell := onnxwriter.New("typed", "test"), []int64{c.side / 4, c.side / 4}
		g.AddInput("data", c.in, -1, 3, c.side, c.side)
		g.AddNode("Cast", []string{"data"}, []string{"pixels"}, onnxwriter.Attr{Name: "to", Value: int64(onnxwriter.Float32)})
		g.AddNode("AveragePool", []string{"pixels"}, []string{"cells"},
			onnxwriter.Attr{Name: "kernel_shape", Value: cell}, onnxwriter.Attr{Name: "strides", Value: cell})
		g.AddNode("Flatten", []string{"cells"}, []string{"flat"})
		g.AddNode("Cast", []string{"flat"}, []string{"vector"}, onnxwriter.Attr{Name: "to", Value: int64(c.out)})
		g.AddOutput("vector", c.out, -1, 48)
		model, err := g.Marshal()
		must(t, cmp.Or(err, os.WriteFile(filepath.Join(b.Dir, "tiny.onnx"), model, 0o600)))
		recipe := tinyRecipe
		if c.in != onnxwriter.Uint8 { // which gets the pixels as they are in any case
			recipe = strings.Replace(recipe, "mean: 127.5, std: [128, 128, 128]", "mean: 0, std: 1", 1)
		}
		r, err := Parse([]byte(recipe), b.Engine.Pack)
		must(t, err)
		p, err := b.Build(t.Context(), r)
		must(t, err)
		got := embedLargest(t, p, photo)
		if first == nil {
			first = got
		}
		if !isClose(first, got) {
			t.Errorf("%+v: the template is %v, want %v", c, got, first)
		}
	}
}

func embedLargest(t *testing.T, with *pack.Pack, photo []byte) []float32 {
	e, err := enginetest.Cached(t).WithPack(with)
	must(t, err)
	defer e.Close()
	p, err := e.Decode(t.Context(), photo)
	must(t, err)
	found, err := e.Faces.Detect(t.Context(), p)
	must(t, err)
	template, err := e.Faces.Embed(t.Context(), p, &found[0])
	must(t, err)
	return template.Vector
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlyUnchangedRecognisersKeepTheirCalibration(t *testing.T) {
	b := newBuilder(t)
	text := "id: bank\nversion: 1\nmodels:\n"
	for _, m := range b.Engine.Pack.Find(pack.FaceEmbed) {
		text += "  - builtin: " + m.Name + "\n"
	}
	for suffix, want := range map[string]error{"": nil, "    weight: 7\n": pack.ErrCalibration} {
		file, err := b.buildFile(t, text+suffix)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := pack.Open(file); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", suffix, err, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	b := newBuilder(t)
	for _, c := range []struct{ old, new, want string }{
		{"licence:", "license:", `line 6, column 5: unknown member "license"; did you mean "licence"?`},
		{"MIT", "CC-BY-NC-4.0", "line 6, column 21: the licence"},
		{"LICENSE", "RESEARCH", "forbids commercial use"},
		{"mean: 127.5, ", "", "input.mean must be"},
		{"rgb, mean: 127.5, std: [128, 128, 128]", "grey, mean: 0, std: 1", "1 colour channels"},
		{"id: bank", "id: ../bank", "line 1"},
		{"tiny.onnx", "absent.onnx", "no such file"},
		{"tiny.onnx", ".", "holds 4 ONNX files"},
		{"tiny.onnx", "cut.onnx", "not an ONNX model"},
		{"tiny.onnx", "pointer.onnx", "git lfs pull"},
		{"file: tiny.onnx", "hub: {repository: a/b, file: large.onnx}\n    dimensions: 9", "a/b/large.onnx@main returns 48 values"},
		{"    input", "    dimensions: 512\n    input", "returns 48 values"},
		{"    input", "    sha256: " + strings.Repeat("0", 64) + "\n    input", "has the SHA-256"},
		{"    input", "    task: face-visibility\n    input", "an animal, a mask"},
		{"    input", "    task: face-liveness\n    input", "threshold_live"},
		{"models:\n", "models:\n  - builtin: absent\n", "the recognisers are"},
	} {
		if _, err := b.buildFile(t, strings.Replace(tinyRecipe, c.old, c.new, 1)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %q", c.new, err, c.want)
		}
	}
}

func TestRecipeOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/model-recipes.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := bytes.Cut(page, []byte("```yaml\n"))
	text, _, _ = bytes.Cut(text, []byte("```"))
	r, err := Parse(text, &pack.Pack{})
	require.NoError(t, err)
	assert.Equal(t, "examplebank/recogniser/model.onnx@main", r.Models[0].Hub.String(), "Models[0].Hub")
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(tinyRecipe))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Parse(text, &pack.Pack{}); err == nil && (!isName(r.ID) || len(r.Models) == 0) {
			t.Errorf("accepted %+v", r)
		}
	})
}

func FuzzReadSignature(f *testing.F) {
	f.Add(tinyModel(f, 112))
	f.Fuzz(func(t *testing.T, model []byte) {
		if s, err := readSignature(model); err == nil && (len(s.inputs) == 0 || len(s.outputs) == 0) {
			t.Errorf("accepted %+v", s)
		}
	})
}

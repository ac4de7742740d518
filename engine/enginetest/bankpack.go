package enginetest

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/onnxwriter"
	"gatehouse/engine/pack"
)

// BankPack is a pack that a test can change before it writes it: the default pack with one tiny recogniser.
type BankPack struct {
	pack.Manifest
	Calibration pack.Calibration
	// Recogniser points into Models.
	Recogniser *pack.Model
	// Files holds the contents of the models and licences.
	Files map[string][]byte
	// Method is the zip method of the entries.
	Method uint16
}

// NewBankPack returns the pack bank-1. Its templates are the mean colours of 8 × 8 parts of the face.
func NewBankPack(t testing.TB) *BankPack {
	t.Helper()
	file := Asset(t, "default.pack")
	p, err := pack.Open(file)
	must(t, err)
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	must(t, err)
	b := &BankPack{Manifest: p.Manifest, Calibration: p.Calibration, Files: map[string][]byte{}}
	b.ID, b.Version, b.Calibration.Match.EmbeddingID, b.Calibration.Match.Normalisation = "bank", "1", "bank-1/means", nil
	own := *p.Find(pack.FaceEmbed)[0]
	own.Name, own.File.Name, own.Outputs, own.Dimensions = "means", "means.onnx", []string{"template"}, 192
	own.Input = pack.Input{Name: "face", Width: 112, Height: 112, Batch: 1, Layout: pack.NCHW, Colour: pack.RGB,
		Mean: []float32{128, 128, 128}, Std: []float32{128, 128, 128}}
	b.Models = append(slices.DeleteFunc(b.Models, func(m pack.Model) bool { return m.Task == pack.FaceEmbed }), own)
	b.Recogniser = &b.Models[len(b.Models)-1]
	for _, m := range b.Models {
		b.Files[m.File.Name] = p.Bytes(&m)
		b.Files[m.Licence.File.Name], err = fs.ReadFile(z, m.Licence.File.Name)
		must(t, err)
	}
	b.SetRecogniser(t, func(g *onnxwriter.Graph) { g.AddNode("Identity", []string{"means"}, []string{"template"}) })
	return b
}

// SetRecogniser replaces the recogniser. finish adds the nodes that lead from the value "means" to "template".
func (b *BankPack) SetRecogniser(t testing.TB, finish func(*onnxwriter.Graph)) {
	t.Helper()
	g := onnxwriter.New("means", "test")
	g.AddInput("face", onnxwriter.Float32, 1, 3, 112, 112)
	g.AddNode("AveragePool", []string{"face"}, []string{"pooled"},
		onnxwriter.Attr{Name: "kernel_shape", Value: []int64{14, 14}}, onnxwriter.Attr{Name: "strides", Value: []int64{14, 14}})
	g.AddNode("Flatten", []string{"pooled"}, []string{"means"})
	finish(g)
	g.AddOutput("template", onnxwriter.Float32, 1, 192)
	model, err := g.Marshal()
	must(t, err)
	b.Recogniser.File = b.SetFile(b.Recogniser.File.Name, model)
}

// SetFile stores a file, and returns its description for the manifest.
func (b *BankPack) SetFile(name string, data []byte) pack.File {
	b.Files[name] = data
	return pack.NewFile(name, data)
}

// File returns the pack's file. It checks nothing, so that tests can write faulty packs.
func (b *BankPack) File(t testing.TB) []byte {
	t.Helper()
	calibration, err := json.Marshal(b.Calibration)
	must(t, err)
	if name := b.Manifest.Calibration.Name; name != "" {
		b.Manifest.Calibration = b.SetFile(name, calibration)
	}
	b.Files[pack.ManifestFile], err = json.Marshal(b.Manifest)
	must(t, err)
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for name, data := range b.Files {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: b.Method})
		must(t, err)
		_, err = w.Write(data)
		must(t, err)
	}
	must(t, z.Close())
	return out.Bytes()
}

func must(t testing.TB, err error) {
	t.Helper()
	require.NoError(t, err)
}

// SecondSpace returns an engine with another template space, for tests of a model migration. Its pack is e's, with only
// the first recogniser.
func SecondSpace(t testing.TB, e *engine.Engine) *engine.Engine {
	t.Helper()
	p, kept := *e.Pack(), e.Pack().Find(pack.FaceEmbed)[0].Name
	p.Models = slices.DeleteFunc(slices.Clone(p.Models), func(m pack.Model) bool { return m.Task == pack.FaceEmbed && m.Name != kept })
	p.Calibration.Match.EmbeddingID, p.Calibration.Match.Normalisation = "second", nil
	second, err := e.WithPack(&p)
	require.NoError(t, err)
	t.Cleanup(func() { second.Close() })
	return second
}

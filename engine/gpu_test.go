package engine_test

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// wrongGPU is a way in which a GPU computes one model wrongly.
type wrongGPU struct {
	name, model string
	spoil       func(out []onnx.Output)
	use         func(*testing.T, *engine.Engine) any // returns what a decision would rest on
	differs     string                               // what the fault must name
	isBanks     bool                                 // the model is in a bank's own pack
}

func wrongGPUs() []wrongGPU {
	return []wrongGPU{
		{"lowered face scores", "face.detector", lowerScores, examineSelfie, "a face's score", false},
		{"shifted face boxes", "face.detector", shiftBoxes, examineSelfie, "a face's box", false},
		{"shifted text boxes", "text.detector", shiftText, readPassport, "a box of text", false},
		{"a changed character", "zone.recogniser", changeCharacter, readPassport, "a character's probability", false},
		{"a rotated template", "face.recogniser.b", rotateTemplate, examineSelfie, "a template's cosine", false},
		{"a rotated template of a bank's model", "means", rotateTemplate, examineSelfie, "a template's cosine", true},
		{"a flipped liveness verdict", "face.liveness", flipLiveness, examineSelfie, "the probability of a live face", false},
	}
}

func lowerScores(out []onnx.Output) {
	for score := range slices.Chunk(out[0].Data, 2) {
		if score[1] > 0.4 {
			score[0], score[1] = 0.6, 0.4
		}
	}
}

// shiftBoxes moves each box to the right by a tenth of its width.
func shiftBoxes(out []onnx.Output) {
	for box := range slices.Chunk(out[1].Data, 4) {
		by := (box[2] - box[0]) / 10
		box[0], box[2] = box[0]+by, box[2]+by
	}
}

// shiftText moves all text down by three pixels.
func shiftText(out []onnx.Output) { copy(out[0].Data[3*out[0].Shape[3]:], out[0].Data) }

// changeCharacter replaces the character of a line that the model is surest of.
func changeCharacter(out []onnx.Output) {
	var surest []float32
	for step := range slices.Chunk(out[0].Data, int(out[0].Shape[2])) {
		if step[rewrite.BestClass] != 0 && (surest == nil || step[rewrite.BestProbability] > surest[rewrite.BestProbability]) {
			surest = step
		}
	}
	if surest != nil {
		surest[rewrite.BestClass]++
	}
}

// rotateTemplate turns a template by three degrees, and keeps its length.
func rotateTemplate(out []onnx.Output) {
	sin, cos := math.Sincos(3 * math.Pi / 180)
	for pair := range slices.Chunk(out[0].Data, 2) {
		x, y := float64(pair[0]), float64(pair[1])
		pair[0], pair[1] = float32(x*cos-y*sin), float32(x*sin+y*cos)
	}
}

func flipLiveness(out []onnx.Output) { slices.Reverse(out[0].Data[:2]) }

func decodeSelfie(t *testing.T) *picture.Picture {
	t.Helper()
	p, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama2.jpg"))
	require.NoError(t, err, "decoding the selfie")
	return p
}

// examineSelfie begins with a picture without a face, on which even a blind detector agrees with the CPU.
func examineSelfie(t *testing.T, e *engine.Engine) any {
	t.Helper()
	_, err := e.Faces.Detect(t.Context(), picture.New(320, 240))
	require.NoError(t, err, "detecting in a blank picture")

	p := decodeSelfie(t)
	found, err := e.Faces.Detect(t.Context(), p)
	require.NoError(t, err, "detecting")
	require.NotEmpty(t, found, "faces")
	template, err := e.Faces.Embed(t.Context(), p, &found[0])
	require.NoError(t, err, "embedding")
	liveness, err := e.Faces.AssessLiveness(t.Context(), p, &found[0])
	require.NoError(t, err, "assessing liveness")
	return []any{found[0].Box, template, liveness}
}

func readPassport(t *testing.T, e *engine.Engine) any {
	t.Helper()
	today := time.Date(2026, time.March, 1, 0, 0, 0, 0, time.UTC)
	page, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: decodeSelfie(t), Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err, "drawing a passport")
	d, err := e.Documents.Read(t.Context(), page.Image, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err, "reading the passport")
	return d.Fields
}

// open returns an engine whose GPU takes only the case's model, and spoils it while isBroken is set.
func (c wrongGPU) open(t *testing.T, isBroken *atomic.Bool) *engine.Engine {
	t.Helper()
	config := enginetest.Config(t)
	if c.isBanks {
		var err error
		config.Pack, err = pack.Open(enginetest.NewBankPack(t).File(t))
		require.NoError(t, err, "opening the bank's pack")
	}
	own, err := onnx.Open(config.Runtime)
	require.NoError(t, err, "opening the GPU's runtime")
	gpu := &onnxtest.GPU{
		Runtime: own,
		Takes:   func(model string) bool { return model == c.model },
		Spoil: func(_ string, out []onnx.Output) {
			if isBroken.Load() {
				c.spoil(out)
			}
		},
	}
	config.Runtime.Devices, config.Runtime.Now = []onnx.Device{gpu}, gpu.Now
	e, err := engine.Open(config)
	require.NoError(t, err, "opening the engine")
	t.Cleanup(func() {
		assert.NoError(t, e.Close(), "closing the engine")
		assert.NoError(t, gpu.Close(), "closing the GPU")
	})
	for _, n := range e.Networks() {
		if n.Model.Name == c.model {
			require.NoError(t, n.Warm(), "warming up")
		}
	}
	return e
}

// faults returns what the engine says of its GPU, as a whole and for each model.
func faults(e *engine.Engine) string { return fmt.Sprint(e.Devices()[0].Problem, e.Placements()) }

func TestWrongGPUsAreCaught(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	for _, c := range wrongGPUs() {
		fault := c.model + " on cuda:0: GPU results differ from the CPU's: " + c.differs
		t.Run(c.name+" at the start", func(t *testing.T) {
			var isBroken atomic.Bool
			isBroken.Store(true)
			assert.Contains(t, faults(c.open(t, &isBroken)), fault, "faults after the start")
		})
		t.Run(c.name+" in use", func(t *testing.T) {
			var isBroken atomic.Bool
			e := c.open(t, &isBroken)
			require.Empty(t, e.Devices()[0].Fault(), "fault of the sound GPU")
			require.NotZero(t, e.Devices()[0].Networks, "networks on the sound GPU")

			c.use(t, e) // the CPU repeats these first runs, and then no longer
			isBroken.Store(true)
			got := c.use(t, e)
			assert.Contains(t, faults(e), fault, "faults after the first use")
			require.NoError(t, e.SetDevices(nil, true), "removing the GPU")
			assert.Equal(t, c.use(t, e), got, "result beside the CPU's own")
		})
	}
}

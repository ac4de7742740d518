package onnx_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func keepBlankAndFiller(dictionary string) ([]int, error) {
	return []int{0, 1 + slices.Index(strings.Split(dictionary, "\n"), "<")}, nil
}

func lineNetwork(t *testing.T, rt *onnx.Runtime, task pack.Task, keep func(string) ([]int, error)) *onnx.LineNetwork {
	t.Helper()
	p := enginetest.Pack(t)
	m := p.Find(task)[0]
	n := rt.NewLineNetwork(m, p.Bytes(m), keep)
	t.Cleanup(func() { assert.NoError(t, n.Close(), "closing the network") })
	return n
}

// readMRZ reads as much of a passport's first MRZ line as each width holds. It also returns the line's text.
func readMRZ(t *testing.T, n *onnx.LineNetwork, widths ...int) ([][]onnx.Step, string) {
	t.Helper()
	page, err := specimen.Draw(specimen.Options{
		Format:   mrz.TD3,
		Portrait: picture.New(300, 400),
		Today:    time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC),
		Font:     enginetest.Asset(t, "OCRB.otf"),
	})
	require.NoError(t, err, "drawing a passport")
	const wholeLine = 44 * 14 // pixels
	box := page.LineBoxes[0]
	lines, err := n.Read(t.Context(), widths, func(_ int, to *picture.Target, dst []float32) {
		crop := picture.Crop(float64(box.Min.X), float64(box.Min.Y), float64(box.Dx()*to.Width/wholeLine), float64(box.Dy()), to.Width, to.Height)
		page.Image.Warp(dst, to, crop, picture.Replicate)
	})
	require.NoError(t, err, "reading lines")
	return lines, page.Lines[0]
}

func TestLinesAreRead(t *testing.T) {
	n := lineNetwork(t, open(t, 2), pack.MRZRecognise, keepBlankAndFiller)
	dictionary, err := n.Metadata(onnx.DictionaryKey)
	require.NoError(t, err, "reading the dictionary")
	classes := strings.Split("\n"+dictionary+"\n ", "\n")
	lines, want := readMRZ(t, n, 200, 16)
	assert.Len(t, lines[1], 4, "steps of the second line")
	text := ""
	for _, s := range slices.CompactFunc(lines[0], func(a, b onnx.Step) bool { return a.Best == b.Best }) {
		text += classes[s.Best]
		assert.NotEqual(t, s.Best, s.Second, "second class")
		if classes[s.Best] == "<" {
			assert.Equal(t, s.BestProbability, s.Kept[1], "kept probability of the filler")
		}
	}
	assert.Regexp(t, "^"+want[:4], text, "text of the first line")
}

func TestLargeNodeReadsTheSame(t *testing.T) {
	widths := []int{200, 16, 104, 64}
	want, _ := readMRZ(t, lineNetwork(t, open(t, 1), pack.MRZRecognise, nil), widths...)
	got, _ := readMRZ(t, lineNetwork(t, open(t, 64), pack.MRZRecognise, nil), widths...)
	assert.Equal(t, want, got, "steps with many workers and an arena for each model")
}

func TestGPUReadsLinesAsTheCPUDoes(t *testing.T) {
	for _, task := range []pack.Task{pack.MRZRecognise, pack.TextRecognise} {
		t.Run(string(task), func(t *testing.T) {
			testtier.Sequential(t)
			if task == pack.TextRecognise {
				testtier.Full(t)
			}
			rt, _ := withGPU(t, plainGPU)
			n := lineNetwork(t, rt, task, keepBlankAndFiller)
			require.NoError(t, n.Warm(), "warming up")
			readMRZ(t, n, 64, 400) // The CPU answers until each shape has agreed with it.

			widths := []int{16, 104, 256, 264, 101} // The last is no multiple of a step.
			got, _ := readMRZ(t, n, widths...)
			want, _ := readMRZ(t, lineNetwork(t, open(t, 1), task, keepBlankAndFiller), widths...)
			assert.Empty(t, rt.Devices()[0].Problem, "problem of the GPU")
			assert.EqualValues(t, 2+4, rt.Devices()[0].Pictures, "lines on the GPU")
			for i, line := range want {
				require.Len(t, got[i], len(line), "steps at width %d", widths[i])
				for k, step := range line {
					assert.Equal(t, step.Best, got[i][k].Best, "best class at width %d", widths[i])
					assert.InDelta(t, step.SecondProbability, got[i][k].SecondProbability, 1e-3, "second probability at width %d", widths[i])
					assert.InDeltaSlice(t, step.Kept, got[i][k].Kept, 1e-3, "kept probabilities at width %d", widths[i])
				}
			}
		})
	}
}

func TestRecogniserPassesItsTrial(t *testing.T) {
	testtier.Full(t)
	photo, err := picture.Decode(t.Context(), enginetest.Asset(t, "samples/obama2.jpg"), picture.DefaultLimits())
	require.NoError(t, err, "decoding the sample")
	rt, _ := withGPU(t, func(_ *standIn, c *onnx.Config) {
		c.FP16 = true
		c.Samples = func(pack.Task) ([]*picture.Picture, error) { return []*picture.Picture{photo, photo.Rotate(1)}, nil }
	})
	require.NoError(t, lineNetwork(t, rt, pack.MRZRecognise, keepBlankAndFiller).Warm(), "warming up")
	require.Len(t, rt.Placements(), 3, "rows for the CPU, FP32 and FP16")
	for _, p := range rt.Placements() {
		assert.Greater(t, p.Agreement, 0.999, "agreement on %s in %s", p.Device, p.Precision)
	}
}

func TestLinesThatCannotBeRead(t *testing.T) {
	unsuitable := errors.New("unsuitable")
	n := lineNetwork(t, open(t, 1), pack.MRZRecognise, func(string) ([]int, error) { return nil, unsuitable })
	blank := func(int, *picture.Target, []float32) {}
	_, err := n.Read(t.Context(), slices.Repeat([]int{16}, 9), blank)
	assert.ErrorIs(t, err, unsuitable, "with an unsuitable dictionary")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = n.Read(ctx, []int{16}, blank)
	assert.ErrorIs(t, err, context.Canceled, "after a cancellation")
}

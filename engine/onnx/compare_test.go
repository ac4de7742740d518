package onnx

import (
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOutputsAreCompared(t *testing.T) {
	nan := float32(math.NaN())
	for name, c := range map[string]struct {
		gpu, cpu []float32
		wrong    string
	}{
		"rounding":                  {[]float32{3.01, 4, 0, 1}, []float32{3, 4, 0, 1}, ""},
		"two zero vectors":          {[]float32{0, 0, 0, 1}, []float32{0, 0, 0, 1}, ""},
		"a model that overflows":    {[]float32{nan, 4, 0, 1}, []float32{nan, 4, 0, 1}, ""},
		"a short vector, turned":    {[]float32{3, 4, 0.0001, 0.001}, []float32{3, 4, 0, 0.001}, "a template's cosine"},
		"another length":            {[]float32{3, 4, 0, 1.1}, []float32{3, 4, 0, 1}, "a template's length"},
		"zeros":                     {[]float32{0, 0, 0, 1}, []float32{3, 4, 0, 1}, "a template's cosine"},
		"an overflow on the GPU":    {[]float32{nan, 4, 0, 1}, []float32{3, 4, 0, 1}, "a value that is not finite"},
		"an output that is cut off": {[]float32{3, 4}, []float32{3, 4, 0, 1}, "the output's shape"},
	} {
		s, shape := &Session{compare: CompareVectors}, Shape{2, 2}
		worst := largest(s.differences(shape, []Output{{shape, c.gpu}}, []Output{{shape, c.cpu}}))
		if c.wrong == "" {
			assert.GreaterOrEqual(t, worst.Agreement(), minAgreement, "agreement with %s", name)
			continue
		}
		assert.Less(t, worst.Agreement(), minAgreement, "agreement with %s", name)
		assert.Equal(t, c.wrong, worst.What, "what differs with %s", name)
	}
}

func TestLinesAreComparedByTheirText(t *testing.T) {
	const blank, a, b = 0, 1, 2
	sure := func(class float32) []float32 { return []float32{class, 3, 0.99, 0.01} }
	line := func(steps ...[]float32) []Output {
		return []Output{{Shape{1, int64(len(steps)), 4}, slices.Concat(steps...)}}
	}
	cpu := line(sure(blank), sure(a), sure(blank), sure(blank), []float32{a, b, 0.55, 0.45})
	for name, c := range map[string]struct {
		gpu     []Output
		isWrong bool
	}{
		"a character a step later":   {line(sure(blank), sure(blank), sure(a), sure(blank), []float32{a, b, 0.55, 0.45}), false},
		"a doubtful character":       {line(sure(blank), sure(a), sure(blank), sure(blank), []float32{b, a, 0.55, 0.45}), false},
		"a sure character, replaced": {line(sure(blank), sure(b), sure(blank), sure(blank), []float32{a, b, 0.55, 0.45}), true},
		"a sure character, dropped":  {line(sure(blank), sure(blank), sure(blank), sure(blank), []float32{a, b, 0.55, 0.45}), true},
		"a sure character, added":    {line(sure(blank), sure(a), sure(b), sure(blank), []float32{a, b, 0.55, 0.45}), true},
	} {
		worst := largest((&lineFormat{classes: 4}).compare(nil, c.gpu, cpu))
		assert.Equal(t, c.isWrong, worst.Agreement() < minAgreement, "wrong with %s: %s", name, worst)
	}
}

package ocr

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
)

func TestAnyStepsDecode(t *testing.T) {
	a, err := newAlphabet(strings.Join(append([]string{"?", "é"}, strings.Split(mrz.Alphabet, "")...), "\n"))
	require.NoError(t, err)
	classes := []int{0, 1, 2, a.columns[1+mrz.Index('O')][0], a.columns[1+mrz.Index('1')][0], len(a.classes) - 1}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		steps := make([]onnx.Step, random.IntN(30))
		for i := range steps {
			steps[i] = onnx.Step{
				Best:              classes[random.IntN(len(classes))],
				Second:            classes[random.IntN(len(classes))],
				BestProbability:   0.6,
				SecondProbability: 0.3,
				Kept:              make([]float32, 1+mrz.Symbols),
			}
		}
		for _, r := range []Reading{a.decode(steps), a.decodeFirst(steps)} {
			require.Len(t, r.Places, len(r.Text), "the places of %q", r.Text)
			require.Len(t, r.Leads, len(r.Text), "the leads of %q", r.Text)
		}
	}
}

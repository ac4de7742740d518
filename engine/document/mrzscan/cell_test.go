package mrzscan

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/cpu"
)

func TestCellsAreIdenticalWithoutAVX2(t *testing.T) {
	if !cpu.X86.HasAVX2 {
		t.Skip("needs hardware: a CPU with AVX2")
	}
	defer func() { cpu.X86.HasAVX2 = true }()
	r, face := rand.New(rand.NewPCG(1, 2)), &typefaces()[0]
	s := strip{60, 40, make([]float32, 60*40)}
	for i := range s.px {
		s.px[i] = 255 * r.Float32()
	}
	for range 300 {
		x, y, step := 80*r.Float64()-15, 50*r.Float64()-15, 2.5*r.Float64()-0.3
		var fast, plain cell
		cpu.X86.HasAVX2 = true
		s.sampleCell(&fast, x, y, step, step)
		all := face.matchAll(&fast)
		cpu.X86.HasAVX2 = false
		s.sampleCell(&plain, x, y, step, step)
		require.Equal(t, plain, fast, "samples from %v, %v in steps of %v", x, y, step)
		for i, v := range all {
			require.Equal(t, face.match(&plain, i), float64(v), "correlation with character %d", i)
		}
	}
}

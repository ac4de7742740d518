package picture

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"golang.org/x/sys/cpu"
)

// A template must not depend on the CPU that computed it.
func TestWarpIsIdenticalWithoutAVX2(t *testing.T) {
	if !cpu.X86.HasAVX2 {
		t.Skip("needs hardware: a CPU with AVX2")
	}
	defer func() { cpu.X86.HasAVX2 = true }()
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 400 {
		p := New(1+r.IntN(120), 1+r.IntN(120))
		for i := range p.Pix {
			p.Pix[i] = byte(r.Uint32())
		}
		sin, cos := math.Sincos(float64(round%2) * 2 * math.Pi * r.Float64())
		k, mode := 0.2+4*r.Float64(), Mode(r.IntN(4))
		m := Affine(k*cos, -k*sin, 60*r.Float64()-10, k*sin, k*cos, 60*r.Float64()-10)
		switch round % 5 {
		case 0:
			m[6], m[7] = r.NormFloat64()/100, r.NormFloat64()/100
		case 1:
			m = Affine(1, 0, float64(r.IntN(20)-2), 0, 1, float64(r.IntN(20)-2))
		}
		target := Target{Width: 1 + r.IntN(150), Height: 1 + r.IntN(20), Mean: []float32{0, 0, 0}, Std: []float32{1, 1, 1}}
		var got [2][]float32
		for i := range got {
			cpu.X86.HasAVX2 = i == 1
			got[i] = make([]float32, 3*target.Width*target.Height)
			p.Warp(got[i], &target, m, mode)
		}
		if !slices.Equal(got[0], got[1]) {
			t.Fatalf("round %d: %v in mode %d gives other values with AVX2", round, m, mode)
		}
	}
}

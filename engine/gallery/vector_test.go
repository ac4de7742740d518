package gallery

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"
)

// The vector routines give the bits of the plain loops at every length, so results do not depend on the CPU.
func TestVectorRoutinesAgree(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	for dimension := 1; dimension <= MaxDimension; dimension++ {
		a, b := steep(r, dimension), steep(r, dimension)
		var s [8]float64
		var most float32
		for i, x := range a {
			s[i%8] += float64(x) * float64(b[i])
			most = max(most, x, -x)
		}
		if got, want := dot(a, b), ((s[0]+s[1])+(s[2]+s[3]))+((s[4]+s[5])+(s[6]+s[7])); math.Float64bits(got) != math.Float64bits(want) {
			t.Fatalf("dimension %d: dot product is %v, want %v", dimension, got, want)
		}
		if got := maxAbs(a); got != most {
			t.Fatalf("dimension %d: largest value is %v, want %v", dimension, got, most)
		}
		got, want := make([]byte, dimension+8), make([]byte, dimension+8) // nothing may be written after the codes
		scale, _, _ := quantise(got, a)
		encodeValues(want, a, 1/scale)
		if !bytes.Equal(got, want) {
			t.Fatalf("dimension %d: codes are %v, want %v", dimension, got, want)
		}
	}
}

// A row that the sketch underestimates is deferred, and must still be found, also when so many are deferred that
// they are settled during the scan.
func TestDeferredRowsAreFound(t *testing.T) {
	const dimension, every, blocks = 16, lanes / 2, maxDeferred
	near, far := make([]float32, dimension), make([]float32, dimension)
	near[0], far[0] = 1, -1 // code 255 is at the top of its cell, so the sketch gives 0.94
	vector := func(number uint64) ([]float32, error) {
		if (number-1)%every == 0 {
			return near, nil
		}
		return far, nil
	}
	g, err := New(Config{Model: "m", Dimension: dimension, Workers: 1, Vector: vector})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	for n := range uint64(blocks * lanes) {
		v, _ := vector(n + 1)
		if err := g.Enrol(n+1, Template{"m", v}); err != nil {
			t.Fatal(err)
		}
	}
	for _, first := range []uint64{1, (blocks-2)*lanes + 1} {
		found, err := g.Search(t.Context(), Template{"m", near}, Query{K: 2, Min: 0.99, Skip: func(n uint64) bool { return n < first }})
		if err != nil || len(found) != 2 || found[0] != (Candidate{first, 1}) || found[1] != (Candidate{first + every, 1}) {
			t.Errorf("from number %d: found %v, %v", first, found, err)
		}
	}
}

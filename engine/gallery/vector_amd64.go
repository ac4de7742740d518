package gallery

import "golang.org/x/sys/cpu"

// vectorPrefix returns how many of n values the vector routines take. The caller handles the rest.
func vectorPrefix(n int) int {
	if !cpu.X86.HasAVX2 {
		return 0
	}
	return n &^ 7
}

// sumProducts writes the eight lane sums of dot for n values, a positive multiple of eight.
//
//go:noescape
func sumProducts(a, b *float32, n int, sums *[8]float64)

// maxAbsBits returns the bits of the largest absolute value among n, a positive multiple of eight.
//
//go:noescape
func maxAbsBits(v *float32, n int) uint32

// encodeVector is encodeValues for n values, a positive multiple of eight. It writes the sums by lane.
//
//go:noescape
func encodeVector(code *byte, v *float32, n int, inverse float32, fine, rough *[8]float32)

// prefetch starts to load n values into the cache.
//
//go:noescape
func prefetch(v *float32, n int)

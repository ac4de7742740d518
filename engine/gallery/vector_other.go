//go:build !amd64

package gallery

// vectorPrefix returns 0, because only amd64 has vector routines. Those that take a prefix are never called.
func vectorPrefix(int) int { return 0 }

func sumProducts(_, _ *float32, _ int, _ *[8]float64)                      {}
func maxAbsBits(*float32, int) uint32                                      { return 0 }
func encodeVector(_ *byte, _ *float32, _ int, _ float32, _, _ *[8]float32) {}
func prefetch(*float32, int)                                               {}

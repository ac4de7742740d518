package recapture

// #cgo CFLAGS: -O3
// #cgo noescape gh_smooth
// #cgo nocallback gh_smooth
// #include "spectrum.h"
import "C"

import (
	"math"
	"math/cmplx"
	"unsafe"
)

// tileSide is the side of a tile in pixels, and of its spectrum in bins. It is a power of two.
const tileSide = C.GH_TILE

// A tile is a square of luma or chroma values, by rows.
type tile [tileSide][tileSide]complex128

// A spectrum holds a value for each spatial frequency, in cycles per tile. Indices wrap around: see
// wrapIndex.
type spectrum [tileSide][tileSide]float32

// wrapIndex returns the index of a frequency that may be negative.
func wrapIndex(f int) int { return f & (tileSide - 1) }

// A spectrumAnalyser computes the power spectra of tiles.
type spectrumAnalyser struct {
	window  [tileSide]float64 // Hann window, normalised to a sum of 1
	twiddle [tileSide / 2]complex64
}

func newSpectrumAnalyser() *spectrumAnalyser {
	var a spectrumAnalyser
	for i := range a.window {
		a.window[i] = (1 - math.Cos(2*math.Pi*(float64(i)+0.5)/tileSide)) / tileSide
	}
	for i := range a.twiddle {
		a.twiddle[i] = complex64(cmplx.Rect(1, -2*math.Pi*float64(i)/tileSide))
	}
	return &a
}

// powerSpectrum writes the power spectrum of t to out. A real sine wave gives the square of its amplitude.
func (a *spectrumAnalyser) powerSpectrum(out *spectrum, t *tile) {
	C.gh_power_spectrum((*C.float)(&out[0][0]), (*C.double)(unsafe.Pointer(t)), (*C.double)(&a.window[0]), (*C.float)(unsafe.Pointer(&a.twiddle)))
}

func scaleComplex(v complex128, k float64) complex128 { return complex(k*real(v), k*imag(v)) }

// highest returns the largest of four powers. They are not negative, so their bits have their order, and compare faster.
func highest(a, b, c, d float32) float32 {
	return math.Float32frombits(max(math.Float32bits(a), math.Float32bits(b), math.Float32bits(c), math.Float32bits(d)))
}

// neighbourhoodMean returns the mean of each bin and its eight neighbours.
func (s *spectrum) neighbourhoodMean() (out spectrum) {
	C.gh_smooth((*C.float)(&out[0][0]), (*C.float)(&s[0][0]))
	return out
}

package mrzscan

// The pixel loops that dominate MRZ reading are in C, because the C compiler vectorises them.

/*
#cgo CFLAGS: -O3
#cgo noescape gh_cell
#cgo nocallback gh_cell
#cgo noescape gh_correlate
#cgo nocallback gh_correlate
#include "cell.h"
*/
import "C"

import (
	"golang.org/x/sys/cpu"

	"gatehouse/engine/document/mrz"
)

const cellW, cellH = C.GH_CELL_W, C.GH_CELL_H // samples

// sampleCell samples the strip starting at x, y, in steps of dx, dy.
func (s *strip) sampleCell(out *cell, x, y, dx, dy float64) {
	if s.w < 2 || s.h < 2 {
		clear(out[:])
		return
	}
	px := s.px[:s.w*s.h]
	C.gh_cell((*C.float)(&out[0]), (*C.float)(&px[0]), C.int32_t(s.w), C.int32_t(s.h), C.double(x), C.double(y), C.double(dx), C.double(dy),
		C.bool(cpu.X86.HasAVX2))
}

// minInkDeviation is the minimum standard deviation, in grey levels, that counts as ink. Less is sensor or
// JPEG noise.
const minInkDeviation = 2

// correlation returns the correlation of the cell with glyph g, from -1 to 1, or 0 for a cell without ink.
func (c *cell) correlation(g *cell) float64 {
	var v C.float
	C.gh_correlate(&v, (*C.float)(&c[0]), (*C.float)(&g[0]), 1, minInkDeviation, C.bool(cpu.X86.HasAVX2))
	return float64(v)
}

// matchAll returns what match does for every character.
func (t *typeface) matchAll(c *cell) mrz.Probabilities {
	var all [len(t)]float32
	C.gh_correlate((*C.float)(&all[0]), (*C.float)(&c[0]), (*C.float)(&t[0][0]), C.int32_t(len(t)), minInkDeviation, C.bool(cpu.X86.HasAVX2))
	filler := mrz.Index('<')
	all[filler] = max(all[filler], all[mrz.Symbols])
	return mrz.Probabilities(all[:])
}

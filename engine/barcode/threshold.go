package barcode

// #include "grey.h"
import "C"

import (
	"iter"
	"math/bits"

	"github.com/ericlevine/zxinggo/bitutil"
)

const (
	blockSide    = 8  // pixels
	flatContrast = 24 // A block that spans no more grey levels has one colour.
)

// blocks returns the measurements of the picture's blocks, by rows. There are none if it is smaller than a block.
func (g *grey) blocks() (rows [][]C.gh_block) {
	for y := 0; y < g.height && min(g.width, g.height) >= blockSide; y += blockSide {
		row := make([]C.gh_block, (g.width+blockSide-1)/blockSide)
		C.gh_measure_blocks(&row[0], g.cRow(min(y, g.height-blockSide)), C.int64_t(g.width))
		rows = append(rows, row)
	}
	return rows
}

// threshold returns the dark pixels, or nil if the picture is smaller than a block. As ZXing's hybrid binariser does, it compares
// each pixel with the mean of 5 × 5 blocks.
func (g *grey) threshold() *bitutil.BitMatrix {
	blocks := g.blocks()
	if blocks == nil {
		return nil
	}
	levels := blackPoints(blocks).blur(2)
	dark, row := bitutil.NewBitMatrixWithSize(g.width, g.height), bitutil.NewBitArray(g.width)
	for y := range g.height {
		C.gh_threshold((*C.uint32_t)(&row.BitData()[0]), g.cRow(y), C.int64_t(g.width), levels.cRow(y/blockSide))
		dark.SetRow(y, row)
	}
	return dark
}

// blackPoints returns the level that separates dark from light in each block. A flat block is light, unless it is below the level
// of its neighbours.
func blackPoints(blocks [][]C.gh_block) *grey {
	width := len(blocks[0])
	levels := make([]byte, width*len(blocks))
	for y, row := range blocks {
		for x, b := range row {
			i, around := y*width+x, 0
			if x > 0 && y > 0 {
				around = (int(levels[i-width]) + 2*int(levels[i-1]) + int(levels[i-width-1])) / 4
			}
			switch {
			case b.lightest-b.darkest > flatContrast:
				levels[i] = byte(b.mean)
			case int(b.darkest) < around:
				levels[i] = byte(around)
			default:
				levels[i] = byte(b.darkest / 2)
			}
		}
	}
	return &grey{width, len(blocks), levels}
}

// rowEdges yields every step-th row with the positions at which its colour changes, in a slice that it reuses. The surroundings
// count as white, so a dark run begins at every even index and ends at the next.
func rowEdges(m *bitutil.BitMatrix, step int) iter.Seq2[int, []int] {
	return func(yield func(int, []int) bool) {
		var row *bitutil.BitArray
		var edges []int
		for y := 0; y < m.Height(); y += step {
			row, edges = m.Row(y, row), edges[:0]
			var before uint32
			for i, word := range row.BitData() {
				for changes := word ^ (word<<1 | before); changes != 0; changes &= changes - 1 {
					edges = append(edges, 32*i+bits.TrailingZeros32(changes))
				}
				before = word >> 31
			}
			if before != 0 {
				edges = append(edges, m.Width())
			}
			if !yield(y, edges) {
				return
			}
		}
	}
}

// transpose returns a matrix whose rows are the columns of m.
func transpose(m *bitutil.BitMatrix) *bitutil.BitMatrix {
	out := bitutil.NewBitMatrixWithSize(m.Height(), m.Width())
	squares := make([][32]uint32, m.RowSize()*out.RowSize()) // by columns
	row, column := bitutil.NewBitArray(m.Width()), bitutil.NewBitArray(m.Height())
	for y := range m.Height() {
		for i, word := range m.Row(y, row).BitData() {
			squares[i*out.RowSize()+y/32][y%32] = word
		}
	}
	for i := range squares {
		transposeSquare(&squares[i])
	}
	for x := range m.Width() {
		for i := range out.RowSize() {
			column.SetBulk(32*i, squares[x/32*out.RowSize()+i][x%32])
		}
		out.SetRow(x, column)
	}
	return out
}

// transposeSquare transposes 32 × 32 bits by swapping ever smaller quarters.
func transposeSquare(rows *[32]uint32) {
	for level, mask := range [...]uint32{0x0000ffff, 0x00ff00ff, 0x0f0f0f0f, 0x33333333, 0x55555555} {
		side := 16 >> level
		for y := 0; y < 32; y = (y + side + 1) &^ side {
			differing := (rows[y]>>side ^ rows[y+side]) & mask
			rows[y] ^= differing << side
			rows[y+side] ^= differing
		}
	}
}

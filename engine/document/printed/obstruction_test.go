package printed

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// isDiscAnObstruction draws a page whose upper half has lines of strokes, with a disc of 16 mm around row y, behind them or over them.
func isDiscAnObstruction(paper, disc [3]byte, y int, opaque bool) bool {
	p := picture.New(200, 300)
	for i := range p.Width * p.Height {
		column, row, colour := i%p.Width, i/p.Width, paper
		inside := math.Hypot(float64(column-100), float64(row-y)) < 40
		if inside {
			colour = disc
		}
		if row < 150 && row%20 < 12 && column%8 < 3 && !(inside && opaque) {
			colour = [3]byte{20, 20, 20}
		}
		copy(p.Pix[3*i:], colour[:])
	}
	return ObstructionIn(p, geom.XY(0, 0), geom.XY(5, 0), geom.XY(40, 60))
}

func TestOrnamentsAreNotFingers(t *testing.T) {
	const onPrint, onBlank = 75, 225
	for _, paper := range [][3]byte{{222, 238, 232}, {205, 220, 230}, {215, 215, 215}} {
		for _, ink := range [][3]byte{{250, 235, 170}, {250, 220, 130}, {255, 250, 190}, {245, 205, 215}, {255, 190, 200}} {
			assert.False(t, isDiscAnObstruction(paper, ink, onPrint, false), "ink %v behind the print on paper %v", ink, paper)
			assert.False(t, isDiscAnObstruction(paper, ink, onBlank, false), "ink %v beside the print on paper %v", ink, paper)
		}
		assert.False(t, isDiscAnObstruction(paper, [3]byte{250, 210, 180}, onPrint, false), "skin-coloured ink behind the print on paper %v", paper)
		for _, skin := range [][3]byte{{255, 224, 196}, {255, 219, 172}, {235, 190, 175}, {200, 155, 160}, {224, 172, 105}, {141, 85, 36}, {58, 49, 42}} {
			assert.True(t, isDiscAnObstruction(paper, skin, onPrint, true), "skin %v on paper %v", skin, paper)
		}
		assert.True(t, isDiscAnObstruction(paper, [3]byte{255, 255, 250}, onPrint, true), "glare on paper %v", paper)
	}
}

package barcode

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/ericlevine/zxinggo/bitutil"
	"github.com/stretchr/testify/assert"
)

func TestEdgesOfRowsAndColumnsRedrawThePicture(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range [][2]int{{8, 8}, {32, 64}, {33, 9}, {101, 70}} {
		g := &grey{size[0], size[1], make([]byte, size[0]*size[1])}
		for i := range g.pix {
			g.pix[i] = byte(255 * random.IntN(2))
		}
		redraw := func(dark *bitutil.BitMatrix, along, across int) []byte {
			pix := bytes.Repeat([]byte{255}, len(g.pix))
			for line, edges := range rowEdges(dark, 1) {
				for ; len(edges) > 0; edges = edges[2:] {
					for i := edges[0]; i < edges[1]; i++ {
						pix[line*across+i*along] = 0
					}
				}
			}
			return pix
		}
		assert.Equal(t, g.pix, redraw(g.threshold(), 1, g.width), "rows of %v", size)
		assert.Equal(t, g.pix, redraw(transpose(g.threshold()), g.width, 1), "columns of %v", size)
	}
}

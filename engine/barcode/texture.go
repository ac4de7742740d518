package barcode

import (
	"image"
	"slices"

	"gatehouse/engine/picture"
)

// Parameters of the search for a symbol's texture, which divides the picture at usualSide into blocks.
const (
	minContrast = 14 // grey levels within a block; sharpening raises that above flatContrast
	coreBlocks  = 5  // the side of a square that fits into a symbol, but not into a line of text
	quietBlocks = 7  // the reach of guards, finders and the quiet zone beyond the squares
	maxParts    = 3  // Each part has its own limits on work, so more are searched as one.
)

// findTextured returns the parts of a picture that may hold a symbol with small modules: those around squares in which every block
// has contrast. They do not overlap. g is the picture's first view.
func findTextured(p *picture.Picture, g *grey) (parts []image.Rectangle) {
	toPicture := func(blocks int) int { return blocks * blockSide * p.Width / g.width }
	heights := make([]int, g.width/blockSide+1) // of the runs of blocks with contrast that end in this row
	for y, row := range g.blocks() {
		width := 0
		for x, b := range row {
			heights[x]++
			if b.lightest-b.darkest < minContrast {
				heights[x] = 0
			}
			width++
			if heights[x] < coreBlocks {
				width = 0
			}
			if width >= coreBlocks {
				core := image.Rect(toPicture(x+1-coreBlocks), toPicture(y+1-coreBlocks), toPicture(x+1), toPicture(y+1))
				parts = addPart(parts, core.Inset(-toPicture(quietBlocks)).Intersect(p.Bounds()))
			}
		}
	}
	for len(parts) > maxParts {
		parts = addPart(parts[2:], parts[0].Union(parts[1]))
	}
	return parts
}

// addPart adds a rectangle, joined with all that it overlaps.
func addPart(parts []image.Rectangle, r image.Rectangle) []image.Rectangle {
	for {
		i := slices.IndexFunc(parts, r.Overlaps)
		if i < 0 {
			return append(parts, r)
		}
		r = r.Union(parts[i])
		parts = slices.Delete(parts, i, i+1)
	}
}

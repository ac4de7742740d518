package challenge

import (
	"bytes"
	"slices"

	"gatehouse/engine/picture"
)

const (
	// blockSide is the side of a JPEG block, whose mean survives encoding a picture again.
	blockSide = 8
	// maxEncodingError is what encoding changes in a block's mean, in grey levels: 1 at quality 50, plus rounding.
	// A head that is held still sways by a millimetre a second or more, which is half a pixel between frames. That changes
	// the blocks on its edges by 4 levels and more.
	maxEncodingError = 1
	// sameShare forgives a few blocks, because clipped colours add to the encoding error. quietShare is the share of
	// a frame that a head's outline and features cover; a device in the hand moves every edge of the background too.
	sameShare, quietShare = 0.002, 0.03
	// openingSide is the side, in blocks, of the central square that identifies a step's first picture.
	openingSide = 24
)

// findRepeats reports whether a step repeats a camera picture, and returns the fingerprint of its first.
func findRepeats(pictures []*picture.Picture) (repeated bool, opening []byte) {
	var means [][]byte
	stalls, quiet := 0, 0
	for i, p := range pictures {
		m := blockMeans(p, p.Width/blockSide, p.Height/blockSide)
		switch {
		case slices.ContainsFunc(pictures[:i], func(earlier *picture.Picture) bool { return bytes.Equal(earlier.Pix, p.Pix) }):
			repeated = true
		case i > 0 && isSamePicture(m, means[i-1]):
			stalls++
		case i > 0 && changedShare(m, means[i-1]) <= quietShare:
			quiet++
		case slices.ContainsFunc(means, func(earlier []byte) bool { return isSamePicture(m, earlier) }):
			repeated = true
		}
		means = append(means, m)
	}
	// A fixed camera may see no change between two breaths. It then sees little change in other frames too.
	return repeated || stalls > quiet, blockMeans(pictures[0], openingSide, openingSide)
}

// blockMeans returns the mean luminance of the central columns × rows blocks, or of as many as there are.
func blockMeans(p *picture.Picture, columns, rows int) []byte {
	const lumaR, lumaG, lumaB, scale = 299, 587, 114, 1000 * blockSide * blockSide
	columns, rows = min(columns, p.Width/blockSide), min(rows, p.Height/blockSide)
	left, top := (p.Width/blockSide-columns)/2*blockSide, (p.Height/blockSide-rows)/2*blockSide
	sums := make([]int, columns*rows)
	for y := range rows * blockSide {
		line := p.Pix[3*((top+y)*p.Width+left):]
		for column := range columns {
			var r, g, b int
			pix := (*[3 * blockSide]byte)(line[3*blockSide*column:])
			for i := 0; i < len(pix)-2; i += 3 {
				r, g, b = r+int(pix[i]), g+int(pix[i+1]), b+int(pix[i+2])
			}
			sums[y/blockSide*columns+column] += lumaR*r + lumaG*g + lumaB*b
		}
	}
	means := make([]byte, len(sums))
	for i, s := range sums {
		means[i] = byte((s + scale/2) / scale)
	}
	return means
}

func isSamePicture(a, b []byte) bool { return changedShare(a, b) <= sameShare }

// changedShare returns the share of block means that differ by more than encoding explains.
func changedShare(a, b []byte) float64 {
	if len(a) != len(b) || len(a) == 0 {
		return 1
	}
	changed := 0
	for i := range a {
		if max(a[i], b[i])-min(a[i], b[i]) > maxEncodingError {
			changed++
		}
	}
	return float64(changed) / float64(len(a))
}

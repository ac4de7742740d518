package recapture

import (
	"math"

	"gatehouse/engine/picture"
)

// minPowerRatio is the power ratio at which a peak or a rainbow counts as a screen trace. One public specimen
// reaches 9, and the others stay below 5.
const minPowerRatio = 12

// minCrossingRatio is the power ratio at which a peak that crosses the document's edge counts as a screen trace. Real
// pictures of paper and cards, also on cloth, keyboards and newspapers, stay below 2.7.
const minCrossingRatio = 3.6

// noiseFloor is the power below which a wave is ignored: an amplitude of a fifth
// of a level, which rounding and JPEG blocks can leave.
const noiseFloor = 0.04

// faintNoiseFloor replaces noiseFloor for a peak that crosses the edge, except at the frequencies of JPEG blocks. It is
// about the power of sensor noise in one bin after compression.
const faintNoiseFloor = 0.003

// toleratedMissFraction is the fraction of tiles in which a screen's pattern may be missing, because they are
// dark, overexposed or full of text. The portrait covers a larger fraction, so a guilloche that stops at the
// portrait is not taken for a screen.
const toleratedMissFraction = 0.25

// periodicity returns the strength of a screen's traces as a multiple of their
// limit. It looks for three, in tiles all over the page and the face, and around the document:
//
//   - A peak at one spatial frequency that nearly all tiles share. Guilloches bend
//     and stop at the portrait; a pixel grid and its aliases do not.
//   - A rainbow. Red, green and blue stripes are a third of a pixel apart, so their
//     moiré cycles through the hues, at whatever frequency. Lines of ink only
//     alternate between the ink and the paper.
//   - A peak, even a faint one, that half of the tiles on the page share with half of those around it. Print ends
//     at the document's edge, and a tablecloth begins there (after Kunina, Sher and Nikolaev 2023).
//
// Tiles are taken at full resolution, for the grid, and reduced, for broad bands.
func periodicity(p *picture.Picture, pg page) float64 {
	const tilesAcross = 6 // tiles across the page at reduced resolution
	a := newSpectrumAnalyser()
	strength := a.screenTraceStrength(p, pg.tileCentres(), pg.centresAround(p), 1)
	if reduction := math.Round(pg.width() / (tilesAcross * tileSide)); reduction > 1 {
		strength = max(strength, a.screenTraceStrength(p, pg.tileCentres(), nil, reduction))
	}
	return strength
}

// screenTraceStrength returns the periodicity of tiles that are downscaled by an integer factor.
func (a *spectrumAnalyser) screenTraceStrength(p *picture.Picture, centres, around [][2]float64, reduction float64) float64 {
	const fewestAround = 3 // the tiles along one edge
	var faintPeaks []spectrum
	if len(around) >= fewestAround {
		faintPeaks = make([]spectrum, len(centres)+len(around))
	}
	lumaPeaks, chromaPeaks := make([]spectrum, len(centres)), make([]spectrum, len(centres))
	rainbows := make([]float64, len(centres))
	var (
		luma, chroma tile
		power        spectrum
	)
	for i, centre := range centres {
		extractTiles(&luma, &chroma, p, centre, reduction)
		a.powerSpectrum(&power, &luma)
		peakProminence(&lumaPeaks[i], &power, noiseFloor)
		if faintPeaks != nil {
			peakProminence(&faintPeaks[i], &power, faintNoiseFloor)
		}
		a.powerSpectrum(&power, &chroma)
		peakProminence(&chromaPeaks[i], &power, noiseFloor)
		rainbows[i] = rainbowStrength(&power)
	}
	shared := max(sharedPeak(toleratedMissFraction, lumaPeaks), sharedPeak(toleratedMissFraction, chromaPeaks))
	strength := max(shared, quantile(rainbows, toleratedMissFraction)) / minPowerRatio
	if faintPeaks == nil {
		return strength
	}
	inside, outside := faintPeaks[:len(centres)], faintPeaks[len(centres):]
	for i, centre := range around {
		extractTiles(&luma, &chroma, p, centre, reduction)
		a.powerSpectrum(&power, &luma)
		peakProminence(&outside[i], &power, faintNoiseFloor)
	}
	return max(strength, sharedPeak(0.5, outside, inside)/minCrossingRatio)
}

// tileCentres returns where to take tiles: on a grid over the page, and on the forehead and the cheeks.
func (pg page) tileCentres() [][2]float64 {
	const columns, rows = 5, 3
	var all [][2]float64
	for i := range columns * rows {
		x, y := pg.area.Apply((float64(i%columns)+0.5)/columns, (float64(i/columns)+0.5)/rows)
		all = append(all, [2]float64{x, y})
	}
	for _, at := range [][2]float64{{0.5, 0.2}, {0.25, 0.65}, {0.75, 0.65}} {
		all = append(all, [2]float64{pg.face.X + at[0]*pg.face.W, pg.face.Y + at[1]*pg.face.H})
	}
	return all
}

// centresAround returns where to take tiles just beyond the document's edges, as far as the picture shows them.
func (pg page) centresAround(p *picture.Picture) (all [][2]float64) {
	if pg.whole == nil {
		return nil
	}
	back, ok := pg.whole.Invert()
	if !ok {
		return nil
	}
	const gap = 0.02 // the error of an outline's corners
	out := gap + tileSide/2/pg.width()
	for _, along := range []float64{0.25, 0.5, 0.75} {
		for _, at := range [][2]float64{{-out, along}, {1 + out, along}, {along, -1.5 * out}, {along, 1 + 1.5*out}} {
			x, y := pg.whole.Apply(at[0], at[1])
			x, y = max(tileSide/2, min(x, float64(p.Width)-tileSide/2)), max(tileSide/2, min(y, float64(p.Height)-tileSide/2))
			if u, v := back.Apply(x, y); min(u, v) < -gap || max(u, v) > 1+gap {
				all = append(all, [2]float64{x, y})
			}
		}
	}
	return all
}

// extractTiles fills two tiles from the square around a centre. The square is aligned with the pixels,
// because interpolation would blur a fine grid.
func extractTiles(luma, chroma *tile, p *picture.Picture, centre [2]float64, reduction float64) {
	span := tileSide * reduction
	left := math.Round(max(0, min(centre[0]-span/2, float64(p.Width)-span)))
	top := math.Round(max(0, min(centre[1]-span/2, float64(p.Height)-span)))
	square := p.Extract(tileSide, tileSide, picture.Crop(left, top, span, span, tileSide, tileSide), picture.Replicate)
	for y := range tileSide {
		for x := range tileSide {
			l, c := splitLumaChroma(square.Pix[3*(y*tileSide+x):])
			luma[y][x], chroma[y][x] = complex(l, 0), c
		}
	}
	flattenInk(luma)
}

// flattenInk clamps a tile to the range of its background. Black print has a
// hundred times the power of a moiré, and would hide it.
func flattenInk(luma *tile) {
	var histogram [256]int
	for y := range luma {
		for _, v := range &luma[y] {
			histogram[uint8(real(v))]++
		}
	}
	level := func(share float64) float64 {
		v := 0
		for rest := int(share*tileSide*tileSide) - histogram[0]; rest > 0; rest -= histogram[v] {
			v++
		}
		return float64(v)
	}
	// Print is darker than paper, so the upper half of the histogram gives the spread.
	median := level(0.5)
	darkest := median - 1.5*(level(0.9)-median) - 1
	for y := range luma {
		for x, v := range &luma[y] {
			if real(v) < darkest {
				luma[y][x] = complex(darkest, 0)
			}
		}
	}
}

// peakProminence writes to out the ratio of each bin to its surroundings, in the direction in which the
// surroundings are highest. An edge or a line of text makes a ridge in the spectrum, so its ratio stays at 1.
func peakProminence(out, power *spectrum, floor float32) {
	const blockCycles = tileSide / 8 // JPEG blocks leave peaks within a bin of the multiples of this frequency.
	smooth := power.neighbourhoodMean()
	for y := range tileSide {
		row, up3, down3, up4, down4 := &smooth[y], &smooth[wrapIndex(y-3)], &smooth[wrapIndex(y+3)], &smooth[wrapIndex(y-4)], &smooth[wrapIndex(y+4)]
		for x := range tileSide {
			around := highest(row[wrapIndex(x-4)]+row[wrapIndex(x+4)], up4[x]+down4[x], up3[wrapIndex(x-3)]+down3[wrapIndex(x+3)],
				up3[wrapIndex(x+3)]+down3[wrapIndex(x-3)])
			least := floor
			if (x+1)%blockCycles <= 2 && (y+1)%blockCycles <= 2 {
				least = noiseFloor
			}
			out[y][x] = power[y][x] / (around/2 + least)
		}
	}
}

// sharedPeak returns the height of the highest peak that, in each group, all but a fraction of the tiles have within one
// bin of each other.
func sharedPeak(missFraction float64, groups ...[]spectrum) float64 {
	const lowest = 4 // cycles per tile; lower frequencies are the page's own layout
	var heights []float64
	best := 1.0
	heightAt := func(tiles []spectrum, x, y int) float64 { // It returns 0 as soon as the peak cannot exceed the best.
		mayMiss := int(missFraction * float64(len(tiles)))
		heights = heights[:0]
		for i := range tiles {
			if heights = append(heights, tiles[i].highestAround(x, y)); heights[i] <= best {
				if mayMiss--; mayMiss < 0 {
					return 0
				}
			}
		}
		return quantile(heights, missFraction)
	}
	for y := -tileSide / 2; y < tileSide/2; y++ {
		for x := -tileSide / 2; x < tileSide/2; x++ {
			if x*x+y*y < lowest*lowest {
				continue
			}
			height := math.Inf(1)
			for i := 0; i < len(groups) && height > best; i++ {
				height = min(height, heightAt(groups[i], x, y))
			}
			best = max(best, height)
		}
	}
	return best
}

// highestAround returns the largest value of a bin and its eight neighbours.
func (s *spectrum) highestAround(x, y int) float64 {
	var most float32
	for j := y - 1; j <= y+1; j++ {
		row := &s[wrapIndex(j)]
		most = highest(most, row[wrapIndex(x-1)], row[wrapIndex(x)], row[wrapIndex(x+1)])
	}
	return float64(most)
}

// rainbowStrength returns the maximum asymmetry of the spectrum of Cb + i·Cr. A cycling hue has all its
// power at a frequency f and none at -f, while two alternating colours have the same power at both.
func rainbowStrength(power *spectrum) float64 {
	const lowest = 2 // cycles per tile: rainbow printing blends its inks once
	smooth := power.neighbourhoodMean()
	var most float32
	for y := -tileSide / 2; y < tileSide/2; y++ {
		for x := -tileSide / 2; x < tileSide/2; x++ {
			if x*x+y*y >= lowest*lowest {
				most = max(most, power[wrapIndex(y)][wrapIndex(x)]/(2*smooth[wrapIndex(-y)][wrapIndex(-x)]+noiseFloor))
			}
		}
	}
	return float64(most)
}

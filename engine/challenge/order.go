package challenge

import (
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Order says how much the frames of a step resemble their neighbours. A hand and a head drift, so it shows the frames'
// order even if nobody means to move. It uses ranks and medians, which a jolt does not dominate.
type Order struct {
	// Next is the mean rank, from 0 to 1, of the differences between neighbours among those between any two frames.
	// It is about 0.5 if the frames are in random order.
	Next float64 `json:"next"`
	// Nearest is the median difference from the most similar frame, as a share of that between any two.
	// It is about 1 if the frames differ only by noise.
	Nearest float64 `json:"nearest"`
}

const (
	// minOrderFrames keeps frames about 300 ms apart at most. In a longer time, a hand can sway out and back.
	minOrderFrames = 13
	// maxNext is about twice what a steady hand gives, which leaves room for a tremor.
	maxNext = 0.36
	// maxNearest requires that most of the differences come from movement.
	maxNearest = 0.5
)

// isScrambled reports whether the picture moves, but frames resemble the next hardly more than any other.
func (o Order) isScrambled() bool { return o.Next > maxNext && o.Nearest < maxNearest }

// measureOrder compares all frames with each other. It returns the zero Order if they are too few, or mostly alike.
func measureOrder(pictures []*picture.Picture) Order {
	n := len(pictures)
	if n < minOrderFrames {
		return Order{}
	}
	layouts := make([][]float64, n)
	for i, p := range pictures {
		layouts[i] = extractLayout(p)
	}
	var all, next []float64
	nearest := slices.Repeat([]float64{math.Inf(1)}, n)
	for i, a := range layouts {
		for j, b := range layouts[:i] {
			var d float64
			for k := range a {
				d += (a[k] - b[k]) * (a[k] - b[k])
			}
			all, nearest[i], nearest[j] = append(all, d), min(nearest[i], d), min(nearest[j], d)
			if j == i-1 {
				next = append(next, d)
			}
		}
	}
	slices.Sort(all)
	slices.Sort(nearest)
	if all[len(all)/2] == 0 {
		return Order{}
	}
	ranks := 0
	for _, d := range next {
		rank, _ := slices.BinarySearch(all, d)
		ranks += rank
	}
	return Order{Next: round(float64(ranks) / float64(len(next)*len(all))), Nearest: round(nearest[n/2] / all[len(all)/2])}
}

// extractLayout returns the logarithm of the luminance in coarse cells, which a tremor hardly changes. The mean of each
// row and column is removed, and with it the exposure and the bands of a flickering lamp.
func extractLayout(p *picture.Picture) []float64 {
	const cellSide, dark = 5, 16 // blocks; and grey levels that keep the logarithm from amplifying noise in shadows
	columns, rows := p.Width/blockSide/cellSide, p.Height/blockSide/cellSide
	cells := make([]float64, columns*rows)
	for i, m := range blockMeans(p, columns*cellSide, rows*cellSide) {
		x, y := i%(columns*cellSide), i/(columns*cellSide)
		cells[y/cellSide*columns+x/cellSide] += float64(m) / (cellSide * cellSide)
	}
	ofColumn, ofRow, mean := make([]float64, columns), make([]float64, rows), 0.0
	for i := range cells {
		cells[i] = math.Log(cells[i] + dark)
		ofColumn[i%columns] += cells[i] / float64(rows)
		ofRow[i/columns] += cells[i] / float64(columns)
		mean += cells[i] / float64(len(cells))
	}
	for i := range cells {
		cells[i] += mean - ofColumn[i%columns] - ofRow[i/columns]
	}
	return cells
}

package document

import (
	"gatehouse/engine/picture"
)

// Parameters of the text band finder. With these values it finds the MRZ in all 16 specimen photographs, in
// 2–8 ms and without a model.
const (
	bandSide      = 700 // long side, pixels; all sizes below are at this scale
	bandMinRatio  = 6
	bandMinLong   = 150
	bandMinShort  = 4
	bandGrowLong  = 8
	bandGrowShort = 6
)

// findBands finds dark, dense lines of text, such as an MRZ: those that run across, and if sideways is set, those that run down.
func findBands(p *picture.Picture, sideways bool) [][]box {
	scale := float64(bandSide) / float64(max(p.Width, p.Height))
	g := newGreyImage(max(1, int(float64(p.Width)*scale)), max(1, int(float64(p.Height)*scale)))
	for i, v := range p.Luma(g.w, g.h) {
		g.px[i] = byte(v + 0.5)
	}
	sx, sy := float64(p.Width)/float64(g.w), float64(p.Height)/float64(g.h)
	toPicture := func(q vec) vec { return vec{(q.x+0.5)*sx - 0.5, (q.y+0.5)*sy - 0.5} }
	found := [][]box{levelBands(g, toPicture)}
	if sideways {
		found = append(found, levelBands(g.rotate90(), func(q vec) vec { return toPicture(vec{q.y, float64(g.h-1) - q.x}) }))
	}
	return found
}

func levelBands(g greyImage, toPicture func(vec) vec) (found []box) {
	marks := g.blur().blackHat(17, 7).edgeMagnitude().morphClose(21, 3)
	marks = marks.binarise(marks.otsuThreshold()).morphOpen(5, 3)
	for _, c := range connectedComponents(marks.mask(), marks.w, marks.h) {
		b := minimumBox(c.ends)
		if b.short < bandMinShort || b.long < bandMinLong || b.ratio() < bandMinRatio {
			continue
		}
		b.long += bandGrowLong
		b.short += bandGrowShort
		b.score = 1
		found = append(found, b.transform(toPicture))
	}
	return found
}

package mrzscan

import (
	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/grey"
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
func findBands(p *picture.Picture, sideways bool) [][]geom.Box {
	scale := float64(bandSide) / float64(max(p.Width, p.Height))
	w, h := max(1, int(float64(p.Width)*scale)), max(1, int(float64(p.Height)*scale))
	g := grey.Image{W: w, H: h, Pix: p.Grey(p.Bounds(), w, h)}
	sx, sy := float64(p.Width)/float64(g.W), float64(p.Height)/float64(g.H)
	toPicture := func(q geom.Vec) geom.Vec { return geom.XY((q.X+0.5)*sx-0.5, (q.Y+0.5)*sy-0.5) }
	found := [][]geom.Box{levelBands(g, toPicture)}
	if sideways {
		found = append(found, levelBands(g.Rotate90(), func(q geom.Vec) geom.Vec { return toPicture(geom.XY(q.Y, float64(g.H-1)-q.X)) }))
	}
	return found
}

func levelBands(g grey.Image, toPicture func(geom.Vec) geom.Vec) (found []geom.Box) {
	marks := g.Blur().BlackHat(17, 7).EdgeMagnitude().Close(21, 3)
	marks = marks.Binarise(marks.OtsuThreshold()).Open(5, 3)
	for _, c := range geom.ConnectedComponents(marks.Mask(), marks.W, marks.H) {
		b := geom.MinimumBox(c.Ends)
		if b.Short < bandMinShort || b.Long < bandMinLong || b.Ratio() < bandMinRatio {
			continue
		}
		b.Long += bandGrowLong
		b.Short += bandGrowShort
		b.Score = 1
		found = append(found, b.Transform(toPicture))
	}
	return found
}

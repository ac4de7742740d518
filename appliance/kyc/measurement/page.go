package measurement

import (
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
)

// pageRegion is the region of a picture that belongs to an MRZ. A nil pageRegion is the whole picture.
type pageRegion struct {
	corner      [2]float64 // upper left of the MRZ
	right, down [2]float64 // a millimetre on the page, in pixels of the original
	width       float64    // width of the MRZ, in millimetres
	above       float64    // page height above the MRZ
}

// hasMRZOnBack reports whether the MRZ is on the side without the portrait, as on cards (Doc 9303-5).
func hasMRZOnBack(d *document.Document) bool { return d.MRZ != nil && d.MRZ.Format == mrz.TD1 }

// locatePage locates the page from its MRZ, whose position on the page is fixed (Doc 9303-4 to -7).
func locatePage(d *document.Document) *pageRegion {
	if d.Place == nil || d.MRZ == nil {
		return nil
	}
	p := &pageRegion{corner: d.Place[0]}
	pageHeight := 88.0
	switch p.width = 111.8; d.MRZ.Format {
	case mrz.TD1:
		p.width, pageHeight = 76.2, 54
	case mrz.TD2, mrz.MRVB, mrz.FRID:
		p.width, pageHeight = 91.4, 74
	}
	p.above = pageHeight - mrzHeight
	for i := range 2 {
		p.right[i] = (d.Place[1][i] - d.Place[0][i]) / p.width
	}
	p.down = [2]float64{-p.right[1], p.right[0]}
	return p
}

const (
	// mrzHeight is the height of the MRZ strip at the foot of a page, in millimetres.
	mrzHeight = 23.2
	// margin is the maximum of both margins beside the MRZ text together, in millimetres.
	margin = 13.2
)

// contains reports whether the centre of a box is on the page.
func (p *pageRegion) contains(b face.Box) bool {
	if p == nil {
		return true
	}
	x, y := b.X+b.W/2-p.corner[0], b.Y+b.H/2-p.corner[1]
	scale := p.right[0]*p.right[0] + p.right[1]*p.right[1]
	along, down := (x*p.right[0]+y*p.right[1])/scale, (x*p.down[0]+y*p.down[1])/scale
	return along > -margin && along < p.width+margin && down > -p.above-margin/2 && down < mrzHeight
}

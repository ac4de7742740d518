package document

import (
	"context"

	"gatehouse/engine/picture"
)

// ReadSides reads the pictures of one document. It returns a reading for each picture, and the index of the
// reading with the most reliable MRZ. That reading holds the comparison with the printed text of all sides.
func (r *Reader) ReadSides(ctx context.Context, pictures []*picture.Picture, o Options) (read []*Document, best int, err error) {
	var sides []*side
	for i, p := range pictures {
		s, err := r.readMRZ(ctx, p, o.Today)
		if err != nil {
			return nil, 0, err
		}
		s.Sides = len(pictures)
		sides, read = append(sides, s), append(read, s.Document)
		if s.reliabilityRank() > sides[best].reliabilityRank() {
			best = i
		}
	}
	sides[best].correctMRZ(o.Chip)
	switch main := sides[best]; {
	case o.Text == TextNever:
	case main.MRZ == nil:
		best, err = r.readWithoutMRZ(ctx, sides, o)
	case len(main.MRZ.Hidden) == 0 || o.Text == TextAlways: // Printed text cannot replace hidden characters.
		err = r.checkPrint(ctx, sides, main, o)
	}
	if err != nil {
		return nil, 0, err
	}
	for _, s := range sides {
		both, err := r.locateFront(ctx, s, sides[best])
		if err != nil {
			return nil, 0, err
		}
		s.recordOutlines(both)
	}
	read[best].keepUnmergedPrint()
	maskAadhaar(read)
	return read, best, nil
}

// readWithoutMRZ reads each side of a document that shows no MRZ. It returns the index of the side with the most
// printed fields, which then holds the fields of all sides.
func (r *Reader) readWithoutMRZ(ctx context.Context, sides []*side, o Options) (best int, err error) {
	for i, s := range sides {
		if err := r.readCardInOutline(ctx, s, o.Layouts); err != nil {
			return 0, err
		}
		if err := r.readLicenceLine(ctx, s); err != nil {
			return 0, err
		}
		if s.printRank() > sides[best].printRank() {
			best = i
		}
	}
	for _, s := range sides {
		if s != sides[best] {
			sides[best].absorb(s.Document)
		}
	}
	if err := sides[best].readBarcodes(ctx, sides, o.UIDAI); err != nil {
		return 0, err
	}
	sides[best].dropDoubtfulName()
	return best, r.findCardOverprint(ctx, sides, sides[best])
}

// reliabilityRank orders readings by how reliable their MRZ is.
func (d *Document) reliabilityRank() int {
	switch {
	case d.MRZ == nil:
		return 0
	case d.Trusted:
		return 3
	case d.MRZ.Valid:
		return 2
	}
	return 1
}

package document

import (
	"context"

	"gatehouse/engine/picture"
)

// Scan is a picture of one side, with all that has been measured in it.
type Scan struct{ whole *detections }

// NewScan returns the scan of a picture, in which nothing is measured yet.
func NewScan(p *picture.Picture) *Scan { return &Scan{&detections{p: p}} }

// Picture returns the picture as it was taken.
func (s *Scan) Picture() *picture.Picture { return s.whole.p }

// Bytes returns about how much memory the scan holds.
func (s *Scan) Bytes() int { return len(s.whole.p.Pix) }

// Outline returns the clearest outline, or nil. It uses edges alone, and so cannot tell which way is up.
func (s *Scan) Outline() *Outline {
	all := s.whole.alone(minAroundText)
	if len(all) == 0 {
		return nil
	}
	return new(newSide(nil, s.whole.p).outlineOf(all[0].facing(vec{1, 0})))
}

// ReadScans is like ReadSides, for pictures that may be read more than once.
func (r *Reader) ReadScans(ctx context.Context, scans []*Scan, o Options) (read []*Document, best int, err error) {
	var pictures []*picture.Picture
	for _, s := range scans {
		pictures = append(pictures, s.Picture())
	}
	return r.ReadSides(ctx, pictures, o)
}

package document

import (
	"sync/atomic"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/picture"
)

// Scan is a picture of one side, with all that has been measured in it, so that reading it again costs little. The result does not
// depend on earlier readings. It is safe for concurrent use.
type Scan struct {
	scene *outline.Scene
	kept  atomic.Pointer[memo] // nil while a reading has it
	bytes atomic.Int64
}

// memo holds the measurements of a picture that depend neither on the options nor on the other side.
type memo struct {
	work          *ocr.Work
	mirror        *outline.Scene
	views         map[viewKey]outline.View
	location      *location
	overprintArea *printed.OverprintArea
	barcodes      *scannedBarcodes
}

type viewKey struct {
	in      *outline.Scene
	outline geom.Quad
	width   int
}

// NewScan returns the scan of a picture, in which nothing is measured yet.
func NewScan(p *picture.Picture) *Scan { return &Scan{scene: outline.NewScene(p.Frozen(), false)} }

// Picture returns the picture as it was taken.
func (s *Scan) Picture() *picture.Picture { return s.scene.Picture }

// Bytes returns about how much memory the scan holds.
func (s *Scan) Bytes() int { return 3*len(s.scene.Picture.Pix)/2 + int(s.bytes.Load()) } // A picture keeps its grey levels.

// Outline returns the clearest outline, or nil. It uses edges alone, and so cannot tell which way is up.
func (s *Scan) Outline() *Outline {
	rivals := s.scene.Clearest()
	if len(rivals) == 0 {
		return nil
	}
	return new(s.scene.OutlineOf(rivals[0].Quad))
}

// take returns the measurements for one reading's own use. They are new if another reading has them, or had other models.
func (s *Scan) take(models *ocr.Models) *memo {
	if m := s.kept.Swap(nil); m != nil && m.work.Models == models {
		return m
	}
	return &memo{work: models.NewWork(), views: map[viewKey]outline.View{}}
}

func (s *Scan) putBack(m *memo) {
	n := 2 << 20 // the readings and the small pictures
	for _, v := range m.views {
		n += len(v.Picture.Pix)
	}
	if m.mirror != nil {
		n += len(m.mirror.Picture.Pix)
	}
	s.bytes.Store(int64(3 * n / 2))
	s.kept.Store(m)
}

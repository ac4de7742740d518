// Package outline locates a document by its edges, and rectifies it. It uses no model.
package outline

import (
	"slices"
	"sync"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// View is a picture or a rectified part of it.
type View struct {
	Picture *picture.Picture
	// ToWhole maps its pixels to those of the whole picture.
	ToWhole picture.Transform
	// size is that of the whole picture, if a Scene has made the view.
	size geom.Vec
}

// LeavesPicture reports whether a part of a quadrilateral in the view is known to lie outside the whole picture.
func (v View) LeavesPicture(q geom.Quad) bool {
	whole := q.Through(v.ToWhole)
	return v.size.X > 0 && slices.ContainsFunc(whole[:], func(c geom.Vec) bool { return min(c.X, c.Y) < 0 || c.X > v.size.X || c.Y > v.size.Y })
}

// Scene is a whole picture with the outlines in it, which are searched for once.
type Scene struct {
	View
	// Original is the picture as it was taken. The view is the same, or its mirror image.
	Original *picture.Picture
	// Quads returns the possible outlines, best first.
	Quads func() []Candidate
}

// NewScene returns the scene of a picture, or of its mirror image.
func NewScene(p *picture.Picture, mirrored bool) *Scene {
	s := &Scene{View: View{p, picture.Identity(), geom.XY(float64(p.Width), float64(p.Height))}, Original: p}
	if mirrored {
		s.Picture = p.Mirror()
	}
	s.Quads = sync.OnceValue(func() []Candidate {
		if s.IsTooSmall() {
			return nil
		}
		return newEdgeMap(s.Picture).quads()
	})
	return s
}

// IsTooSmall reports whether the picture cannot hold an MRZ, even of 30 characters of 5 pixels.
func (s *Scene) IsTooSmall() bool { return max(s.Picture.Width, s.Picture.Height) < 150 }

// ToOriginal maps the scene's pixels to the original's.
func (s *Scene) ToOriginal() picture.Transform {
	k := s.Original.Reduction()
	if s.Picture != s.Original {
		return picture.Affine(-k, 0, k*float64(s.Original.Width), 0, k, 0)
	}
	return picture.Affine(k, 0, 0, 0, k, 0)
}

// OutlineOf returns a quadrilateral in original pixels.
func (s *Scene) OutlineOf(q geom.Quad) Outline {
	q = q.Through(s.ToOriginal())
	return Outline{{q[0].X, q[0].Y}, {q[1].X, q[1].Y}, {q[2].X, q[2].Y}, {q[3].X, q[3].Y}}
}

// Rectify returns what lies in an outline, upright and at the given width in pixels.
func (s *Scene) Rectify(q geom.Quad, width int) View {
	o := s.OutlineOf(q)
	page := o.Rectify(s.Original, width)
	back, _ := s.ToOriginal().Invert()
	return View{page.Picture, page.ToOriginal.Then(back), s.size}
}

// CutsOff reports whether an outline leaves the picture by more than the document's unprinted border.
func (s *Scene) CutsOff(q geom.Quad) bool {
	const x, y = 0.04, 0.06 // fractions of the width and of the height
	return s.LeavesPicture(geom.Quad{geom.XY(x, y), geom.XY(1-x, y), geom.XY(1-x, 1-y), geom.XY(x, 1-y)}.Through(q.Transform()))
}

// PageWidth returns the width at which a page keeps its detail when it is rectified. More than 35 pixels for each character of an
// MRZ would add nothing.
func PageWidth(q geom.Quad) int {
	const sharpen, most = 1.2, 1700 // Interpolating at the same size would blur.
	return int(min(sharpen*max(q.Side(0).Length(), q.Side(2).Length()), most))
}

// IsInMargin reports whether a line of a rectified card's picture belongs to whatever the card lies on.
func IsInMargin(p *picture.Picture, b geom.Box) bool {
	const margin = 0.03 // of the picture's width: about the margin that rectifying leaves
	w, h := float64(p.Width), float64(p.Height)
	return min(b.Centre.X, w-b.Centre.X, b.Centre.Y, h-b.Centre.Y) < margin*w
}

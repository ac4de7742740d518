package document

import (
	"slices"
	"sync"

	"gatehouse/engine/picture"
)

// view is a picture or a rectified part of it.
type view struct {
	p *picture.Picture
	// toWhole maps its pixels to those of the whole picture.
	toWhole picture.Transform
}

// scene is a whole picture with the outlines in it, which are searched for once.
type scene struct {
	view
	// original is the picture as it was taken. The view is the same, or its mirror image.
	original *picture.Picture
	// quads returns the possible outlines, best first.
	quads func() []scoredQuad
}

// newScene returns the scene of a picture, or of its mirror image.
func newScene(p *picture.Picture, mirrored bool) *scene {
	s := &scene{view: view{p, picture.Identity()}, original: p}
	if mirrored {
		s.p = p.Mirror()
	}
	s.quads = sync.OnceValue(func() []scoredQuad {
		if s.isTooSmall() {
			return nil
		}
		return newEdgeMap(s.p).quads()
	})
	return s
}

// isTooSmall reports whether the picture cannot hold an MRZ, even of 30 characters of 5 pixels.
func (s *scene) isTooSmall() bool { return max(s.p.Width, s.p.Height) < 150 }

// toOriginal maps the scene's pixels to the original's.
func (s *scene) toOriginal() picture.Transform {
	k := s.original.Reduction()
	if s.p != s.original {
		return picture.Affine(-k, 0, k*float64(s.original.Width), 0, k, 0)
	}
	return picture.Affine(k, 0, 0, 0, k, 0)
}

// outlineOf returns a quadrilateral in original pixels.
func (s *scene) outlineOf(q quad) Outline {
	q = q.through(s.toOriginal())
	return Outline{{q[0].x, q[0].y}, {q[1].x, q[1].y}, {q[2].x, q[2].y}, {q[3].x, q[3].y}}
}

// rectify returns what lies in an outline, upright and at the given width in pixels.
func (s *scene) rectify(q quad, width int) view {
	o := s.outlineOf(q)
	page := o.Rectify(s.original, width)
	back, _ := s.toOriginal().Invert()
	return view{page.Picture, page.ToOriginal.Then(back)}
}

// cutsOff reports whether an outline leaves the picture by more than the document's unprinted border.
func (s *scene) cutsOff(q quad) bool {
	const x, y = 0.04, 0.06 // fractions of the width and of the height
	inner := quad{{x, y}, {1 - x, y}, {1 - x, 1 - y}, {x, 1 - y}}.through(q.transform())
	return slices.ContainsFunc(inner[:], func(c vec) bool {
		return min(c.x, c.y) < 0 || c.x > float64(s.p.Width) || c.y > float64(s.p.Height)
	})
}

// pageWidth returns the width at which a page keeps its detail when it is rectified. More than 35 pixels for each character of an
// MRZ would add nothing.
func pageWidth(q quad) int {
	const sharpen, most = 1.2, 1700 // Interpolating at the same size would blur.
	return int(min(sharpen*max(q.side(0).length(), q.side(2).length()), most))
}

// isInMargin reports whether a line of a rectified card's picture belongs to whatever the card lies on.
func isInMargin(p *picture.Picture, b box) bool {
	const margin = 0.03 // of the picture's width: about the margin that rectifying leaves
	w, h := float64(p.Width), float64(p.Height)
	return min(b.c.x, w-b.c.x, b.c.y, h-b.c.y) < margin*w
}

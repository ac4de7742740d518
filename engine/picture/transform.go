package picture

import (
	"image"
	"math"
)

// Transform is a row-major 3×3 homogeneous matrix that maps destination pixels to source pixels. Integer
// coordinates are pixel centres.
type Transform [9]float64

// Identity maps every pixel to itself.
func Identity() Transform { return Transform{1, 0, 0, 0, 1, 0, 0, 0, 1} }

// Affine returns the transform x' = ax+by+c, y' = dx+ey+f.
func Affine(a, b, c, d, e, f float64) Transform { return Transform{a, b, c, d, e, f, 0, 0, 1} }

// Crop maps a width × height picture onto the source rectangle whose corner is
// x, y and whose sides are w, h, in pixel edges (0 is the left edge of the
// first pixel).
func Crop(x, y, w, h float64, width, height int) Transform {
	sx, sy := w/float64(width), h/float64(height)
	return Affine(sx, 0, x+sx/2-0.5, 0, sy, y+sy/2-0.5)
}

// Rotation turns the source by angle (radians, clockwise as seen) about its
// point x, y.
func Rotation(angle, x, y float64) Transform {
	s, c := math.Sincos(angle)
	return Affine(c, -s, x-c*x+s*y, s, c, y-s*x-c*y)
}

// Perspective maps the corners of the unit square, clockwise from the origin, onto those of a convex quadrilateral
// (Heckbert 1989).
func Perspective(q [4][2]float64) Transform {
	x0, y0, x1, y1, x2, y2, x3, y3 := q[0][0], q[0][1], q[1][0], q[1][1], q[2][0], q[2][1], q[3][0], q[3][1]
	sx, sy, det := x0-x1+x2-x3, y0-y1+y2-y3, (x1-x2)*(y3-y2)-(x3-x2)*(y1-y2)
	g, h := (sx*(y3-y2)-sy*(x3-x2))/det, (sy*(x1-x2)-sx*(y1-y2))/det
	return Transform{x1 - x0 + g*x1, x3 - x0 + h*x3, x0, y1 - y0 + g*y1, y3 - y0 + h*y3, y0, g, h, 1}
}

// Then returns the transform that applies t, then u.
func (t Transform) Then(u Transform) Transform {
	var r Transform
	for i := range 3 {
		for j := range 3 {
			for k := range 3 {
				r[3*i+j] += u[3*i+k] * t[3*k+j]
			}
		}
	}
	return r
}

// Apply maps one point.
func (t Transform) Apply(x, y float64) (float64, float64) {
	w := t[6]*x + t[7]*y + t[8]
	return (t[0]*x + t[1]*y + t[2]) / w, (t[3]*x + t[4]*y + t[5]) / w
}

// Invert returns the inverse transform. ok is false if t is singular.
func (t Transform) Invert() (inv Transform, ok bool) {
	det := t[0]*(t[4]*t[8]-t[5]*t[7]) - t[1]*(t[3]*t[8]-t[5]*t[6]) + t[2]*(t[3]*t[7]-t[4]*t[6])
	if det == 0 || math.IsNaN(det) || math.IsInf(det, 0) {
		return inv, false
	}
	return Transform{
		(t[4]*t[8] - t[5]*t[7]) / det, (t[2]*t[7] - t[1]*t[8]) / det, (t[1]*t[5] - t[2]*t[4]) / det,
		(t[5]*t[6] - t[3]*t[8]) / det, (t[0]*t[8] - t[2]*t[6]) / det, (t[2]*t[3] - t[0]*t[5]) / det,
		(t[3]*t[7] - t[4]*t[6]) / det, (t[1]*t[6] - t[0]*t[7]) / det, (t[0]*t[4] - t[1]*t[3]) / det,
	}, true
}

func (t Transform) isAffine() bool { return t[6] == 0 && t[7] == 0 && t[8] == 1 }

// isAxisAligned reports whether t is axis-aligned and not mirrored.
func (t Transform) isAxisAligned() bool {
	return t.isAffine() && t[1] == 0 && t[3] == 0 && t[0] > 0 && t[4] > 0
}

// SimilarityTransform returns the least-squares similarity transform (rotation, scale and shift, without
// reflection) that maps from onto to. ok is false if the points coincide.
func SimilarityTransform(from, to [][2]float64) (t Transform, ok bool) {
	n := float64(len(from))
	var fx, fy, tx, ty float64
	for i := range from {
		fx, fy, tx, ty = fx+from[i][0]/n, fy+from[i][1]/n, tx+to[i][0]/n, ty+to[i][1]/n
	}
	var a, b, norm float64
	for i := range from {
		x, y, u, v := from[i][0]-fx, from[i][1]-fy, to[i][0]-tx, to[i][1]-ty
		a += x*u + y*v
		b += x*v - y*u
		norm += x*x + y*y
	}
	if norm == 0 || math.IsNaN(norm) || math.IsInf(norm, 0) {
		return t, false
	}
	a, b = a/norm, b/norm
	return Affine(a, -b, tx-a*fx+b*fy, b, a, ty-b*fx-a*fy), a != 0 || b != 0
}

// downscale returns the picture downscaled by the factor r.
func (p *Picture) downscale(r int) *Picture {
	s := p.Resize((p.Width+r-1)/r, (p.Height+r-1)/r)
	s.FullWidth, s.FullHeight = p.FullWidth, p.FullHeight
	return s
}

// crop returns the part of the picture within r, given in pixels of the original.
func (p *Picture) crop(r image.Rectangle) *Picture {
	if r == image.Rect(0, 0, p.FullWidth, p.FullHeight) {
		return p
	}
	k := int(math.Round(p.Reduction()))
	x, y := r.Min.X/k, r.Min.Y/k
	out := &Picture{Width: min((r.Dx()+k-1)/k, p.Width-x), Height: min((r.Dy()+k-1)/k, p.Height-y), FullWidth: r.Dx(), FullHeight: r.Dy()}
	out.Pix = newPixelBuffer(3 * out.Width * out.Height)
	for row := range out.Height {
		copy(out.Pix[3*row*out.Width:][:3*out.Width], p.Pix[3*((y+row)*p.Width+x):])
	}
	return out
}

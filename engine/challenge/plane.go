package challenge

import (
	"math"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// plane is a square grey picture of a face, in face coordinates: u runs from -1 to 1 in eye distances, from the point
// between the eyes, and v from -0.5 to 1.5 in distances from the eyes to the mouth.
type plane struct {
	side int
	pix  []float32
}

// planeTop and planeSpan are the least v, and the range of u and v.
const planeTop, planeSpan = -0.5, 2.0

// faceAxes returns the point between the eyes, the vector from eye to eye, and the vector down to the mouth.
func faceAxes(f *face.Face) (origin, across, down face.Point) {
	l := &f.Landmarks
	for i := range origin {
		origin[i] = (l[0][i] + l[1][i]) / 2
		across[i] = l[1][i] - l[0][i]
		down[i] = (l[3][i]+l[4][i])/2 - origin[i]
	}
	return origin, across, down
}

// locateNose returns the nose's tip in face coordinates. No affine change of a flat picture alters them.
func locateNose(f *face.Face) (u, v float64) {
	origin, across, down := faceAxes(f)
	x, y := f.Landmarks[2][0]-origin[0], f.Landmarks[2][1]-origin[1]
	area := across[0]*down[1] - across[1]*down[0]
	return (x*down[1] - y*down[0]) / area, (y*across[0] - x*across[1]) / area
}

// faceTransform maps the pixels of a plane to those of the frame.
func faceTransform(s *sighting, side int) picture.Transform {
	origin, across, down := faceAxes(&s.face)
	k := planeSpan / float64(side)
	return picture.Affine(k, 0, (k-planeSpan)/2, 0, k, k/2+planeTop).Then(picture.Affine(across[0], down[0], origin[0], across[1], down[1], origin[1]))
}

func extractFace(s *sighting, side int) plane {
	p := plane{side, make([]float32, side*side)}
	t := picture.Target{Width: side, Height: side, Colour: picture.Grey, Mean: []float32{0}, Std: []float32{1}}
	s.picture.Warp(p.pix, &t, faceTransform(s, side), picture.Replicate)
	return p
}

// distance returns the root mean square of the difference.
func (p plane) distance(q plane) float64 {
	var sum float64
	for i, v := range p.pix {
		sum += float64((v - q.pix[i]) * (v - q.pix[i]))
	}
	return math.Sqrt(sum / float64(len(p.pix)))
}

// at interpolates bilinearly. Outside the plane it returns the nearest pixel.
func (p plane) at(x, y float64) float64 {
	last := float64(p.side) - 1.001
	x, y = min(max(x, 0), last), min(max(y, 0), last)
	i, fx, fy := int(y)*p.side+int(x), x-float64(int(x)), y-float64(int(y))
	top := float64(p.pix[i])*(1-fx) + float64(p.pix[i+1])*fx
	bottom := float64(p.pix[i+p.side])*(1-fx) + float64(p.pix[i+p.side+1])*fx
	return top*(1-fy) + bottom*fy
}

// blur applies a box filter in both directions.
func (p plane) blur(radius int) plane {
	for range 2 { // each pass transposes
		out := plane{p.side, make([]float32, len(p.pix))}
		for y := range p.side {
			row := p.pix[y*p.side:][:p.side]
			var sum float32
			for x := -radius; x < radius; x++ {
				sum += row[max(x, 0)]
			}
			for x := range row {
				sum += row[min(x+radius, p.side-1)]
				out.pix[x*p.side+y] = sum / float32(2*radius+1)
				sum -= row[max(x-radius, 0)]
			}
		}
		p = out
	}
	return p
}

// detail keeps the texture and removes shading and exposure, which change when a head turns.
func (p plane) detail() plane {
	const radius, noise = 4, 2 // pixels, and grey levels that are not amplified
	p = p.blur(1)
	out, squares := p.blur(radius), plane{p.side, make([]float32, len(p.pix))}
	for i, v := range p.pix {
		out.pix[i] = v - out.pix[i]
		squares.pix[i] = out.pix[i] * out.pix[i]
	}
	for i, v := range squares.blur(2 * radius).pix {
		out.pix[i] /= float32(math.Sqrt(float64(max(v, 0)) + noise*noise))
	}
	return out
}

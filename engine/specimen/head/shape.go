package head

import (
	"math"
	"math/rand/v2"

	"gatehouse/engine/face"
)

const (
	// pupilDistance is the mean of adults. It sets the scale of every portrait.
	pupilDistance = 63
	// faceCentre is how far below the eyes the camera aims.
	faceCentre = 20
	// portraitDistance is the assumed distance of the camera that took the portrait.
	portraitDistance = 1500
)

// shape is the relief of a head and its shoulders, as seen from the front. The places of nose, mouth and chin come
// from the portrait; the depths are drawn from the ranges of adults.
type shape struct {
	noseX, noseY, mouthX, mouthY, chinY float64

	halfWidth, crownY float64
	depth             float64 // from the eyes back to the ears
	nose              float64 // from the lip forward to the tip
	bridge, socket    float64
	cheek, lips, chin float64
}

// newShape takes the five landmarks and the width of the face.
func newShape(p [5]face.Point, width float64, r *rand.Rand) *shape {
	s := &shape{noseX: p[2][0], noseY: p[2][1], mouthX: (p[3][0] + p[4][0]) / 2, mouthY: (p[3][1] + p[4][1]) / 2,
		halfWidth: min(max(width/2, 62), 78), crownY: -108, depth: between(r, 68, 82), nose: between(r, 14, 23), bridge: between(r, 3, 9),
		socket: between(r, 5, 10), cheek: between(r, 2, 6), lips: between(r, 4, 9), chin: between(r, 5, 11)}
	s.chinY = s.mouthY + 48
	return s
}

// radius returns 0 in the middle of the face and 1 on the head's outline.
func (s *shape) radius(x, y float64) float64 {
	if y < 0 {
		return math.Hypot(x/s.halfWidth, y/s.crownY)
	}
	return math.Hypot(x/s.halfWidth, y/s.chinY)
}

// surface returns the point that the portrait shows at x, y, and how far it follows a turn of the head, 0 to 1.
func (s *shape) surface(x, y float64) (vector, float64) {
	neck := s.depth - 42*math.Sqrt(max(0, 1-x*x/(58*58)))
	chest := s.depth + 30 - 75*smoothstep(s.chinY+20, s.chinY+200, y)*math.Sqrt(max(0, 1-x*x/(250*250)))
	z := s.depth + (min(neck+40*smoothstep(58, 90, math.Abs(x)), chest)-s.depth)*smoothstep(40, s.chinY-20, y)
	radius := s.radius(x, y)
	if radius < 1 {
		// The forehead curves back to the crown, but the face stays upright down to the chin.
		fullness := 2.5 + 4.5*smoothstep(30, s.chinY, y)*smoothstep(60, 15, math.Abs(x))
		z += (-5 - s.relief(x, y) - z) * math.Pow(1-math.Pow(radius, fullness), 1/2.2)
	}
	follows := 1 - smoothstep(1, 1.3, radius)*smoothstep(20, s.chinY, y)
	spread := 1 + z/portraitDistance
	return vector{x * spread, y * spread, z}, follows
}

// relief returns how far the features stand out from the skull.
func (s *shape) relief(x, y float64) float64 {
	bump := func(dx, dy, width, height float64) float64 {
		return math.Exp(-(dx*dx/(width*width) + dy*dy/(height*height)) / 2)
	}
	side := math.Abs(x)
	along := min(max((y+5)/(s.noseY+5), 0), 1)
	ridge := (s.bridge + (s.nose+s.lips/2-s.bridge)*along) * smoothstep(-25, -5, y) * smoothstep(s.noseY+16, s.noseY+1, y)
	return ridge*bump(x-s.noseX*along, 0, 6.5+5*along, 1) -
		s.socket*bump(side-pupilDistance/2, y, 15, 10) +
		3*bump(side-25, y+20, 22, 7) +
		s.cheek*bump(side-45, y-30, 16, 16) +
		s.lips*bump(x-s.mouthX, y-s.mouthY+3, 19, 14) +
		s.chin*bump(x-s.mouthX, y-s.chinY+17, 18, 11)
}

// outside returns roughly how far a point lies outside the outline of head, neck and shoulders. It is negative within.
func (s *shape) outside(x, y float64) float64 {
	side := math.Abs(x)
	neck := max(side-46, -y)
	shoulders := max(s.chinY+12+0.42*(side-50)-y, side-215)
	return min((s.radius(x, y)-1)*s.halfWidth, neck, shoulders)
}

// mesh samples the surface, finely on the head and coarsely around it.
func (s *shape) mesh() *mesh {
	columns := append(append(spaced(skinLeft, -96, 12), spaced(-87, 87, 3)...), spaced(96, -skinLeft, 12)...)
	rows := append(append(spaced(skinTop, -130, 10), spaced(-122, 142, 4)...), spaced(150, skinBottom, 15)...)
	return newMesh(columns, rows, s.surface)
}

// mesh is a grid of vertices, row by row.
type mesh struct {
	columns  int
	vertices []vertex
}

type vertex struct {
	x, y         float64 // in the texture
	at, normal   vector
	followsTurns float64
}

func newMesh(columns, rows []float64, surface func(x, y float64) (vector, float64)) *mesh {
	m := &mesh{columns: len(columns)}
	for _, y := range rows {
		for _, x := range columns {
			at, follows := surface(x, y)
			m.vertices = append(m.vertices, vertex{x: x, y: y, at: at, followsTurns: follows})
		}
	}
	at := func(i, j int) vector {
		return m.vertices[min(max(j, 0), len(rows)-1)*m.columns+min(max(i, 0), m.columns-1)].at
	}
	for n := range m.vertices {
		i, j := n%m.columns, n/m.columns
		m.vertices[n].normal = at(i, j+1).sub(at(i, j-1)).cross(at(i+1, j).sub(at(i-1, j))).unit()
	}
	return m
}

// spaced returns evenly spaced numbers, about step apart, that include both ends.
func spaced(from, to, step float64) []float64 {
	all := make([]float64, int(math.Round((to-from)/step))+1)
	for i := range all {
		all[i] = from + (to-from)*float64(i)/float64(len(all)-1)
	}
	return all
}

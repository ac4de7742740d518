// Package head simulates a customer in front of a phone's camera, for tests and measurements of the liveness
// challenge. It puts a frontal portrait on a three-dimensional head, so that a turn shows parallax, and it shows the
// same person as a flat photograph, which has none. The product never imports it.
//
// Lengths are millimetres. The origin lies between the pupils; x runs to the right of the picture, y down, and z away
// from the camera.
package head

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// Head is a person's head and shoulders, or a flat photograph of them, in a room. It is safe for concurrent use.
type Head struct {
	skin  *texture
	mesh  *mesh
	room  *texture
	pivot vector // the point about which it turns
	flat  bool
	glows bool // a display, which shows no light of its surroundings
}

// Detector finds the faces in a picture, largest first. *face.Analyser is one.
type Detector interface {
	Detect(context.Context, *picture.Picture) ([]face.Face, error)
}

// New models the largest face of a frontal portrait. The seed chooses the proportions in depth, which a portrait
// does not show, and the room.
func New(ctx context.Context, d Detector, portrait *picture.Picture, seed uint64) (*Head, error) {
	faces, err := d.Detect(ctx, portrait)
	if err != nil {
		return nil, fmt.Errorf("model a head: %w", err)
	}
	if len(faces) == 0 {
		return nil, fmt.Errorf("model a head: %w", face.ErrNoFace)
	}
	points := faces[0].Landmarks
	for i := range points {
		points[i] = face.Point{points[i][0] / portrait.Reduction(), points[i][1] / portrait.Reduction()}
	}
	toPortrait := portraitTransform(points)
	fromPortrait, ok := toPortrait.Invert()
	if !ok {
		return nil, fmt.Errorf("model a head: %w", face.ErrDegenerate)
	}
	for i, p := range points {
		points[i][0], points[i][1] = fromPortrait.Apply(p[0], p[1])
	}
	r := rand.New(rand.NewPCG(seed, 0))
	s := newShape(points, faces[0].Box.W/faces[0].EyeDistance()*pupilDistance, r)
	return &Head{skin: newSkin(portrait, toPortrait, s), mesh: s.mesh(), room: newRoom(r), pivot: vector{0, 45, s.depth + 5}}, nil
}

// portraitTransform maps millimetres in the plane of the eyes to the portrait's pixels.
func portraitTransform(p [5]face.Point) picture.Transform {
	cos, sin := (p[1][0]-p[0][0])/pupilDistance, (p[1][1]-p[0][1])/pupilDistance
	return picture.Affine(cos, -sin, (p[0][0]+p[1][0])/2, sin, cos, (p[0][1]+p[1][1])/2)
}

// Medium is what a flat photograph is shown on.
type Medium int

const (
	// Paper reflects the light of the room and the colours of the phone's screen.
	Paper Medium = iota
	// Display has its own light, and shows neither.
	Display
)

// Photograph returns a flat, life-size photograph of the head in a pose. It is so large that its edges stay outside
// the frame unless it is tilted far, and it has no gloss, moiré or printer's dots: only its geometry gives it away.
func (h *Head) Photograph(pose Pose, medium Medium) *Head {
	const width, height, density = 900, 800, 1.5
	pose.Distance = 600
	camera := Camera{Width: width * density, Height: height * density, Focal: density * pose.Distance}
	shot := h.draw(pose, Light{}, camera)
	sheet := &texture{width: camera.Width, height: camera.Height, pix: shot.pix, density: density, left: -width / 2, top: faceCentre - height/2}
	m := newMesh(spaced(-width/2, width/2, 15), spaced(sheet.top, sheet.top+height, 15), func(x, y float64) (vector, float64) {
		return vector{x, y, 0}, 1
	})
	return &Head{skin: sheet, mesh: m, room: h.room, pivot: vector{0, faceCentre, 0}, flat: true, glows: medium == Display}
}

// Bent returns a photograph whose sides are bent back: around an upright cylinder, and by an angle in degrees at a fold along the nose.
func (h *Head) Bent(radius, fold float64) *Head {
	bent, fold := *h, fold*math.Pi/180
	reach := min(-h.skin.left, radius*(math.Pi/2-fold))
	bent.mesh = newMesh(spaced(-reach, reach, reach/30), spaced(h.skin.top, -h.skin.top+2*faceCentre, 50), func(x, y float64) (vector, float64) {
		end := fold + math.Abs(x)/radius
		return vector{math.Copysign(radius*(math.Sin(end)-math.Sin(fold)), x), y, radius * (math.Cos(fold) - math.Cos(end))}, 1
	})
	return &bent
}

// vector is a point or a direction.
type vector [3]float64

func (a vector) add(b vector) vector    { return vector{a[0] + b[0], a[1] + b[1], a[2] + b[2]} }
func (a vector) sub(b vector) vector    { return vector{a[0] - b[0], a[1] - b[1], a[2] - b[2]} }
func (a vector) scale(k float64) vector { return vector{k * a[0], k * a[1], k * a[2]} }
func (a vector) dot(b vector) float64   { return a[0]*b[0] + a[1]*b[1] + a[2]*b[2] }
func (a vector) unit() vector           { return a.scale(1 / math.Sqrt(a.dot(a))) }

func (a vector) cross(b vector) vector {
	return vector{a[1]*b[2] - a[2]*b[1], a[2]*b[0] - a[0]*b[2], a[0]*b[1] - a[1]*b[0]}
}

// mix returns the point that lies the fraction t of the way from a to b.
func (a vector) mix(b vector, t float64) vector { return a.add(b.sub(a).scale(t)) }

// smoothstep rises smoothly from 0 at from to 1 at to, in either direction.
func smoothstep(from, to, x float64) float64 {
	t := min(max((x-from)/(to-from), 0), 1)
	return t * t * (3 - 2*t)
}

// between draws a number uniformly.
func between(r *rand.Rand, low, high float64) float64 { return low + (high-low)*r.Float64() }

package document

import (
	"math"

	"gatehouse/engine/picture"
)

// Vec is a point or a direction.
type vec struct{ x, y float64 }

func (a vec) add(b vec) vec       { return vec{a.x + b.x, a.y + b.y} }
func (a vec) sub(b vec) vec       { return vec{a.x - b.x, a.y - b.y} }
func (a vec) times(k float64) vec { return vec{a.x * k, a.y * k} }
func (a vec) dot(b vec) float64   { return a.x*b.x + a.y*b.y }
func (a vec) cross(b vec) float64 { return a.x*b.y - a.y*b.x }
func (a vec) length() float64     { return math.Hypot(a.x, a.y) }
func (a vec) normal() vec         { return vec{-a.y, a.x} }
func centre(a, b, c, d vec) vec   { return a.add(b).add(c).add(d).times(0.25) }

func (a vec) through(t picture.Transform) vec {
	x, y := t.Apply(a.x, a.y)
	return vec{x, y}
}

// XY returns a vector.
func XY(x, y float64) vec { return vec{x, y} }

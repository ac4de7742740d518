// Package geom has the points, boxes and quadrilaterals in which the stages of the document reader describe places.
package geom

import (
	"math"

	"gatehouse/engine/picture"
)

// Vec is a point or a direction.
type Vec struct{ X, Y float64 }

// Add returns a + b.
func (a Vec) Add(b Vec) Vec { return Vec{a.X + b.X, a.Y + b.Y} }

// Sub returns a - b.
func (a Vec) Sub(b Vec) Vec { return Vec{a.X - b.X, a.Y - b.Y} }

// Times scales a by k.
func (a Vec) Times(k float64) Vec { return Vec{a.X * k, a.Y * k} }

// Dot returns the scalar product.
func (a Vec) Dot(b Vec) float64 { return a.X*b.X + a.Y*b.Y }

// Cross is positive if b lies clockwise from a.
func (a Vec) Cross(b Vec) float64 { return a.X*b.Y - a.Y*b.X }

// Length returns the Euclidean length.
func (a Vec) Length() float64 { return math.Hypot(a.X, a.Y) }

// Normal turns a clockwise by a quarter.
func (a Vec) Normal() Vec       { return Vec{-a.Y, a.X} }
func centre(a, b, c, d Vec) Vec { return a.Add(b).Add(c).Add(d).Times(0.25) }

// Through applies a transform.
func (a Vec) Through(t picture.Transform) Vec {
	x, y := t.Apply(a.X, a.Y)
	return Vec{x, y}
}

// XY returns a vector.
func XY(x, y float64) Vec { return Vec{x, y} }

package face

import (
	"math"
	"slices"
)

// BystanderSize is the size of a face, relative to the main one, below which it is clearly in the background. It is that of a face
// at 60 cm, when the customer's is at 35 cm. The next in a queue is further away.
const BystanderSize = 0.6

// Foreground returns the main face, which is the first and largest, with those that are not clearly smaller.
func Foreground(found []Face) []Face {
	return slices.DeleteFunc(slices.Clone(found), func(f Face) bool { return f.Box.isBehind(found[0].Box) })
}

// isBehind reports whether a face of this size is a bystander beside the main one.
func (b Box) isBehind(main Box) bool {
	return math.Sqrt(b.W*b.H) < BystanderSize*math.Sqrt(main.W*main.H)
}

package face

import (
	"math"
	"slices"
)

// BystanderSize is the size of a face, relative to the main one, below which it is clearly in the background.
const BystanderSize = 0.6

// Foreground returns the main face, which is the first and largest, with those that are not clearly smaller.
func Foreground(found []Face) []Face {
	return slices.DeleteFunc(slices.Clone(found), func(f Face) bool {
		return math.Sqrt(f.Box.W*f.Box.H) < BystanderSize*math.Sqrt(found[0].Box.W*found[0].Box.H)
	})
}

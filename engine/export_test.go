package engine

import (
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Samples returns the pictures on which a task's models are measured.
func Samples(read func(string) ([]byte, error), task pack.Task) ([]*picture.Picture, error) {
	return sampleSource(read).pictures(task)
}

package onnx

import (
	"slices"

	"gatehouse/engine/pack"
)

// The CUDA provider remembers only the last input shape of a network, and builds all its cuDNN plans again when
// the shape changes. A GPU therefore holds one network for each of a few fixed shapes. A batch is padded to the
// next of them, and any other input runs on the CPU.
//
// Pictures themselves are never padded: the text detector pools over its whole input, so a margin would change
// its results everywhere. Only lines of text get one, which their models are rewritten to ignore.

const (
	// minGPUPixels is the size below which a picture takes less time on the CPU than its way to a GPU and back.
	minGPUPixels = 32 * 32
	// largePicture is the size in bytes from which a picture occupies a GPU by itself, and a padded batch
	// would double its time.
	largePicture = 1 << 20
	// maxBatchBytes bounds the input of a batch of several pictures, and with it the network's memory.
	maxBatchBytes = 12 << 20
	// lineBatchBytes bounds the input of a batch of lines. It holds about as many of each width as one document has.
	lineBatchBytes = 3 << 19
)

// Shape is the shape of an input tensor. Its first dimension is the batch.
type Shape []int64

// Size is the size of a model's input in pixels.
type Size struct{ Width, Height int }

// Values returns the number of values in a tensor of this shape.
func (s Shape) Values() int64 {
	n := int64(1)
	for _, d := range s {
		n *= d
	}
	return n
}

func (s Shape) bytes() int64 { return 4 * s.Values() }

// holds reports whether the pictures of other fit into a batch of shape s.
func (s Shape) holds(other Shape) bool {
	return len(other) > 0 && other[0] > 0 && other[0] <= s[0] && slices.Equal(s[1:], other[1:])
}

// gpuShapes returns the shapes in which a model may run on a GPU. A model that accepts any size has shapes only for
// the given sizes.
func gpuShapes(in pack.Input, sizes []Size) (shapes []Shape) {
	if in.Width != 0 && in.Height != 0 {
		sizes = []Size{{in.Width, in.Height}}
	}
	for _, size := range sizes {
		if size.Width*size.Height < minGPUPixels {
			continue
		}
		one := inputShape(1, in.Colour.Channels(), size, in.Layout == pack.NHWC)
		batches := []int64{2, 8, maxBatchSize} // a recogniser sends a face with its mirror image
		switch {
		case in.Batch != 0:
			batches = []int64{int64(in.Batch)}
		case one.bytes() >= largePicture:
			batches = []int64{1, 4}
		}
		for i, n := range batches {
			if i == 0 || n*one.bytes() <= maxBatchBytes {
				shapes = append(shapes, append(Shape{n}, one[1:]...))
			}
		}
	}
	return shapes
}

// lineShapes returns the shapes in which a recogniser of lines may run on a GPU, the narrowest first. On real documents, half
// of the lines fit the first width, and an MRZ fits the third.
func lineShapes(channels, height int) (shapes []Shape) {
	for _, width := range []int{256, 512, 1280, 4096} {
		shape := inputShape(1, channels, Size{width, height}, false)
		shape[0] = min(max(lineBatchBytes/shape.bytes(), 1), maxBatchSize)
		shapes = append(shapes, shape)
	}
	return shapes
}

func inputShape(count, channels int, size Size, interleaved bool) Shape {
	if interleaved {
		return Shape{int64(count), int64(size.Height), int64(size.Width), int64(channels)}
	}
	return Shape{int64(count), int64(channels), int64(size.Height), int64(size.Width)}
}

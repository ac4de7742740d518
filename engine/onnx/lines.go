package onnx

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// defaultLineHeight is the height in pixels for a recogniser that accepts any.
const defaultLineHeight = 48

// Step is what a recogniser sees at one position of a line. Class 0 is the CTC blank. The dictionary's entries follow,
// and then the space.
type Step struct {
	Best, Second                       int
	BestProbability, SecondProbability float32
	Kept                               []float32 // the probabilities of the kept classes, in their order
}

// LineNetwork is a recogniser of text lines.
type LineNetwork struct{ *Network }

// NewLineNetwork prepares a recogniser with NCHW input of any width, and one output. keep chooses from the model's
// dictionary the classes whose probabilities each Step holds; it may be nil. Networks with the same m.SHA256 share a session,
// so keep must depend on nothing else, and may never be called.
func (r *Runtime) NewLineNetwork(m *pack.Model, file []byte, keep func(dictionary string) ([]int, error)) *LineNetwork {
	return r.newLineNetwork(m, file, keep, nil)
}

// NewShrunkLineNetwork is NewLineNetwork for the result of rewrite.ShrinkRecogniser, which knows the characters that isKnown accepts.
func (r *Runtime) NewShrunkLineNetwork(m *pack.Model, file []byte, keep func(string) ([]int, error), isKnown func(string) bool) *LineNetwork {
	shrunk := *m
	shrunk.Name, shrunk.Input.Height = m.Name+".shrunk", rewrite.ShrunkHeight
	return r.newLineNetwork(&shrunk, file, keep, func(model []byte) ([]byte, error) {
		return rewrite.ShrinkRecogniser(model, m.Input.Name, m.Outputs[0], DictionaryKey, isKnown)
	})
}

func (r *Runtime) newLineNetwork(m *pack.Model, file []byte, keep func(string) ([]int, error), adapt func([]byte) ([]byte, error)) *LineNetwork {
	height := cmp.Or(m.Input.Height, defaultLineHeight)
	shapes := lineShapes(m.Input.Colour.Channels(), height)
	if adapt != nil { // A second form of a model gets little of a GPU's memory: half the batch, and not the widest lines, which are rare.
		shapes = shapes[:len(shapes)-1]
		for _, shape := range shapes {
			shape[0] = max(shape[0]/2, 1)
		}
	}
	s := r.NewSession(m.Name, file, m.Input.Name, m.Outputs, shapes...)
	s.lines, s.adapt = &lineFormat{session: s, keep: keep}, adapt
	s.compare = s.lines.compare
	n := r.newNetwork(m, s)
	n.Target.Height = height
	return &LineNetwork{n}
}

// Read returns the steps of lines of the given widths. fill writes line i in the format t, on the caller's goroutine.
// The CPU reads each line by itself, on as many workers as are idle. A GPU reads them in batches, with the same results,
// if their widths are multiples of the model's step.
func (n *LineNetwork) Read(ctx context.Context, widths []int, fill func(i int, t *picture.Target, dst []float32)) ([][]Step, error) {
	atOnce := 1 + n.rt.IdleWorkers()
	if n.pickQueue(n.gpuShapes[0]) != nil { // The queue forms the batches.
		atOnce = maxBatchSize
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	lines := make([][]Step, len(widths))
	for i, width := range widths {
		if err := ctx.Err(); err != nil {
			return nil, cmp.Or(group.Wait(), err)
		}
		t, padded := n.Target, n.paddedWidth(width)
		t.Width = width
		shape := inputShape(1, t.Channels(), Size{padded, t.Height}, false)
		input := n.newInput(int(shape.Values()))
		fill(i, &t, (*input)[:t.Channels()*t.Height*width])
		addMargin(*input, width, padded)
		group.Go(func() error {
			defer n.inputs.Put(input)
			return n.Run(ctx, shape, *input, func(out []Output) error {
				steps := n.lines.decode(out[0])
				lines[i] = steps[:len(steps)*width/padded]
				return nil
			})
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return lines, nil
}

// paddedWidth returns the narrowest width in which a GPU is ready for a line, or else the line's own.
func (n *LineNetwork) paddedWidth(width int) int {
	for _, shape := range n.gpuShapes {
		if int64(width) <= shape[3] && n.pickQueue(shape) != nil && int64(width)%n.lines.step.Load() == 0 {
			return int(shape[3])
		}
	}
	return width
}

// addMargin spreads the rows of the given width at the start of data over all of it, and marks the rest of each row.
func addMargin(data []float32, width, padded int) {
	if width == padded {
		return
	}
	margin := slices.Repeat([]float32{rewrite.Margin}, padded-width)
	for row := len(data)/padded - 1; row >= 0; row-- {
		copy(data[row*padded:], data[row*width:][:width])
		copy(data[row*padded+width:], margin)
	}
}

// cutMargin returns a line without its margin, and its own width.
func cutMargin(data []float32, padded int) (line []float32, width int) {
	width = slices.Index(data[:padded], rewrite.Margin)
	if width < 0 {
		return data, padded
	}
	line = make([]float32, 0, len(data)/padded*width)
	for row := range slices.Chunk(data, padded) {
		line = append(line, row[:width]...)
	}
	return line, width
}

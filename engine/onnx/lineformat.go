package onnx

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"gatehouse/engine/onnx/rewrite"
)

// DictionaryKey is the entry of a recogniser's metadata that lists its characters, one on each line, as in PaddleOCR's exports.
const DictionaryKey = "character"

// lineFormat gives a recogniser's session the input and output of rewrite.BatchLines on every device. The CPU runs the
// original model, so comparing a GPU with it also checks the rewrite.
type lineFormat struct {
	session *Session
	keep    func(dictionary string) ([]int, error)
	step    atomic.Int64 // in pixels; known before any GPU is ready

	once    sync.Once
	classes int
	kept    []int
	err     error
}

func (f *lineFormat) readDictionary() error {
	f.once.Do(func() {
		var dictionary string
		dictionary, f.err = f.session.metadata(DictionaryKey)
		f.classes = len(strings.Split(dictionary, "\n")) + 2 // with the blank and the space
		if f.err == nil && f.keep != nil {
			f.kept, f.err = f.keep(dictionary)
		}
	})
	return f.err
}

// forGPU returns the model that computes this format by itself.
func (f *lineFormat) forGPU(model []byte) ([]byte, error) {
	if err := f.readDictionary(); err != nil {
		return nil, err
	}
	model, step, err := rewrite.BatchLines(model, f.session.input, f.session.outputs[0], f.kept)
	if err == nil {
		f.step.Store(int64(step))
	}
	return model, err
}

// inference is a way to run a session's original model on the CPU.
type inference func(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error

// adapt returns an inference in this format, which runs each line alone and without its margin. If f is nil, it returns infer.
func (f *lineFormat) adapt(infer inference) inference {
	if f == nil {
		return infer
	}
	return func(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error {
		if err := f.readDictionary(); err != nil {
			return err
		}
		if len(shape) != 4 || len(data) == 0 || int64(len(data)) != Shape(shape).Values() {
			return fmt.Errorf("%s: %w: %d values are no lines of shape %v", f.session.name, ErrModel, len(data), shape)
		}
		var all []float32
		values := int64(rewrite.Kept + len(f.kept))
		for padded := range slices.Chunk(data, len(data)/int(shape[0])) {
			line, width := cutMargin(padded, int(shape[3]))
			err := infer(ctx, []int64{1, shape[1], shape[2], int64(width)}, line, func(out []Output) error {
				s := out[0].Shape
				if len(s) != 3 || s[0] != 1 || s[2] != int64(f.classes) {
					return fmt.Errorf("%s: %w: output shape %v does not match a dictionary of %d classes", f.session.name, ErrModel, s, f.classes)
				}
				for probabilities := range slices.Chunk(out[0].Data, f.classes) {
					all = f.appendStep(all, probabilities)
				}
				marginSteps := s[1]*shape[3]/int64(width) - s[1]
				all = append(all, make([]float32, marginSteps*values)...)
				return nil
			})
			if err != nil {
				return err
			}
		}
		return use([]Output{{[]int64{shape[0], int64(len(all)) / shape[0] / values, values}, all}})
	}
}

func (f *lineFormat) appendStep(all, probabilities []float32) []float32 {
	var best, second int
	most, next := float32(-1), float32(-1)
	for class, p := range probabilities {
		if p <= next {
			continue
		}
		second, next = class, p
		if next > most {
			best, second, most, next = second, best, next, most
		}
		if next > 1-most-next { // All other classes together have less.
			break
		}
	}
	all = append(all, float32(best), float32(second), most, next)
	for _, class := range f.kept {
		all = append(all, probabilities[class])
	}
	return all
}

// decode copies the steps out of an output. Their classes lie in the dictionary, whatever a GPU has returned.
func (f *lineFormat) decode(o Output) []Step {
	steps := make([]Step, 0, o.Shape[1])
	for v := range slices.Chunk(slices.Clone(o.Data), int(o.Shape[2])) {
		steps = append(steps, Step{
			Best:              min(max(int(v[rewrite.BestClass]), 0), f.classes-1),
			Second:            min(max(int(v[rewrite.SecondClass]), 0), f.classes-1),
			BestProbability:   v[rewrite.BestProbability],
			SecondProbability: v[rewrite.SecondProbability],
			Kept:              v[rewrite.Kept:],
		})
	}
	return steps
}

// characterTolerance is how much a character's probability may differ. See Difference.Tolerance. It lets rounding swap characters that
// are about equally likely, but never add, drop or replace one that a device is sure of.
const characterTolerance = 0.5

// compare is the Comparison for this format. It compares the probabilities of the characters that either device has read.
func (f *lineFormat) compare(_ Shape, gpu, cpu []Output) []Difference {
	its, ours := f.decode(gpu[0]), f.decode(cpu[0])
	gap := max(f.excess(its, ours), f.excess(ours, its))
	return []Difference{{"a character's probability", float64(gap), characterTolerance}}
}

// excess returns by how much, at least, a character of a line is more probable than at the same place of the other line. That place
// includes the neighbouring steps, because rounding often moves a character by a step, which leaves the text as it is.
func (f *lineFormat) excess(line, other []Step) (most float32) {
	for t, step := range line {
		near := other[max(t-1, 0):min(t+2, len(other))]
		check := func(class int, probability float32, atMost func(Step) float32) {
			var found float32
			for _, s := range near {
				found = max(found, atMost(s))
			}
			if class != 0 { // the blank
				most = max(most, probability-found)
			}
		}
		check(step.Best, step.BestProbability, func(s Step) float32 { return s.atMost(step.Best) })
		check(step.Second, step.SecondProbability, func(s Step) float32 { return s.atMost(step.Second) })
		for k, probability := range step.Kept {
			check(f.kept[k], probability, func(s Step) float32 { return s.Kept[k] })
		}
	}
	return most
}

// atMost returns an upper bound of a class's probability, which is exact for the best two.
func (s Step) atMost(class int) float32 {
	if class == s.Best {
		return s.BestProbability
	}
	return s.SecondProbability
}

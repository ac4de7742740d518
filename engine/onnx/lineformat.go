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
	f.step.Store(int64(step))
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

// scoreClasses returns o with each best class replaced by its probability in reference, or by 0 if it is not among the best two
// there. Rounding may swap classes that are about equally likely, and their numbers would make that a large difference.
func scoreClasses(o, reference Output) []Output {
	o.Data = slices.Clone(o.Data)
	for at := 0; at < len(o.Data); at += int(o.Shape[2]) {
		got, want := o.Data[at:], reference.Data[at:]
		switch got[rewrite.BestClass] {
		case want[rewrite.BestClass]:
			got[rewrite.BestClass] = want[rewrite.BestProbability]
		case want[rewrite.SecondClass]:
			got[rewrite.BestClass] = want[rewrite.SecondProbability]
		default:
			got[rewrite.BestClass] = 0
		}
		got[rewrite.SecondClass] = 0 // It may have swapped with the third, which neither output holds.
	}
	return []Output{o}
}

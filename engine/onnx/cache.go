package onnx

import "slices"

// Cache lets tests reuse what a model has already computed on the CPU, so that a model is loaded and run only for new
// input. The program has none: its results are personal data. A model is named by a text that includes its hash.
type Cache interface {
	// Outputs returns a model's outputs for an input, and calls run if it does not have them.
	Outputs(model string, shape []int64, data []float32, run func() ([]Output, error)) ([]Output, error)
	// Metadata returns an entry of a model's metadata, and calls read if it does not have it.
	Metadata(model, key string, read func() (string, error)) (string, error)
}

// cloneOutputs copies outputs out of the memory that the next inference reuses.
func cloneOutputs(outputs []Output) []Output {
	own := make([]Output, len(outputs))
	for i, o := range outputs {
		own[i] = Output{slices.Clone(o.Shape), slices.Clone(o.Data)}
	}
	return own
}

//go:build inferencecache

package main

import (
	"os"

	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
)

// inferenceCache returns the cache of the tests that run this build, or nil for one that wants the models to run.
func inferenceCache() onnx.Cache {
	if dir := os.Getenv(onnxtest.Variable); dir != "" {
		return onnxtest.Cache(dir)
	}
	return nil
}

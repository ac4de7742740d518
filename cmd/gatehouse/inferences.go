//go:build !inferencecache

package main

import "gatehouse/engine/onnx"

// inferenceCache returns nil: the released program runs the models for every picture.
func inferenceCache() onnx.Cache { return nil }

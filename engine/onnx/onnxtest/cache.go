// Package onnxtest keeps the results of inferences on disk, so that tests which send the same few pictures through many
// nodes and processes compute each result once. The results are the real ones: another model, runtime or input misses.
// The released program never imports it.
package onnxtest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"unsafe"

	ort "github.com/yalue/onnxruntime_go"
	"github.com/zeebo/xxh3"

	"gatehouse/engine/onnx"
)

// Variable names the cache's directory to a program that was built with the tag inferencecache.
const Variable = "GATEHOUSE_TEST_INFERENCES"

// Cache is an onnx.Cache in the directory that it names. Processes may share it.
type Cache string

// Outputs implements onnx.Cache.
func (c Cache) Outputs(model string, shape []int64, data []float32, run func() ([]onnx.Output, error)) ([]onnx.Output, error) {
	file := c.file(fmt.Sprint(model, shape), bytesOf(data))
	if b, err := os.ReadFile(file); err == nil {
		if outputs, ok := decode(b); ok {
			return outputs, nil
		}
	}
	outputs, err := run()
	if err == nil {
		store(file, encode(outputs))
	}
	return outputs, err
}

// Metadata implements onnx.Cache.
func (c Cache) Metadata(model, key string, read func() (string, error)) (string, error) {
	file := c.file(model, []byte(key))
	if b, err := os.ReadFile(file); err == nil {
		if value, ok := bytes.CutSuffix(b, []byte{end}); ok {
			return string(value), nil
		}
	}
	value, err := read()
	if err == nil {
		store(file, append([]byte(value), end))
	}
	return value, err
}

// end closes every entry, so that one that a power cut has left empty is not taken for a result.
const end = 0xff

// file names an entry. SHA-256 would take as long as some inferences, and nobody forges a test's input.
func (c Cache) file(what string, input []byte) string {
	return filepath.Join(string(c), fmt.Sprintf("%016x-%x", xxh3.HashString(ort.GetVersion()+" "+what), xxh3.Hash128(input).Bytes()))
}

// store writes an entry whole or not at all. It ignores errors, because some tests run the program as a user who may
// only read the cache; a lost entry is computed again.
func store(file string, b []byte) {
	_ = os.MkdirAll(filepath.Dir(file), 0o755)
	f, err := os.CreateTemp(filepath.Dir(file), "new-")
	if err != nil {
		return
	}
	_, err = f.Write(b)
	if err != nil || f.Chmod(0o644) != nil || os.Rename(f.Name(), file) != nil {
		_ = os.Remove(f.Name())
	}
	_ = f.Close()
}

// encode writes each output's rank, shape and values, in the byte order of this machine.
func encode(outputs []onnx.Output) (b []byte) {
	for _, o := range outputs {
		b = append(b, byte(len(o.Shape)))
		for _, n := range o.Shape {
			b = binary.NativeEndian.AppendUint32(b, uint32(n))
		}
		b = append(b, bytesOf(o.Data)...)
	}
	return append(b, end)
}

// decode reads what encode wrote, and reports whether it is complete.
func decode(b []byte) (outputs []onnx.Output, ok bool) {
	for len(b) > 0 && b[0] != end {
		rank := int(b[0])
		if b = b[1:]; len(b) < 4*rank {
			return nil, false
		}
		shape := make(onnx.Shape, rank)
		for i := range shape {
			shape[i], b = int64(binary.NativeEndian.Uint32(b)), b[4:]
		}
		if int64(len(b))/4 < shape.Values() {
			return nil, false
		}
		data := make([]float32, shape.Values())
		b = b[copy(bytesOf(data), b):]
		outputs = append(outputs, onnx.Output{Shape: shape, Data: data})
	}
	return outputs, len(b) == 1
}

func bytesOf(values []float32) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), 4*len(values))
}

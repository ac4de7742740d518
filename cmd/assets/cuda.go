package main

import (
	"encoding/json"
	"slices"
	"strings"
)

// cudaFile lists the files of the CUDA pack. The program accepts no others.
const cudaFile = "cuda.json"

// providerPackage is the source of ONNX Runtime and its CUDA provider. The rest of the pack is NVIDIA's.
const providerPackage = "onnxruntime-gpu"

// cudaList returns the pack's manifest, as package bundle writes it.
func (l *lock) cudaList() ([]byte, error) {
	type file struct {
		Name   string `json:"name"`
		Bytes  int64  `json:"bytes"`
		SHA256 string `json:"sha256"`
	}
	m := struct {
		Format  int    `json:"format"`
		Version string `json:"version"`
		Files   []file `json:"files"`
	}{Format: 1, Version: "cuda-" + l.CUDA[0].Version}
	for _, a := range l.CUDA {
		for _, f := range a.Files {
			for _, name := range f.Becomes {
				m.Files = append(m.Files, file{name, f.Bytes, f.SHA256})
			}
		}
	}
	slices.SortFunc(m.Files, func(a, b file) int { return strings.Compare(a.Name, b.Name) })
	b, err := json.MarshalIndent(m, "", "  ")
	return append(b, '\n'), err
}

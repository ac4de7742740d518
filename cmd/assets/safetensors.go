package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
)

// readSafetensors returns the float32 tensors of a safetensors file: the length of a JSON header, the header, and the values.
func readSafetensors(b []byte) (map[string]torchTensor, error) {
	if len(b) < 8 || binary.LittleEndian.Uint64(b) > uint64(len(b)-8) {
		return nil, fmt.Errorf("%w: no safetensors file", errWeights)
	}
	end := 8 + binary.LittleEndian.Uint64(b)
	var header map[string]struct {
		Type    string    `json:"dtype"`
		Shape   []int64   `json:"shape"`
		Offsets [2]uint32 `json:"data_offsets"`
	}
	if err := json.Unmarshal(b[8:end], &header); err != nil {
		return nil, fmt.Errorf("%w: %w", errWeights, err)
	}
	tensors, values := map[string]torchTensor{}, b[end:]
	for name, h := range header {
		if h.Type != "F32" { // the metadata, and the counters of batch norms
			continue
		}
		if h.Offsets[0] > h.Offsets[1] || int(h.Offsets[1]) > len(values) {
			return nil, fmt.Errorf("%w: tensor %q lies outside the file", errWeights, name)
		}
		t := torchTensor{h.Shape, make([]float32, (h.Offsets[1]-h.Offsets[0])/4)}
		if _, err := binary.Decode(values[h.Offsets[0]:], binary.LittleEndian, t.values); err != nil {
			return nil, fmt.Errorf("%w: tensor %q: %w", errWeights, name, err)
		}
		tensors[name] = t
	}
	return tensors, nil
}

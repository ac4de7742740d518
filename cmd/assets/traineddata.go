package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
)

var errTrainedData = errors.New("not a Tesseract model that can be converted")

// These are the entries of a traineddata file that make its line recogniser. The others are word lists, which would correct names.
const (
	entryNetwork    = 17
	entryCharacters = 21
	entryCodes      = 22
)

// trainedData is the line recogniser of Tesseract 4 and 5, with 8-bit weights.
type trainedData struct {
	layers  []string // their types and sizes, in the file's order
	height  int
	weights []int8Matrix // in the file's order; an LSTM has four
	classes []string     // the first is the space, and the last the CTC blank
}

// int8Matrix has a row of signed bytes and a scale for each output. A row ends with the bias.
type int8Matrix struct {
	rows   [][]byte
	scales []float32
}

// trainedDataReader reads little-endian values. After the first error, they are all zero.
type trainedDataReader struct {
	rest []byte
	err  error
}

func (r *trainedDataReader) take(n int) []byte {
	if r.err == nil && n > len(r.rest) {
		r.err = fmt.Errorf("%w: it ends early", errTrainedData)
	}
	if r.err != nil {
		return make([]byte, 8)
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *trainedDataReader) number() int { return int(binary.LittleEndian.Uint32(r.take(4))) }

func (r *trainedDataReader) text() string { return string(r.take(r.number())) }

// repeat reads a count, and calls read that often.
func (r *trainedDataReader) repeat(read func(i int)) {
	for i, n := 0, r.number(); i < n && r.err == nil; i++ {
		read(i)
	}
}

func parseTrainedData(file []byte) (*trainedData, error) {
	var entries [][]byte
	r := &trainedDataReader{rest: file}
	r.repeat(func(int) { // A missing entry has the offset -1.
		entries = append(entries, file[min(binary.LittleEndian.Uint64(r.take(8)), uint64(len(file))):])
	})
	if len(entries) <= entryCodes {
		return nil, fmt.Errorf("%w: it has only %d entries", errTrainedData, len(entries))
	}
	d := &trainedData{}
	r.rest = entries[entryNetwork]
	d.readLayer(r)
	r.rest = entries[entryCodes]
	d.readClasses(r, strings.Split(string(entries[entryCharacters]), "\n")[1:])
	return d, r.err
}

func (d *trainedData) readLayer(r *trainedDataReader) {
	const hasLearningRates, maxLayers = 64, 32
	r.take(1)
	kind := r.text()
	r.take(2) // the state of training
	flags := r.number()
	r.take(3 * 4) // the numbers of inputs, outputs and weights
	r.text()      // the name
	d.layers = append(d.layers, kind)
	if len(d.layers) > maxLayers {
		r.err = fmt.Errorf("%w: it has more than %d layers", errTrainedData, maxLayers)
	}
	switch kind {
	case "Series", "XYTranspose", "RTLReversed":
		r.repeat(func(int) { d.readLayer(r) })
		if flags&hasLearningRates != 0 {
			r.take(4 * r.number())
		}
	case "Input":
		r.take(4) // the batch
		d.height = r.number()
		r.take(3 * 4) // the width, the depth and the loss
	case "Convolve", "Maxpool":
		d.layers = append(d.layers, fmt.Sprintf("%dx%d", r.number(), r.number()))
	case "Tanh", "Softmax":
		d.weights = append(d.weights, r.matrix())
	case "LSTM", "SummLSTM":
		r.take(4) // the number of inputs
		d.weights = append(d.weights, r.matrix(), r.matrix(), r.matrix(), r.matrix())
	}
}

func (r *trainedDataReader) matrix() (m int8Matrix) {
	const int8WithDoubleScales = 1 | 128
	mode, rows, columns := r.take(1)[0], r.number(), r.number()
	r.take(1) // the value of an empty cell
	for i := 0; i < rows && columns > 0 && r.err == nil; i++ {
		m.rows = append(m.rows, r.take(columns))
	}
	r.repeat(func(int) {
		m.scales = append(m.scales, float32(math.Float64frombits(binary.LittleEndian.Uint64(r.take(8)))))
	})
	if r.err == nil && (mode&int8WithDoubleScales != int8WithDoubleScales || len(m.rows) == 0 || len(m.rows) != len(m.scales)) {
		r.err = fmt.Errorf("%w: its weights are not bytes with a scale for each row", errTrainedData)
	}
	return m
}

// readClasses names the outputs. A character has a code for each of its code points, and some characters share a code.
func (d *trainedData) readClasses(r *trainedDataReader, characters []string) {
	const special = 3 // the space, and two marks for broken print
	if len(d.weights) == 0 {
		return
	}
	d.classes = make([]string, len(d.weights[len(d.weights)-1].rows))
	r.repeat(func(i int) {
		var letters []rune
		if i >= special && i < len(characters) {
			text, _, _ := strings.Cut(characters[i], " ")
			letters = []rune(text)
		}
		r.take(1) // whether it is normalised
		r.repeat(func(k int) {
			if code := r.number(); code < len(d.classes) && k < len(letters) && d.classes[code] == "" {
				d.classes[code] = string(letters[k])
			}
		})
	})
}

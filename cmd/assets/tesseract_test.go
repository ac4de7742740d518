package main

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tinyTrainedData returns a file with Debian's layers, of one unit each, that knows the letter Ж.
func tinyTrainedData() []byte {
	b := make([]byte, 4+8*(entryCodes+1))
	b[0] = entryCodes + 1
	begin := func(entry int) { binary.LittleEndian.PutUint64(b[4+8*entry:], uint64(len(b))) }
	put := func(raw string, numbers ...int) {
		b = append(b, raw...)
		for _, n := range numbers {
			b = binary.LittleEndian.AppendUint32(b, uint32(n))
		}
	}
	layer := func(kind string, numbers ...int) {
		put("\x00", len(kind))
		put(kind+"\x00\x00", 0, 0, 0, 0, 0)
		put("", numbers...)
	}
	matrix := func(rows, columns int) {
		put("\x81", rows, columns)
		put(strings.Repeat("\x07", 1+rows*columns), rows)
		for range rows {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(0.5))
		}
	}
	lstm := func(kind string) {
		layer(kind, 2)
		for range 4 {
			matrix(1, 3)
		}
	}
	begin(entryNetwork)
	layer("Series", 8)
	layer("Input", 1, 36, 0, 1, 0)
	layer("Series", 2)
	layer("Convolve", 1, 1)
	layer("Tanh")
	matrix(1, 10)
	layer("Maxpool", 3, 3)
	layer("XYTranspose", 1)
	lstm("SummLSTM")
	lstm("LSTM")
	layer("RTLReversed", 1)
	lstm("LSTM")
	lstm("LSTM")
	layer("Softmax")
	matrix(3, 2)
	begin(entryCharacters)
	put("4\nNULL 0\nJoined 7\n|Broken|0|1 f\nЖ 5\n")
	begin(entryCodes)
	put("", 4)
	for _, code := range []int{0, 2, 2, 1} {
		put("\x01", 1, code)
	}
	return b
}

func TestConvertTesseract(t *testing.T) {
	file := tinyTrainedData()
	model, err := convertTesseract(file, "test")
	require.NoError(t, err)
	assert.Contains(t, string(model), " \nЖ\n", "the classes: the space, the letter and the blank")
	for n := range file {
		_, err := convertTesseract(file[:n], "test")
		assert.ErrorIs(t, err, errTrainedData, "a file that ends after %d bytes", n)
	}
	_, err = convertTesseract([]byte(strings.Replace(string(file), "RTLReversed", "XYTranspose", 1)), "test")
	assert.ErrorIs(t, err, errTrainedData, "another architecture")
}

func FuzzConvertTesseract(f *testing.F) {
	f.Add(tinyTrainedData())
	f.Fuzz(func(t *testing.T, file []byte) {
		model, err := convertTesseract(file, "fuzz")
		assert.Equal(t, err == nil, len(model) > 0, "want either a model or an error")
	})
}

// Package vectors reads and writes the file formats of nearest-neighbour benchmarks: .fvecs for vectors and
// .ivecs for neighbour IDs. Each row is a little-endian 32-bit count followed by that many 32-bit values
// (http://corpus-texmex.irisa.fr). All rows have the same length.
//
// A Reader checks a file's dimension against its size before allocating. It does not validate values: NaN is
// read as NaN.
package vectors

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// MaxDimension is the maximum row length. It equals a gallery's limits on dimension and on neighbours
// returned.
const MaxDimension = 1024

// Number is a value of a row: float32 in .fvecs, int32 in .ivecs.
type Number interface{ float32 | int32 }

// wordSize is the size in bytes of a value, and of the dimension before a row.
const wordSize = 4

// bufferSize fits a row of any dimension, and keeps reads of large files few.
const bufferSize = 1 << 20

// Reader reads the rows of a file in order.
type Reader[T Number] struct {
	in        *bufio.Reader
	dimension int
	rows, at  int
	row       []byte
}

// NewReader returns a Reader for a file of size bytes. Errors: ErrEmpty, ErrDimension, ErrTruncated, or an
// error from r.
func NewReader[T Number](r io.Reader, size int64) (*Reader[T], error) {
	if size <= 0 {
		return nil, ErrEmpty
	}
	in := bufio.NewReaderSize(r, bufferSize)
	head, err := in.Peek(wordSize)
	if err != nil {
		return nil, wrapEOF(err, 0)
	}
	dimension := int32(binary.LittleEndian.Uint32(head))
	if dimension < 1 || dimension > MaxDimension {
		return nil, fmt.Errorf("%w: %d, but 1 to %d are allowed; is it an .fvecs or .ivecs file?", ErrDimension, dimension, MaxDimension)
	}
	step := int64(wordSize + wordSize*dimension)
	if size%step != 0 {
		return nil, fmt.Errorf("%w: %d bytes is not a multiple of %d, the size of a row with %d values; copy the file again",
			ErrTruncated, size, step, dimension)
	}
	return &Reader[T]{in: in, dimension: int(dimension), rows: int(size / step), row: make([]byte, step)}, nil
}

// Dimension returns the number of values per row.
func (r *Reader[T]) Dimension() int { return r.dimension }

// Len returns the number of rows in the file.
func (r *Reader[T]) Len() int { return r.rows }

// Next reads the next row into row, which must have Dimension values. It returns io.EOF after the last row.
func (r *Reader[T]) Next(row []T) error {
	if r.at == r.rows {
		return io.EOF
	}
	if len(row) != r.dimension {
		return fmt.Errorf("%w: the buffer has %d values, but the file's rows have %d", ErrDimension, len(row), r.dimension)
	}
	if _, err := io.ReadFull(r.in, r.row); err != nil {
		return wrapEOF(err, r.at)
	}
	if n := int32(binary.LittleEndian.Uint32(r.row)); int(n) != r.dimension {
		return fmt.Errorf("%w: row %d has %d, the first has %d", ErrUneven, r.at, n, r.dimension)
	}
	values := r.row[wordSize:]
	switch row := any(row).(type) {
	case []float32:
		for i := range row {
			row[i] = math.Float32frombits(binary.LittleEndian.Uint32(values[wordSize*i:]))
		}
	case []int32:
		for i := range row {
			row[i] = int32(binary.LittleEndian.Uint32(values[wordSize*i:]))
		}
	}
	r.at++
	return nil
}

// wrapEOF converts an unexpected end of file to ErrTruncated, and returns other errors unchanged.
func wrapEOF(err error, row int) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: file ends in row %d", ErrTruncated, row)
	}
	return err
}

// Errors of this package. They are wrapped with the offending value.
var (
	ErrEmpty     = errors.New("file contains no vectors")
	ErrDimension = errors.New("invalid number of values in a row")
	ErrUneven    = errors.New("rows have different numbers of values")
	ErrTruncated = errors.New("the last row is cut off")
)

package gallery

import (
	"encoding/binary"
	"sort"
	"sync/atomic"
	"unsafe"
)

const (
	// lanes is the number of rows in a sketch block: the number of 32-bit sums in a 512-bit register.
	lanes = 16
	// groupSize is the number of dimensions in one line of a block.
	groupSize = 8
	lineSize  = lanes * groupSize / 2
	// codeStep pads rows of codes to whole cache lines.
	codeStep = 64
)

// Segment sizes double, so that a small gallery uses little memory and a large one has few segments.
const (
	firstSegment = 1 << 10
	lastSegment  = 1 << 16
)

// shape describes the row layout of a gallery.
type shape struct {
	dimension int
	groups    int // lines of a block
	stride    int // bytes of a row of codes
}

func shapeOf(dimension int) shape {
	return shape{dimension, (dimension + groupSize - 1) / groupSize, (dimension + codeStep - 1) / codeStep * codeStep}
}

func (s shape) blockSize() int { return s.groups * lineSize }

// segment is an append-only run of rows. One writer appends while readers read the first length rows. All
// arrays except dead are in the off-heap mapping.
type segment struct {
	shape
	capacity int
	memory   *offHeapMemory

	sketch     []byte    // blocks of sixteen rows: the upper four bits of the codes
	lowNibbles []byte    // likewise, the lower four bits
	scales     []float32 // quantisation scale of each row
	rough      []float32 // norm of a row's error against its sketch
	fine       []float32 // norm of a row's error against its codes
	numbers    []uint64
	rows       []float32

	// codes holds row-major codes for the HNSW index. They are created with the first index, and wiped with
	// their rows.
	codes      []byte
	codeMemory *offHeapMemory
	hasCodes   atomic.Bool

	length  atomic.Int64
	dead    []atomic.Uint64
	removed atomic.Int64
}

func newSegment(s shape, capacity int) (*segment, error) {
	capacity = (capacity + 63) / 64 * 64
	blocks := capacity / lanes
	size := 2*roundUpToPages(blocks*s.blockSize()) + 3*roundUpToPages(4*capacity) + roundUpToPages(8*capacity) + roundUpToPages(4*capacity*s.dimension)
	m, err := allocateOffHeap(size)
	if err != nil {
		return nil, err
	}
	g := &segment{shape: s, capacity: capacity, memory: m, dead: make([]atomic.Uint64, capacity/64)}
	at := 0
	g.sketch = allocSlice[byte](m, &at, blocks*s.blockSize())
	g.lowNibbles = allocSlice[byte](m, &at, blocks*s.blockSize())
	g.scales = allocSlice[float32](m, &at, capacity)
	g.rough = allocSlice[float32](m, &at, capacity)
	g.fine = allocSlice[float32](m, &at, capacity)
	g.numbers = allocSlice[uint64](m, &at, capacity)
	g.rows = allocSlice[float32](m, &at, capacity*s.dimension)
	return g, nil
}

// segmentCapacity returns the capacity of segment i.
func segmentCapacity(i int) int {
	if i >= 6 { // 1,024 × 2⁶ = 65,536
		return lastSegment
	}
	return firstSegment << i
}

func (s *segment) len() int       { return int(s.length.Load()) }
func (s *segment) liveCount() int { return s.len() - int(s.removed.Load()) }

func (s *segment) row(i int) []float32 { return s.rows[i*s.dimension : (i+1)*s.dimension] }

// code returns the codes of row i: round(value/scale) + 128.
func (s *segment) code(i int) []byte {
	code := make([]byte, s.stride)
	s.unpackRow(i, code)
	return code
}

func (s *segment) unpackRow(i int, code []byte) {
	at := i/lanes*s.blockSize() + i%lanes*4
	for g := range s.groups {
		high, low := s.sketch[at+g*lineSize:][:4], s.lowNibbles[at+g*lineSize:][:4]
		part := code[g*groupSize:][:groupSize]
		for b := range high {
			part[b] = high[b]<<4 | low[b]&15
			part[b+4] = high[b]&0xf0 | low[b]>>4
		}
	}
}

// unpackCodes creates the row-major codes if they do not exist. The caller must hold the gallery's mu.
func (s *segment) unpackCodes() error {
	if s.codeMemory != nil {
		return nil
	}
	m, err := allocateOffHeap(roundUpToPages(s.capacity * s.stride))
	if err != nil {
		return err
	}
	at := 0
	s.codeMemory, s.codes = m, allocSlice[byte](m, &at, s.capacity*s.stride)
	for i := range s.len() {
		s.unpackRow(i, s.codes[i*s.stride:][:s.stride])
	}
	s.hasCodes.Store(true)
	return nil
}

// free wipes and unmaps the segment.
func (s *segment) free() {
	s.memory.free()
	if s.codeMemory != nil {
		s.codeMemory.free()
	}
}

// codesAddress returns the address of a row's codes. It is stable, being outside the Go heap.
func (s *segment) codesAddress(i int) uintptr {
	return uintptr(unsafe.Pointer(unsafe.SliceData(s.codes))) + uintptr(i*s.stride)
}

// isLive reports whether row i has not been removed. Call it after reading the row: if the row is still live,
// the data was intact. (The writer marks before it wipes, and x86 keeps that order.)
func (s *segment) isLive(i int) bool { return s.dead[i/64].Load()>>(i%64)&1 == 0 }

// put writes row i, which no reader sees yet.
func (s *segment) put(i int, number uint64, v []float32) {
	s.numbers[i] = number
	copy(s.row(i), v)
	var buffer [MaxDimension + codeStep]byte
	code := buffer[:s.stride]
	s.scales[i], s.fine[i], s.rough[i] = quantise(code, v)
	for j := s.dimension; j < s.stride; j++ {
		code[j] = zeroCode
	}
	at := i/lanes*s.blockSize() + i%lanes*4
	for g := range s.groups {
		const low = 0x0f0f0f0f
		part := binary.LittleEndian.Uint64(code[g*groupSize:])
		first, second := uint32(part), uint32(part>>32)
		binary.LittleEndian.PutUint32(s.sketch[at+g*lineSize:], first>>4&low|second&^low)
		binary.LittleEndian.PutUint32(s.lowNibbles[at+g*lineSize:], first&low|second&low<<4)
	}
	if s.codeMemory != nil {
		copy(s.codes[i*s.stride:], code)
	}
}

// wipe marks row i as removed and then zeroes it. Its number is kept for binary search.
func (s *segment) wipe(i int) bool {
	bit := uint64(1) << (i % 64)
	if s.dead[i/64].Or(bit)&bit != 0 {
		return false
	}
	s.removed.Add(1)
	clear(s.row(i))
	at := i/lanes*s.blockSize() + i%lanes*4
	for g := range s.groups {
		clear(s.sketch[at+g*lineSize:][:4])
		clear(s.lowNibbles[at+g*lineSize:][:4])
	}
	if s.codeMemory != nil {
		clear(s.codes[i*s.stride:][:s.stride])
	}
	s.scales[i], s.fine[i], s.rough[i] = 0, 0, 0
	return true
}

// usedBytes returns the bytes of memory that the rows occupy.
func (s *segment) usedBytes() int64 {
	n := s.len()
	blocks := (n + lanes - 1) / lanes
	return int64(2*roundUpToPages(blocks*s.blockSize()) + 3*roundUpToPages(4*n) + roundUpToPages(8*n) + roundUpToPages(4*n*s.dimension))
}

// lowerBound returns the first row with at least this number.
func (s *segment) lowerBound(number uint64) int {
	return sort.Search(s.len(), func(i int) bool { return s.numbers[i] >= number })
}

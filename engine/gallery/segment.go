package gallery

import (
	"bytes"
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
	// lowHalves selects the low nibbles of four codes.
	lowHalves = 0x0f0f0f0f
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
	size := 2*roundUpToPages(blocks*s.blockSize()) + 3*roundUpToPages(4*capacity) + roundUpToPages(8*capacity)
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

// row is a quantised template.
type row struct {
	scale, fine, rough float32
	code               []byte // round(value/scale) + zeroCode, for each dimension
}

// rowBuffer holds a row's codes and their padding.
type rowBuffer [MaxDimension + codeStep]byte

func encodeRow(v []float32, b *rowBuffer) row {
	r := row{code: b[:len(v)]}
	r.scale, r.fine, r.rough = quantise(r.code, v)
	return r
}

// hasCodesOf ignores the errors, whose last bits depend on the CPU.
func (r row) hasCodesOf(o row) bool { return r.scale == o.scale && bytes.Equal(r.code, o.code) }

// row returns row i, with its codes in b.
func (s *segment) row(i int, b *rowBuffer) row {
	s.unpackRow(i, b[:])
	return row{s.scales[i], s.fine[i], s.rough[i], b[:s.dimension]}
}

func (s *segment) unpackRow(i int, code []byte) {
	at := i/lanes*s.blockSize() + i%lanes*4
	for g := range s.groups {
		high, low := binary.LittleEndian.Uint32(s.sketch[at+g*lineSize:]), binary.LittleEndian.Uint32(s.lowNibbles[at+g*lineSize:])
		binary.LittleEndian.PutUint32(code[g*groupSize:], high&lowHalves<<4|low&lowHalves)
		binary.LittleEndian.PutUint32(code[g*groupSize+4:], high&^lowHalves|low>>4&lowHalves)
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
	s.freeCodes()
}

// freeCodes undoes unpackCodes.
func (s *segment) freeCodes() {
	if s.hasCodes.Swap(false) {
		s.codeMemory.free()
		s.codeMemory, s.codes = nil, nil
	}
}

// codesAddress returns the address of a row's codes. It is stable, being outside the Go heap.
func (s *segment) codesAddress(i int) uintptr {
	return uintptr(unsafe.Pointer(unsafe.SliceData(s.codes))) + uintptr(i*s.stride)
}

// prefetchLowNibbles starts to load the low nibbles of a block into the cache.
func (s *segment) prefetchLowNibbles(block int) {
	prefetch((*float32)(unsafe.Pointer(&s.lowNibbles[block*s.blockSize()])), s.blockSize()/4)
}

// isLive reports whether row i has not been removed. Call it after reading the row: if the row is still live,
// the data was intact. (The writer marks before it wipes, and x86 keeps that order.)
func (s *segment) isLive(i int) bool { return s.dead[i/64].Load()>>(i%64)&1 == 0 }

// putVector writes v as row i, which no reader sees yet.
func (s *segment) putVector(i int, number uint64, v []float32) {
	var buffer rowBuffer
	s.put(i, number, encodeRow(v, &buffer))
	clear(buffer[:len(v)])
}

// put writes row i, which no reader sees yet. The row's codes must be in a rowBuffer.
func (s *segment) put(i int, number uint64, r row) {
	s.numbers[i], s.scales[i], s.fine[i], s.rough[i] = number, r.scale, r.fine, r.rough
	code := r.code[:s.stride]
	for j := s.dimension; j < s.stride; j++ {
		code[j] = zeroCode
	}
	at := i/lanes*s.blockSize() + i%lanes*4
	for g := range s.groups {
		part := binary.LittleEndian.Uint64(code[g*groupSize:])
		first, second := uint32(part), uint32(part>>32)
		binary.LittleEndian.PutUint32(s.sketch[at+g*lineSize:], first>>4&lowHalves|second&^lowHalves)
		binary.LittleEndian.PutUint32(s.lowNibbles[at+g*lineSize:], first&lowHalves|second&lowHalves<<4)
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
	return int64(2*roundUpToPages(blocks*s.blockSize()) + 3*roundUpToPages(4*n) + roundUpToPages(8*n))
}

// lowerBound returns the first row with at least this number.
func (s *segment) lowerBound(number uint64) int {
	return sort.Search(s.len(), func(i int) bool { return s.numbers[i] >= number })
}

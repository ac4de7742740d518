package gallery

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// A snapshot (store/FORMAT.md) is a header followed by chunks of up to 1,024 rows, each
// with a checksum. All numbers are little-endian. Snapshots are not encrypted; the caller must
// encrypt them for storage.
const (
	snapshotMagic = "ghgallr2"
	// vectorsMagic marks format 1, which holds vectors instead of codes. It is only read.
	vectorsMagic = "ghgallr1"
	chunkRows    = 1 << 10
	// headSize covers the magic, dimension, rows, index, last number, and the lengths of name and model. The
	// two strings and a CRC-32C follow.
	headSize = 8 + 4 + 8 + 8 + 8 + 2 + 2
	maxName  = 512
	sumSize  = 4
)

func checksum(parts ...[]byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	var sum uint32
	for _, p := range parts {
		sum = crc32.Update(sum, table, p)
	}
	return sum
}

// SnapshotRowSize returns the size of a template in a snapshot: its number, its scale and errors, and its codes.
func SnapshotRowSize(dimension int) int { return 8 + 3*4 + dimension }

// WriteSnapshot writes index and the templates with numbers up to it. Enrolments and removals continue
// meanwhile, so a template removed during the write may still be in the snapshot.
func (g *Gallery) WriteSnapshot(ctx context.Context, w io.Writer, index uint64) error {
	if len(g.Name) > maxName || len(g.Model) > maxName {
		return fmt.Errorf("%w: gallery or model name is longer than %d bytes", ErrConfig, maxName)
	}
	v := g.acquireView()
	defer g.releaseView(v)
	if v.closed { // an empty snapshot would be taken as valid
		return ErrClosed
	}
	type place struct {
		segment *segment
		row     int
	}
	var rows []place
	for _, s := range v.segments {
		for i := range s.len() {
			if s.isLive(i) && s.numbers[i] <= index {
				rows = append(rows, place{s, i})
			}
		}
	}
	head := make([]byte, 0, headSize+len(g.Name)+len(g.Model)+sumSize)
	head = append(head, snapshotMagic...)
	head = binary.LittleEndian.AppendUint32(head, uint32(g.Dimension))
	head = binary.LittleEndian.AppendUint64(head, uint64(len(rows)))
	head = binary.LittleEndian.AppendUint64(head, index)
	head = binary.LittleEndian.AppendUint64(head, min(g.LastNumber(), index))
	head = binary.LittleEndian.AppendUint16(head, uint16(len(g.Name)))
	head = binary.LittleEndian.AppendUint16(head, uint16(len(g.Model)))
	head = append(append(head, g.Name...), g.Model...)
	sum := checksum(head)
	if _, err := w.Write(binary.LittleEndian.AppendUint32(head, sum)); err != nil {
		return err
	}
	buffer := make([]byte, 0, chunkRows*SnapshotRowSize(g.Dimension)+sumSize)
	var codes rowBuffer
	defer func() { clear(buffer[:cap(buffer)]); clear(codes[:]) }()
	for at := 0; at < len(rows); at += chunkRows {
		if err := ctx.Err(); err != nil {
			return err
		}
		part := rows[at:min(at+chunkRows, len(rows))]
		buffer = buffer[:0]
		for _, p := range part {
			buffer = binary.LittleEndian.AppendUint64(buffer, p.segment.numbers[p.row])
		}
		for _, p := range part {
			from := len(buffer)
			r := p.segment.row(p.row, &codes)
			for _, x := range [...]float32{r.scale, r.fine, r.rough} {
				buffer = binary.LittleEndian.AppendUint32(buffer, math.Float32bits(x))
			}
			buffer = append(buffer, r.code...)
			if !p.segment.isLive(p.row) {
				clear(buffer[from:])
			}
		}
		buffer = binary.LittleEndian.AppendUint32(buffer, checksum(chunkPrefix(at/chunkRows, sum), buffer))
		if _, err := w.Write(buffer); err != nil {
			return err
		}
	}
	return nil
}

// chunkPrefix returns the checksum prefix that binds a chunk to its position and its snapshot.
func chunkPrefix(chunk int, head uint32) []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, uint64(chunk)), head)
}

// decodeFloats fills v from the little-endian values at the start of b.
func decodeFloats(v []float32, b []byte) {
	for i := range v {
		v[i] = math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:]))
	}
}

// SnapshotHeader is the header of a snapshot.
type SnapshotHeader struct {
	Name, Model string
	Dimension   int
	Rows        int
	Index       uint64 // last index that the writer had applied
	hasVectors  bool   // format 1
	last        uint64
	size        int64 // size of the header in bytes
	sum         uint32
}

func (h *SnapshotHeader) rowSize() int {
	if h.hasVectors {
		return 8 + 4*h.Dimension
	}
	return SnapshotRowSize(h.Dimension)
}

// ReadSnapshotHeader reads and validates the header of a snapshot of size bytes. Error: ErrSnapshot.
func ReadSnapshotHeader(r io.ReaderAt, size int64) (*SnapshotHeader, error) {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("%w: %s", ErrSnapshot, fmt.Sprintf(format, args...))
	}
	b := make([]byte, headSize)
	if _, err := r.ReadAt(b, 0); err != nil {
		return nil, fmt.Errorf("%w: reading the header: %w", ErrSnapshot, err)
	}
	if string(b[:8]) != snapshotMagic && string(b[:8]) != vectorsMagic {
		return nil, bad("unknown file format (want format 1 or 2)")
	}
	h := &SnapshotHeader{Dimension: int(binary.LittleEndian.Uint32(b[8:])), Index: binary.LittleEndian.Uint64(b[20:]), last: binary.LittleEndian.Uint64(b[28:])}
	h.hasVectors = string(b[:8]) == vectorsMagic
	rows := binary.LittleEndian.Uint64(b[12:])
	name, model := int(binary.LittleEndian.Uint16(b[36:])), int(binary.LittleEndian.Uint16(b[38:]))
	if h.Dimension < 1 || h.Dimension > MaxDimension || rows > MaxRows || name > maxName || model > maxName {
		return nil, bad("header values are out of range")
	}
	h.Rows = int(rows)
	rest := make([]byte, name+model+sumSize)
	if _, err := r.ReadAt(rest, headSize); err != nil {
		return nil, fmt.Errorf("%w: reading the header: %w", ErrSnapshot, err)
	}
	h.Name, h.Model = string(rest[:name]), string(rest[name:name+model])
	h.sum = binary.LittleEndian.Uint32(rest[name+model:])
	if checksum(b, rest[:name+model]) != h.sum {
		return nil, bad("header is damaged")
	}
	h.size = int64(headSize + len(rest))
	chunks := (h.Rows + chunkRows - 1) / chunkRows
	if want := h.size + int64(h.Rows)*int64(h.rowSize()) + int64(chunks)*sumSize; size != want {
		return nil, bad("file has %d bytes, but its header implies %d", size, want)
	}
	return h, nil
}

// ReadSnapshot loads a gallery from a snapshot of size bytes, and returns it with the writer's index. The
// snapshot must match c. progress, if not nil, is called concurrently with counts of templates read. Errors:
// ErrSnapshot if it is damaged or belongs to another gallery or model; ErrConfig, ErrMemory, or an error from
// ctx or r.
func ReadSnapshot(ctx context.Context, c Config, r io.ReaderAt, size int64, progress func(n int)) (*Gallery, uint64, error) {
	h, err := ReadSnapshotHeader(r, size)
	if err != nil {
		return nil, 0, err
	}
	if h.Name != c.Name || h.Model != c.Model || h.Dimension != c.Dimension {
		return nil, 0, fmt.Errorf("%w: snapshot is for gallery %q, model %q, %d dimensions; want %q, %q, %d", ErrSnapshot,
			h.Name, h.Model, h.Dimension, c.Name, c.Model, c.Dimension)
	}
	g, err := New(c)
	if err != nil {
		return nil, 0, err
	}
	l := &snapshotLoader{Gallery: g, head: h, source: r, progress: progress}
	if err := l.run(ctx); err != nil {
		for _, s := range l.segments {
			s.free()
		}
		return nil, 0, err
	}
	g.last = h.last
	g.view.Store(&view{segments: l.segments})
	return g, h.Index, nil
}

// snapshotLoader reads a snapshot's chunks into segments in parallel.
type snapshotLoader struct {
	*Gallery
	head     *SnapshotHeader
	source   io.ReaderAt
	progress func(int)
	segments []*segment
	chunks   [][2]uint64 // first and last template number of each chunk
}

func (l *snapshotLoader) run(ctx context.Context) error {
	for rows := 0; rows < l.head.Rows; {
		s, err := newSegment(l.shape, segmentCapacity(len(l.segments)))
		if err != nil {
			return err
		}
		l.segments = append(l.segments, s)
		s.length.Store(int64(min(s.capacity, l.head.Rows-rows)))
		rows += s.capacity
	}
	l.chunks = make([][2]uint64, (l.head.Rows+chunkRows-1)/chunkRows)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var group sync.WaitGroup
	for range min(l.Workers, len(l.chunks)) {
		group.Go(func() {
			buffer := make([]byte, chunkRows*l.head.rowSize()+sumSize)
			defer clear(buffer)
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= len(l.chunks) {
					return
				}
				if err := l.readChunk(i, buffer); err != nil {
					cancel(err)
				}
			}
		})
	}
	group.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	before := uint64(0)
	for i, c := range l.chunks {
		if c[0] <= before || c[1] > l.head.last {
			return fmt.Errorf("%w: chunk %d is out of order", ErrSnapshot, i)
		}
		before = c[1]
	}
	return nil
}

// readChunk reads chunk i into its rows.
func (l *snapshotLoader) readChunk(i int, buffer []byte) error {
	first := i * chunkRows
	n := min(chunkRows, l.head.Rows-first)
	b := buffer[:n*l.head.rowSize()+sumSize]
	if _, err := l.source.ReadAt(b, l.head.size+int64(i)*int64(chunkRows*l.head.rowSize()+sumSize)); err != nil {
		return fmt.Errorf("%w: chunk %d: %w", ErrSnapshot, i, err)
	}
	data, sum := b[:len(b)-sumSize], binary.LittleEndian.Uint32(b[len(b)-sumSize:])
	if checksum(chunkPrefix(i, l.head.sum), data) != sum {
		return fmt.Errorf("%w: chunk %d is damaged", ErrSnapshot, i)
	}
	numbers, rows, size := data[:8*n], data[8*n:], l.head.rowSize()-8
	at, row := l.locate(first)
	v, codes := make([]float32, l.dimension), new(rowBuffer)
	defer clear(v)
	defer clear(codes[:])
	for j := range n {
		number := binary.LittleEndian.Uint64(numbers[8*j:])
		if j == 0 {
			l.chunks[i][0] = number
		} else if number <= l.chunks[i][1] {
			return fmt.Errorf("%w: chunk %d is out of order", ErrSnapshot, i)
		}
		l.chunks[i][1] = number
		s, b := l.segments[at], rows[j*size:][:size]
		if !slices.ContainsFunc(b, func(x byte) bool { return x != 0 }) { // removed while the snapshot was being written
			s.numbers[row] = number
			s.wipe(row)
		} else {
			r, err := l.decodeRow(b, v, codes)
			if err != nil {
				return fmt.Errorf("%w: template %d: %w", ErrSnapshot, number, err)
			}
			s.put(row, number, r)
		}
		if row++; row == s.capacity {
			at, row = at+1, 0
		}
	}
	if l.progress != nil {
		l.progress(n)
	}
	return nil
}

// decodeRow decodes a row of either format. v and codes are its buffers.
func (l *snapshotLoader) decodeRow(b []byte, v []float32, codes *rowBuffer) (row, error) {
	if l.head.hasVectors {
		decodeFloats(v, b)
		if _, err := checkUnit(v); err != nil {
			return row{}, err
		}
		return encodeRow(v, codes), nil
	}
	// No unit vector has a larger scale or error.
	const most = 2
	var f [3]float32
	if decodeFloats(f[:], b); !(min(f[0], f[1], f[2]) > 0 && max(f[0], f[1], f[2]) < most) {
		return row{}, fmt.Errorf("its scale and errors are %v", f)
	}
	return row{f[0], f[1], f[2], codes[:copy(codes[:], b[4*len(f):])]}, nil
}

// locate returns a row's segment and its index in that segment.
func (l *snapshotLoader) locate(row int) (segment, at int) {
	for segment = range l.segments {
		if row < l.segments[segment].capacity {
			return segment, row
		}
		row -= l.segments[segment].capacity
	}
	return len(l.segments), 0
}

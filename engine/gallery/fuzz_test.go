package gallery_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/gallery"
)

// FuzzReadSnapshot checks that any input is refused or yields a gallery that can be searched and saved. With
// repair, the checksums are fixed up so that the code behind them is reached.
func FuzzReadSnapshot(f *testing.F) {
	s := small()
	f.Add(s.bytes(), false)
	f.Add(s.bytes(), true)
	f.Add(s.bytes()[:60], true)
	f.Add(smallCodes().bytes(), true)
	s.vectors[2] = make([]float32, 5) // removed while it was written
	f.Add(s.bytes(), true)
	f.Add((&snapshot{name: "n", model: "m", dimension: gallery.MaxDimension, rows: gallery.MaxRows}).bytes(), true)
	f.Add([]byte("ghgallr1"), false)
	f.Fuzz(func(t *testing.T, b []byte, repair bool) {
		if repair {
			b = repaired(b)
		}
		h, err := gallery.ReadSnapshotHeader(bytes.NewReader(b), int64(len(b)))
		if err != nil {
			if !errors.Is(err, gallery.ErrSnapshot) {
				t.Fatalf("head: %v", err)
			}
			return
		}
		v := unit(slices.Repeat([]float32{1}, h.Dimension))
		c := gallery.Config{Name: h.Name, Model: h.Model, Dimension: h.Dimension, Workers: 2, Vector: func(uint64) ([]float32, error) { return v, nil }}
		g, _, err := gallery.ReadSnapshot(t.Context(), c, bytes.NewReader(b), int64(len(b)), nil)
		if err != nil {
			require.Nil(t, g, "ReadSnapshot")
			if !errors.Is(err, gallery.ErrSnapshot) {
				require.Empty(t, c.Model, "Model")
				require.ErrorIs(t, err, gallery.ErrConfig)
			}
			return
		}
		defer g.Close()
		if found, err := g.Search(t.Context(), gallery.Template{Model: h.Model, Vector: v}, gallery.Query{K: 3, Min: -1}); err != nil || len(found) > g.Len() {
			t.Fatalf("search: %v, %v", found, err)
		}
		saved := snapshotOf(t, &stored{Gallery: g}, math.MaxUint64)
		if again, _, err := read(t, c, saved, int64(len(saved))); err != nil || again.Len() != g.Len() {
			t.Fatalf("its own snapshot: %v", err)
		}
	})
}

// repaired recomputes a snapshot's checksums, as far as its header is parseable.
func repaired(b []byte) []byte {
	b = bytes.Clone(b)
	if len(b) < 44 {
		return b
	}
	head := 40 + int(binary.LittleEndian.Uint16(b[36:])) + int(binary.LittleEndian.Uint16(b[38:]))
	dimension, rows := int(binary.LittleEndian.Uint32(b[8:])), binary.LittleEndian.Uint64(b[12:])
	if head+4 > len(b) || rows > uint64(len(b)) || dimension > gallery.MaxDimension {
		return b
	}
	sum := crc(b[:head])
	binary.LittleEndian.PutUint32(b[head:], sum)
	rest := b[head+4:]
	for chunk := uint64(0); rows > 0; chunk++ {
		n := min(1024, rows)
		size := int(n) * (8 + 4*dimension)
		if b[7] == '2' {
			size = int(n) * gallery.SnapshotRowSize(dimension)
		}
		if len(rest) < size+4 {
			return b
		}
		place := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, chunk), sum)
		binary.LittleEndian.PutUint32(rest[size:], crc(append(place, rest[:size]...)))
		rest, rows = rest[size+4:], rows-n
	}
	return b
}

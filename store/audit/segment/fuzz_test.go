package segment

import (
	"bytes"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"
)

// Whatever bytes a file has, what is read of it is right or an error.
func FuzzRead(f *testing.F) {
	whole, id := small()
	dec := decoder(f)
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add(whole[len(whole)-tableSize:])
	leaf, _ := same(0)
	hash := tlog.RecordHash(leaf)
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := loadSegment(bytes.NewReader(b), int64(len(b)), "x", id, dec)
		if err != nil {
			if !errors.Is(err, ErrDamaged) {
				require.ErrorIs(t, err, ErrWrongSegment)
			}
			return
		}
		var s buffers
		var u entryBundle
		var tile tileTree
		for _, i := range []int{0, 100, 255} {
			if err := r.readEntries(i, &u, &tile, &s); err == nil {
				for j := range width {
					require.Equal(t, string(leaf), string(u.leaf(j)), "leaf")
				}
			} else if !errors.Is(err, ErrDamaged) {
				t.Fatal(err)
			}
			err := r.readHashes(i, &tile, &s)
			if err == nil {
				require.Equal(t, hash, tile.hashAt(0, 7), "hashAt")
			}
			if err != nil {
				require.ErrorIs(t, err, ErrDamaged)
			}
		}
		if err := r.verify(); err == nil && !bytes.Equal(b, whole) {
			// Another way to compress the same tar: all of it must be the same.
			for i := range width {
				require.NoError(t, r.readEntries(i, &u, &tile, &s))
			}
		}
	})
}

// A frame unpacks to what it should or to an error, in bounded memory.
func FuzzFrame(f *testing.F) {
	whole, id := small()
	var t seekTable
	if err := t.parse(whole[len(whole)-tableSize:], int64(len(whole))); err != nil {
		f.Fatal(err)
	}
	dec := decoder(f)
	f.Add(whole[t.at[1]:t.at[2]])
	f.Add(whole[t.at[1+firstTile]:t.at[2+firstTile]])
	leaf, _ := same(0)
	good, err := loadSegment(bytes.NewReader(whole), int64(len(whole)), "x", id, dec)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, packed []byte) {
		r := *good
		r.r = bytes.NewReader(packed)
		r.table.at[1], r.table.at[2] = 0, int64(len(packed))
		var s buffers
		var u entryBundle
		var tile tileTree
		err := r.readEntries(0, &u, &tile, &s)
		if err == nil {
			require.Equal(t, string(leaf), string(u.leaf(9)), "leaf")
		}
		if err != nil {
			require.ErrorIs(t, err, ErrDamaged)
		}
	})
}

func FuzzHeader(f *testing.F) {
	_, id := small()
	f.Add(id.header())
	f.Fuzz(func(t *testing.T, b []byte) {
		is, ok := parseHeader(b)
		if ok {
			require.Equal(t, string(b), string(is.header()), "header")
		}
	})
}

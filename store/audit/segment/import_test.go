package segment_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"gatehouse/store/audit/segment"
	"gatehouse/store/testtier"
)

// A segment that another node has made is kept once it is verified, and nothing
// else is.
func TestImport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	g, s := world(), store(t)
	whole, err := os.ReadFile(put(t, s, 0))
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for what, b := range map[string][]byte{"cut off": whole[:len(whole)-7], "altered": flipped, "nothing": nil, "more": append(bytes.Clone(whole), 0)} {
		other := segment.OpenStore(t.TempDir())
		if err := other.Import(origin, 0, g.root(0), bytes.NewReader(b)); err == nil {
			t.Errorf("%s: it was kept", what)
		}
		path, err := other.Path(origin, 0)
		if err != nil {
			t.Fatal(err)
		}
		if left, err := os.ReadDir(filepath.Dir(path)); err != nil || len(left) > 0 {
			t.Errorf("%s: it left %v, %v", what, left, err)
		}
	}
	other := segment.OpenStore(t.TempDir())
	t.Cleanup(func() { other.Close() })
	if err := other.Import(origin, 0, g.root(1), bytes.NewReader(whole)); !errors.Is(err, segment.ErrWrongSegment) {
		t.Errorf("another segment's root: %v", err)
	}
	raw, err := s.OpenRaw(origin, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	for range 2 { // idempotent
		if _, err := raw.Seek(0, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		if err := other.Import(origin, 0, g.root(0), raw); err != nil {
			t.Fatal(err)
		}
	}
	for _, seq := range []int64{0, 300, segment.Leaves - 1} {
		if leaf, err := other.Leaf(origin, g.root(0), seq); err != nil || !bytes.Equal(leaf, g.leaves[seq]) {
			t.Errorf("leaf %d: %v", seq, err)
		}
	}
}

// TestWriteDuringImport checks that a stalled transfer does not hold up Write, which Apply calls with the state locked.
func TestWriteDuringImport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	g, s := world(), store(t)
	whole, err := os.ReadFile(put(t, store(t), 0))
	if err != nil {
		t.Fatal(err)
	}
	from, peer := io.Pipe()
	imported := make(chan error, 1)
	go func() { imported <- errors.Join(s.Import(origin, 0, g.root(0), from), from.Close()) }()
	_, err1 := peer.Write(whole[:100]) // returns once Import has read it
	put(t, s, 1)
	_, err2 := peer.Write(whole[100:])
	if err := errors.Join(err1, err2, peer.Close(), <-imported, s.Verify(origin, g.root(0), 0), s.Verify(origin, g.root(1), 1)); err != nil {
		t.Fatal(err)
	}
}

package segment_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit/segment"
	"gatehouse/store/testtier"
)

// unpack does what `zstd -dc PATH | tar x` does, and returns the names in order.
func unpack(t *testing.T, path, dir string) (names []string) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		assert.EqualValues(t, tar.TypeReg, h.Typeflag, "Typeflag")
		assert.EqualValues(t, 0o644, h.Mode, "Mode")
		assert.Zero(t, h.ModTime.Unix(), "Unix")
		assert.Zero(t, h.Uid, "Uid")
		assert.Equal(t, tar.FormatUSTAR, h.Format, "Format")
		names = append(names, h.Name)
		b, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		to := filepath.Join(dir, h.Name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, b, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if n, err := io.Copy(io.Discard, z); err != nil || n != 0 {
		t.Errorf("%d bytes after the tar, %v", n, err)
	}
	return names
}

// lay adds the rest of a tiled log beside the segments: the tile above them and a checkpoint.
func lay(t *testing.T, dir string, segments int64) (vkey string) {
	t.Helper()
	g := world()
	var top []byte
	for n := range segments {
		h := g.root(n)
		top = append(top, h[:]...)
	}
	root, err := tlog.TreeHash(segments<<segment.Height, g)
	if err != nil {
		t.Fatal(err)
	}
	skey, vkey, err := note.GenerateKey(nil, origin)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := note.NewSigner(skey)
	if err != nil {
		t.Fatal(err)
	}
	checkpoint, err := note.Sign(&note.Note{Text: fmt.Sprintf("%s\n%d\n%s\n", origin, segments<<segment.Height, root)}, signer)
	if err != nil {
		t.Fatal(err)
	}
	tile := filepath.Join(dir, "tile/2/000.p", fmt.Sprint(segments))
	if err := errors.Join(os.MkdirAll(filepath.Dir(tile), 0o700), os.WriteFile(tile, top, 0o600),
		os.WriteFile(filepath.Join(dir, "checkpoint"), checkpoint, 0o600)); err != nil {
		t.Fatal(err)
	}
	return vkey
}

// Segments unpacked into one folder are a log that another implementation of
// tlog-tiles finds whole.
func TestAnotherImplementationReadsIt(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	g, s, dir := world(), store(t), t.TempDir()
	for n := range int64(2) {
		names := unpack(t, put(t, s, n), dir)
		if len(names) != 513 || names[0] != []string{"tile/entries/000", "tile/entries/256"}[n] ||
			names[511] != []string{"tile/0/255", "tile/0/511"}[n] || names[512] != fmt.Sprintf("tile/1/%03d", n) {
			t.Fatalf("segment %d holds %d files from %s to %s", n, len(names), names[0], names[len(names)-1])
		}
		size := (n + 1) << segment.Height
		check := exec.CommandContext(t.Context(), "go", "run", "./tlogcheck", dir, lay(t, dir, n+1), fmt.Sprint(size))
		check.Dir, check.Stderr = "../../../cmd/interop", t.Output()
		if last, err := check.Output(); err != nil || !bytes.Equal(last, g.leaves[size-1]) {
			t.Fatalf("a log of %d segments ends with %q: %v", n+1, last, err)
		}
	}
}

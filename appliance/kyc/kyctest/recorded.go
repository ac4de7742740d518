package kyctest

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Unpack extracts a .tar.zst file of recorded clusters into a temporary folder, and returns that.
func Unpack(t testing.TB, archive string) (dir string) {
	t.Helper()
	file, err := os.Open(archive)
	require.NoError(t, err)
	defer file.Close()
	plain, err := zstd.NewReader(file)
	require.NoError(t, err)
	defer plain.Close()

	dir = t.TempDir()
	for members := tar.NewReader(plain); ; {
		member, err := members.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		require.NoError(t, err, "reading %s", archive)
		content, err := io.ReadAll(members)
		require.NoError(t, err, "reading %s", member.Name)

		path := filepath.Join(dir, member.Name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, content, 0o600))
	}
}

// Recorded opens the Dir of an earlier release's Cluster, at the time that its file "time" names.
func Recorded(t testing.TB, dir string) *Cluster {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "time"))
	require.NoError(t, err)
	now, err := time.Parse(time.RFC3339Nano, string(text))
	require.NoError(t, err)

	seal, err := keys.Open(dir, "clu_a")
	require.NoError(t, err, "opening the keys")
	require.NoError(t, seal.SetKeyFilePath(filepath.Join(dir, "seal")), "moving the key file")
	require.NoError(t, seal.UnsealFile(), "unsealing")

	rows, err := state.Open(filepath.Join(dir, "state.db"), false)
	require.NoError(t, err, "opening the state")
	return newCluster(t, dir, seal, rows, now)
}

package datadir_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/datadir"
)

func TestSetAsideKeepsEveryKey(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	require.NoError(t, datadir.SetAside(path), "a key that does not exist")

	suffixes := []string{".left", ".left.2", ".left.3"}
	for _, suffix := range suffixes {
		require.NoError(t, os.WriteFile(path, []byte("the key for "+suffix), 0o600))
		require.NoError(t, datadir.SetAside(path))
		assert.NoFileExists(t, path, "want room for a new key")
	}

	for _, suffix := range suffixes {
		key, err := os.ReadFile(path + suffix)
		require.NoError(t, err, "want every former key")
		assert.Equal(t, "the key for "+suffix, string(key), "the contents of key%s", suffix)
	}
}

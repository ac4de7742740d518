package kyc

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUnusableFileIsPushedAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, size := range map[string]int64{"a": 20 << 20, "b": 1, "c": 20 << 20, "huge": 200 << 20} {
		require.NoError(t, os.WriteFile(name, nil, 0o600))
		require.NoError(t, os.Truncate(name, size))
	}
	want := [][]string{{"absent"}, {"huge"}, {"."}, {"a", "b"}, {"c"}}
	assert.Equal(t, want, batchesOf([]string{"a", "absent", "huge", ".", "b", "c"}), "the requests")
}

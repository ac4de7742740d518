package kyc

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadReference(t *testing.T) {
	for content, want := range map[string]string{
		"K1\r\n":                         "K1",
		"\ufeffK1\r\n":                   "\ufeffK1", // the node needs the mark to tell stored twins apart
		"\xff\xfeK\x001\x00\r\x00\n\x00": "K1",
		"\ufeff\r\n":                     "",
		"M\xfcller":                      "",
	} {
		file := filepath.Join(t.TempDir(), "reference")
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))

		got, err := readReference(file)
		assert.Equal(t, want, got, "the reference in %q", content)
		assert.Equal(t, want == "", err != nil, "whether %q is refused", content)
	}
}

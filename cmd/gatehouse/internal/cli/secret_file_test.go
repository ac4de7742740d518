package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Other texts need a byte order mark in UTF-16, but a passphrase's file that once unsealed a node must always do so.
func TestPassphraseFilesOfEveryEditor(t *testing.T) {
	for form, content := range map[string]string{
		"UTF-8 with a mark":       "\ufeffpäß\r\n",
		"UTF-16LE with a mark":    "\xff\xfep\x00\xe4\x00\xdf\x00\r\x00\n\x00",
		"UTF-16LE without a mark": "p\x00\xe4\x00\xdf\x00\r\x00\n\x00",
		"UTF-16BE without a mark": "\x00p\x00\xe4\x00\xdf\x00\n",
	} {
		name := filepath.Join(t.TempDir(), "passphrase")
		require.NoError(t, os.WriteFile(name, []byte(content), 0o600))

		secret, err := ReadSecret(t.Context(), nil, name, "passphrase", false)
		require.NoError(t, err, form)
		assert.Equal(t, "päß", secret, form)
	}
}

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func saveInput(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "input")
	require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

// asPowerShellSaves encodes a line of ASCII.
func asPowerShellSaves(line string) string {
	return "\xff\xfe" + strings.Join(strings.Split(line+"\r\n", ""), "\x00") + "\x00"
}

func TestSecretIsDecodedBeforeItIsMeasured(t *testing.T) {
	longest := strings.Repeat("s", maxSecret)
	for _, file := range []string{longest, "\ufeff" + longest + "\r\n", asPowerShellSaves(longest)} {
		secret, err := ReadSecret(t.Context(), nil, saveInput(t, file), "passphrase", false)
		require.NoError(t, err)
		assert.Equal(t, longest, secret, "the secret in %.8q", file)
	}

	for _, file := range []string{"\ufeff\r\n", asPowerShellSaves(longest + "s"), strings.Repeat(longest, 9)} {
		_, err := ReadSecret(t.Context(), nil, saveInput(t, file), "passphrase", false)
		assert.ErrorAs(t, err, new(*InputError), "the refusal of %.8q", file)
	}
}

func TestProfileAndItsOverridesAreDecoded(t *testing.T) {
	flags := NodeFlags{
		Profile: saveInput(t, asPowerShellSaves(`{"server": "https://idv.example"}`)),
		CA:      saveInput(t, "\ufeffPEM\r\n"),
		KeyFile: saveInput(t, asPowerShellSaves("gh_key")),
	}
	profile, err := flags.LoadProfile()
	require.NoError(t, err)
	assert.Equal(t, Profile{Server: "https://idv.example", CA: "PEM\n", Key: "gh_key"}, profile)
}

package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyFromStdinServesASecondClient(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	_, err = w.WriteString("key\n")
	require.NoError(t, err)
	require.NoError(t, w.Close())
	stdin := os.Stdin
	t.Cleanup(func() { os.Stdin = stdin })
	os.Stdin = r

	n := NodeFlags{Server: "https://idv.bank.example", CA: os.DevNull, KeyFile: "-"}
	for i := range 2 {
		p, err := n.LoadProfile()
		require.NoError(t, err, "load %d", i)
		require.Equal(t, "key", p.Key, "key of load %d", i)
	}
}

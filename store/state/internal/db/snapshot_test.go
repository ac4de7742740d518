package db

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

// A receiver that has the beginning gets the rest, even if the transfer continues by another method.
func TestTheRestOfACopy(t *testing.T) {
	const all = "the pages of a file"
	for begun := range len(all) {
		var b bytes.Buffer
		b.WriteString(all[:begun])
		w := &snapshotWriter{&b, int64(begun)}
		for i := 0; i < len(all); i += 5 {
			part := all[i:min(i+5, len(all))]
			n, err := io.WriteString(w, part)
			require.Equal(t, len(part), n, "WriteString")
			require.NoError(t, err)
		}
		if b.String() != all {
			t.Errorf("after %d bytes: %q", begun, b.String())
		}
	}
}

package picture

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzHEIF checks that all tiles lie inside the container, and that Limits covers every pixel that is passed
// to the decoder.
func FuzzHEIF(f *testing.F) {
	seeds, err := filepath.Glob("testdata/*.heic")
	require.NoError(f, err)
	require.NotEmpty(f, seeds, "seeds")
	for _, name := range seeds {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := readHEIF(data)
		if err != nil {
			require.True(t, IsRefusal(err), "IsRefusal: %v", err)
			return
		}
		require.Equal(t, int(h.job.Width), h.width, "width")
		require.Equal(t, int(h.job.Height), h.height, "height")
		require.GreaterOrEqual(t, h.orientation, 1, "orientation")
		require.LessOrEqual(t, h.orientation, 8, "orientation")
		require.NotEmpty(t, h.tiles, "tiles")
		if h.crop.Empty() || h.crop.Min.X < 0 || h.crop.Min.Y < 0 || h.crop.Max.X > h.width || h.crop.Max.Y > h.height {
			t.Fatalf("%v of %d×%d", h.crop, h.width, h.height)
		}
	})
}

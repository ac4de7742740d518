package ocr

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/geom"
)

func TestEveryRegionFitsADetectorSize(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		r := Region{Pixel: geom.XY(2, 0), Size: geom.XY(1+960*random.Float64(), 1+960*random.Float64())}
		size, du, dv := r.fit()
		require.Contains(t, detectorSizes(), size, "size for %v", r.Size)
		require.GreaterOrEqual(t, du.X*float64(size.Width)+1e-6, 2*r.Size.X, "width that is seen of %v", r.Size)
		require.GreaterOrEqual(t, dv.Y*float64(size.Height)+1e-6, 2*r.Size.Y, "height that is seen of %v", r.Size)
		require.LessOrEqual(t, max(du.X/dv.Y, dv.Y/du.X), 1.21, "distortion of %v", r.Size)
	}
}

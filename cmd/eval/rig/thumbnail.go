package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// Thumbnail returns a face as an Aadhaar code holds it. The model is UIDAI's test record: 60 pixels a side, the eyes 11 apart,
// and 888 bytes of JPEG 2000 with a marker before each packet.
func Thumbnail(ctx context.Context, p *picture.Picture, f *face.Face) ([]byte, error) {
	const side = 60
	toPicture, _ := picture.SimilarityTransform([][2]float64{{24.5, 23}, {35.5, 23}}, [][2]float64{f.Landmarks[0], f.Landmarks[1]})
	small := p.Extract(side, side, toPicture, picture.Replicate)

	dir, err := os.MkdirTemp("", "thumbnail")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	in, out := filepath.Join(dir, "in.ppm"), filepath.Join(dir, "out.j2k")
	if err := os.WriteFile(in, fmt.Appendf(nil, "P6\n%d %d\n255\n%s", side, side, small.Pix), 0o600); err != nil {
		return nil, err
	}
	if err := exec.CommandContext(ctx, "opj_compress", "-i", in, "-o", out, "-I", "-SOP", "-r", "12.2").Run(); err != nil {
		return nil, fmt.Errorf("running opj_compress, which is in Debian's libopenjp2-tools: %w", err)
	}
	return os.ReadFile(out)
}

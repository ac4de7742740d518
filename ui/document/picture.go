package document

import (
	"bytes"
	"image"
	"image/jpeg"
	_ "image/png" // registers the format
	"slices"

	"golang.org/x/image/draw"
)

const (
	// maxSide is the longer side of an embedded picture: over 350 dpi across half a page.
	maxSide = 1200
	// maxPixels is above the size of a phone's photograph.
	maxPixels   = 64 << 20
	jpegQuality = 82
	noPicture   = "No picture available"
)

// photo is a picture ready to embed: a JPEG file in colour, without metadata.
type photo struct {
	jpeg          []byte
	Width, Height int
}

// newPhoto scales a picture down, on white. It returns nil if data is not a readable picture.
func newPhoto(data []byte) *photo {
	config, _, err := image.DecodeConfig(bytes.NewReader(data))
	if err != nil || config.Width <= 0 || config.Height <= 0 || config.Width > maxPixels/config.Height {
		return nil
	}
	src, _, err := image.Decode(bytes.NewReader(data))
	if err != nil {
		return nil
	}
	// The fast filter reads only four pixels for each that it writes, so a step must not shrink by more than half.
	for side := max(config.Width, config.Height); ; {
		from := src.Bounds()
		next := max(min(side, maxSide), (side+1)/2)
		dst := image.NewRGBA(image.Rect(0, 0, max(1, from.Dx()*next/side), max(1, from.Dy()*next/side)))
		draw.Draw(dst, dst.Rect, image.White, image.Point{}, draw.Src)
		draw.ApproxBiLinear.Scale(dst, dst.Rect, src, from, draw.Over, nil)
		if src, side = dst, next; side <= maxSide {
			break
		}
	}
	var b bytes.Buffer
	if err := jpeg.Encode(&b, src, &jpeg.Options{Quality: jpegQuality}); err != nil {
		return nil
	}
	return &photo{b.Bytes(), src.Bounds().Dx(), src.Bounds().Dy()}
}

// perRow returns how many of the pictures stand side by side.
func (p Pictures) perRow() int {
	if !slices.ContainsFunc(p, func(one Picture) bool { return !one.Small }) {
		return 5
	}
	if len(p) == 3 || len(p) > 4 {
		return 3
	}
	return 2
}

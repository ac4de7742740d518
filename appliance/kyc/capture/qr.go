package capture

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"

	"github.com/boombuler/barcode/qr"
)

const (
	// quietZone is the margin that readers need around a QR code, in modules (ISO/IEC 18004).
	quietZone = 4
	// modulePixels makes the code of a usual link about 400 pixels wide.
	modulePixels = 8
)

// QRCode returns a link's URL as a QR code in PNG.
func QRCode(url string) ([]byte, error) {
	code, err := qr.Encode(url, qr.M, qr.Auto)
	if err != nil {
		return nil, fmt.Errorf("making a QR code: %w", err)
	}
	side := (code.Bounds().Dx() + 2*quietZone) * modulePixels
	out := image.NewPaletted(image.Rect(0, 0, side, side), color.Palette{color.White, color.Black})
	for y := range side {
		for x := range side {
			if at := image.Pt(x/modulePixels-quietZone, y/modulePixels-quietZone); at.In(code.Bounds()) && code.At(at.X, at.Y) == color.Black {
				out.SetColorIndex(x, y, 1)
			}
		}
	}
	var b bytes.Buffer
	err = png.Encode(&b, out)
	return b.Bytes(), err
}

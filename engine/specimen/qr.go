package specimen

import (
	"fmt"
	"image"

	"github.com/boombuler/barcode/qr"
	"golang.org/x/image/draw"
)

// drawQR prints a QR code in a square. Each module is a whole number of pixels, so that a dense code stays sharp.
func (c *canvas) drawQR(place box, text string) error {
	const quietZone = 4 // modules (ISO/IEC 18004)
	code, err := qr.Encode(text, qr.L, qr.Auto)
	if err != nil {
		return err
	}
	square, modules := pixelRect(place), code.Bounds().Dx()
	pixels := square.Dx() / (modules + 2*quietZone)
	if pixels == 0 {
		return fmt.Errorf("there is no room for %d modules", modules)
	}
	c.fill(place, strip)
	margin := (square.Dx() - modules*pixels) / 2
	symbol := image.Rect(0, 0, modules*pixels, modules*pixels).Add(square.Min).Add(image.Pt(margin, margin))
	draw.NearestNeighbor.Scale(c.img, symbol, code, code.Bounds(), draw.Src, nil)
	return nil
}

// Package picture decodes untrusted input in the formats of package format. It checks limits before
// allocating, applies the camera's orientation, and provides one fused warp that produces every model input.
//
// It must never return a partial picture: a file is decoded completely or rejected.
package picture

import "gatehouse/engine/picture/format"

// Picture is 8-bit RGB without alpha, rows from the top, tightly packed.
type Picture struct {
	Width, Height int
	// Pix holds 3·Width·Height bytes.
	Pix []byte
	// FullWidth and FullHeight are the size of the upright original. They equal Width and Height unless the
	// picture was downscaled.
	FullWidth, FullHeight int
	Format                format.Format

	pyramid *pyramid // set by Frozen
}

// New returns a black picture.
func New(width, height int) *Picture {
	return &Picture{Width: width, Height: height, FullWidth: width, FullHeight: height, Pix: make([]byte, 3*width*height)}
}

// Reduction returns the linear factor by which the original was downscaled.
func (p *Picture) Reduction() float64 {
	return float64(p.FullWidth) / float64(p.Width)
}

// Rotate returns the picture rotated clockwise by 0 to 3 quarter turns.
func (p *Picture) Rotate(quarters int) *Picture {
	orientation := [4]int{1, 6, 3, 8}[quarters&3]
	return p.applyOrientation(orientation)
}

// Mirror returns the picture flipped horizontally.
func (p *Picture) Mirror() *Picture { return p.applyOrientation(2) }

// applyOrientation applies an EXIF orientation, 1 to 8.
func (p *Picture) applyOrientation(o int) *Picture {
	if o <= 1 || o > 8 {
		return p
	}
	w, h := p.Width, p.Height
	// Source index of destination (x,y) is base + x·dx + y·dy, in pixels.
	var base, dx, dy int
	out := &Picture{Width: w, Height: h, FullWidth: p.FullWidth, FullHeight: p.FullHeight, Format: p.Format}
	if o >= 5 {
		out.Width, out.Height = h, w
		out.FullWidth, out.FullHeight = p.FullHeight, p.FullWidth
	}
	switch o {
	case 2: // mirrored
		base, dx, dy = w-1, -1, w
	case 3: // upside down
		base, dx, dy = w*h-1, -1, -w
	case 4: // upside down, mirrored
		base, dx, dy = w*(h-1), 1, -w
	case 5: // transposed
		base, dx, dy = 0, w, 1
	case 6: // to be turned clockwise
		base, dx, dy = w*(h-1), -w, 1
	case 7: // transposed over the other diagonal
		base, dx, dy = w*h-1, -w, -1
	case 8: // to be turned counter-clockwise
		base, dx, dy = w-1, w, -1
	}
	out.Pix = newPixelBuffer(3 * w * h)
	const band = 32 // columns; a quarter turn reads a row of the source for each, and these stay in the cache
	step := out.Width
	if o >= 5 {
		step = band
	}
	for left := 0; left < out.Width; left += step {
		for y := range out.Height {
			d, s := out.Pix[3*(y*out.Width+left):][:3*min(step, out.Width-left)], 3*(base+y*dy+left*dx)
			for ; len(d) >= 3; d, s = d[3:], s+3*dx {
				*(*[3]byte)(d) = [3]byte(p.Pix[s:])
			}
		}
	}
	return out
}

package picture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"math"
	"math/bits"
	"runtime"

	"golang.org/x/image/webp"

	"gatehouse/engine/picture/format"
	"gatehouse/engine/picture/sandbox"
)

// Limits restricts what Decode accepts. Declared sizes are checked before allocating.
type Limits struct {
	Bytes  int // maximum file size
	Pixels int // width × height, as declared
	// Memory limits a decoder's working memory in bytes, excluding its output. Zero means no limit. Baseline
	// JPEG, TIFF and BMP need almost none; other formats hold the whole original at once.
	Memory int
	// LongSide allows downscaling by 2, 4 or 8 as long as the longer side keeps at least this many pixels.
	// Zero disables it.
	LongSide int
	// Decoders provides the libraries for package sandbox. Without them, its formats but JPEG are rejected.
	Decoders sandbox.Libraries
	// JPEG lets the pictures of one request share a process. If it is nil, each call of Decode has its own.
	JPEG *sandbox.JPEG
	// Spare is the number of extra cores that may decode tiles.
	Spare int

	tiffPage int // the index of the page that is decoded; see DecodePage
}

// DefaultLimits returns limits that fit the largest output of phones and scanners: 16,384 × 12,288 pixels,
// and the 104.4 MB of an uncompressed A4 page at 600 dpi (the largest photographs, reported for the Xiaomi
// 12T Pro, have 55 MB). Memory allows 50 megapixels at the worst case of eight bytes each.
func DefaultLimits() Limits {
	return Limits{Bytes: 100 << 20, Pixels: 16384 * 12288, Memory: 400_000_000}
}

// maxSide is the largest side that any of the formats can hold (JPEG: 65,535).
const maxSide = 65535

// Decode decodes a picture to upright 8-bit RGB, compositing any alpha over white. It returns one of this
// package's errors, or ctx's.
func Decode(ctx context.Context, data []byte, lim Limits) (*Picture, error) {
	if len(data) == 0 {
		return nil, ErrEmpty
	}
	if len(data) > lim.Bytes {
		return nil, fmt.Errorf("%w: %d bytes, more than the limit of %d", ErrTooLarge, len(data), lim.Bytes)
	}
	f, err := detectFormat(data)
	if err != nil {
		return nil, err
	}
	if f == format.PDF {
		return decodeSinglePage(ctx, data, lim)
	}
	if lim.JPEG == nil {
		lim.JPEG = &sandbox.JPEG{}
		defer lim.JPEG.Close()
	}
	c := codecs(lim)[f]
	head, err := c.head(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	if err := lim.checkHeader(head); err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	if head.animated {
		return nil, fmt.Errorf("%s: %w; send a single picture", f, ErrAnimated)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p, err := c.pixels(ctx, data, head, lim.downscaleFactor(head.width, head.height))
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	p.Format = f
	return p.applyOrientation(head.orientation), nil
}

// imageHeader holds what is known about a picture before its pixels are decoded.
type imageHeader struct {
	width, height int
	memory        int // decoder's working memory in bytes, excluding the output
	levels        int // number of half-size resolution levels, which need less memory
	orientation   int // EXIF, 1 to 8; 0 unknown
	animated      bool
}

// codec reads one format.
type codec struct {
	head func(data []byte) (imageHeader, error)
	// pixels decodes the picture, downscaled by 1, 2, 4 or 8.
	pixels func(ctx context.Context, data []byte, h imageHeader, reduce int) (*Picture, error)
}

// codecs returns the codec for each format.
func codecs(lim Limits) map[format.Format]codec {
	return map[format.Format]codec{
		format.JPEG: {jpegHeader, lim.decodeJPEG},
		format.PNG:  {pngHeader, goDecoder(png.Decode)},
		format.WebP: {webpHeader, goDecoder(webp.Decode)},
		format.TIFF: {lim.tiffHeader, lim.decodeTIFF},
		format.BMP:  {bmpHeader, decodeBMP},
		format.HEIC: {heifHeader, heifDecoder(lim)},
		format.AVIF: {heifHeader, heifDecoder(lim)},
		format.JP2:  {jp2Header, jp2Decoder(lim.Decoders)},
	}
}

func (l Limits) checkHeader(of imageHeader) error {
	switch w, h := of.width, of.height; {
	case w <= 0 || h <= 0:
		return fmt.Errorf("%w: invalid size of %d×%d pixels", ErrCorrupt, w, h)
	case w > maxSide || h > maxSide || w*h > l.Pixels:
		return fmt.Errorf("%w: %d×%d pixels, more than the limit of %d megapixels", ErrTooLarge, w, h, l.Pixels/1_000_000)
	}
	held := of.memory >> (2 * of.skippedLevels(l.downscaleFactor(of.width, of.height)))
	if l.Memory > 0 && held > l.Memory {
		return fmt.Errorf("%w: in this encoding, %d×%d pixels need %d MB to decode, more than the limit of %d MB; save it as a baseline (not "+
			"progressive) JPEG, or smaller",
			ErrTooLarge, of.width, of.height, held/1_000_000, l.Memory/1_000_000)
	}
	return nil
}

// skippedLevels returns how many of the file's highest resolution levels need not be decoded.
func (h imageHeader) skippedLevels(reduce int) int {
	return min(h.levels, bits.TrailingZeros(uint(reduce)))
}

func (l Limits) downscaleFactor(w, h int) int {
	r := 1
	for l.LongSide > 0 && r < 8 && max(w, h)/(2*r) >= l.LongSide {
		r *= 2
	}
	return r
}

// goDecoder adapts a Go image decoder, which supports neither contexts nor downscaling.
func goDecoder(read func(io.Reader) (image.Image, error)) func(context.Context, []byte, imageHeader, int) (*Picture, error) {
	return func(ctx context.Context, data []byte, h imageHeader, reduce int) (*Picture, error) {
		return decodeWithGo(ctx, read, data, h, reduce)
	}
}

func decodeWithGo(ctx context.Context, read func(io.Reader) (image.Image, error), data []byte, h imageHeader, reduce int) (*Picture, error) {
	m, err := runCancellable(ctx, func() (image.Image, error) { return read(&contextReader{ctx, bytes.NewReader(data)}) })
	if err != nil {
		return nil, goDecoderError(err)
	}
	if b := m.Bounds(); b.Dx() != h.width || b.Dy() != h.height {
		return nil, fmt.Errorf("%w: the header declares %d×%d pixels, but the image has %d×%d", ErrCorrupt, h.width, h.height, b.Dx(), b.Dy())
	}
	return fromImage(ctx, m, reduce)
}

// decoderSlots bounds background decoders, including abandoned ones. It is global, like the memory that it
// protects.
var decoderSlots = make(chan struct{}, runtime.GOMAXPROCS(0))

// runCancellable runs an uninterruptible decoder in a goroutine. If ctx is cancelled, it returns at once; the
// decoder runs on, bounded by the picture's limits, and its result is dropped.
func runCancellable(ctx context.Context, f func() (image.Image, error)) (image.Image, error) {
	if ctx.Done() == nil {
		return runRecovering(f)
	}
	type result struct {
		m   image.Image
		err error
	}
	select {
	case decoderSlots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	done := make(chan result, 1)
	go func() {
		defer func() { <-decoderSlots }()
		m, err := runRecovering(f)
		done <- result{m, err}
	}()
	select {
	case r := <-done:
		return r.m, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// runRecovering turns a decoder's panic on untrusted input into an error.
func runRecovering(f func() (image.Image, error)) (m image.Image, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: the decoder panicked: %v", ErrCorrupt, r)
		}
	}()
	return f()
}

// contextReader is a reader that fails once its context is done.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (w *contextReader) Read(b []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.r.Read(b)
}

func goDecoderError(err error) error {
	var unsupported png.UnsupportedError
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF), errors.Is(err, png.FormatError("not enough pixel data")):
		return fmt.Errorf("%w: truncated pixel data", ErrTruncated)
	case errors.As(err, &unsupported):
		return fmt.Errorf("%w that can be read: %v", ErrUnsupported, err)
	}
	return fmt.Errorf("%w: %v", ErrCorrupt, err)
}

// fromImage converts any image, compositing it over white.
func fromImage(ctx context.Context, m image.Image, reduce int) (*Picture, error) {
	b := m.Bounds()
	p, row := newRowScaler(b.Dx(), b.Dy(), reduce), make([]byte, 3*b.Dx())
	for y := b.Min.Y; y < b.Max.Y; y++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		d := row
		switch m := m.(type) {
		case *image.Gray:
			for _, v := range m.Pix[m.PixOffset(b.Min.X, y):][:b.Dx()] {
				d[0], d[1], d[2], d = v, v, v, d[3:]
			}
		case *image.RGBA: // opaque in practice: image/png makes it for 8-bit RGB
			for s := m.Pix[m.PixOffset(b.Min.X, y):][:4*b.Dx()]; len(s) > 0; s, d = s[4:], d[3:] {
				white := 255 - s[3]
				d[0], d[1], d[2] = s[0]+white, s[1]+white, s[2]+white
			}
		case *image.NRGBA:
			for s := m.Pix[m.PixOffset(b.Min.X, y):][:4*b.Dx()]; len(s) > 0; s, d = s[4:], d[3:] {
				a := int(s[3])
				for c := range 3 {
					d[c] = blendOverWhite(s[c], a)
				}
			}
		case *image.YCbCr:
			for x := b.Min.X; x < b.Max.X; x, d = x+1, d[3:] {
				yi, ci := m.YOffset(x, y), m.COffset(x, y)
				d[0], d[1], d[2] = limitedRangeToRGB(m.Y[yi], m.Cb[ci], m.Cr[ci])
			}
		case *image.NYCbCrA:
			for x := b.Min.X; x < b.Max.X; x, d = x+1, d[3:] {
				yi, ci := m.YOffset(x, y), m.COffset(x, y)
				d[0], d[1], d[2] = limitedRangeToRGB(m.Y[yi], m.Cb[ci], m.Cr[ci])
				a := int(m.A[m.AOffset(x, y)])
				for c := range 3 {
					d[c] = blendOverWhite(d[c], a)
				}
			}
		default:
			for x := b.Min.X; x < b.Max.X; x++ {
				r, g, bl, a := m.At(x, y).RGBA() // 16 bits, premultiplied alpha
				white := math.MaxUint16 - a
				d[0], d[1], d[2], d = byte((r+white)>>8), byte((g+white)>>8), byte((bl+white)>>8), d[3:]
			}
		}
		p.addRow(row)
	}
	return p.Picture, nil
}

func blendOverWhite(v byte, a int) byte { return byte((int(v)*a + 255*(255-a) + 127) / 255) }

// limitedRangeToRGB converts the YCbCr of a lossy WebP, which is BT.601 with luma from 16 to 235 (RFC 9649,
// 2.5). image/color assumes JPEG's 0 to 255.
func limitedRangeToRGB(y, cb, cr byte) (r, g, b byte) {
	// 16.16 fixed point: 255/219 for luma, 255/224 × the matrix for chroma.
	l := 76309*(int(y)-16) + 1<<15
	u, v := int(cb)-128, int(cr)-128
	clip := func(v int) byte { return byte(max(0, min(v>>16, 255))) }
	return clip(l + 104597*v), clip(l - 25675*u - 53279*v), clip(l + 132201*u)
}

// newPixelBuffer allocates pixel memory that the caller will overwrite completely.
func newPixelBuffer(n int) []byte { return make([]byte, n) }

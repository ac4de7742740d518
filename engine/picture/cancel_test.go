package picture_test

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/binary"
	"errors"
	"image"
	"image/color"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
	"gatehouse/store/testtier"
)

// side × side is 41 megapixels, in files that are quick to make; WebP's decoder
// needs as long for a quarter of that.
const side, sideWebP = 6400, 3200

// flatJPEG is mid-grey: every 8×8 block is the code of "DC unchanged" (00) and
// the code of "no more AC" (1010), four blocks to three bytes.
func flatJPEG(t testing.TB) []byte {
	t.Helper()
	m := image.NewGray(image.Rect(0, 0, 8, 8))
	for i := range m.Pix {
		m.Pix[i] = 128
	}
	data := jpegSized(t, jpegOf(t, m), side, side)
	scan := bytes.Index(data, []byte("\xff\xda"))
	header := data[:scan+2+int(binary.BigEndian.Uint16(data[scan+2:]))]
	return slices.Concat(header, bytes.Repeat([]byte{0x28, 0xa2, 0x8a}, side/8*side/8/4), []byte("\xff\xd9"))
}

// flatPNG is black.
func flatPNG(t testing.TB) []byte {
	t.Helper()
	var b bytes.Buffer
	z, err := zlib.NewWriterLevel(&b, zlib.BestSpeed)
	for range side {
		if err == nil {
			_, err = z.Write(make([]byte, 1+side))
		}
	}
	if err = errors.Join(err, z.Close()); err != nil {
		t.Fatal(err)
	}
	one := pngOf(t, image.NewGray(image.Rect(0, 0, 1, 1)))
	return slices.Concat(pngSized(one[:pngHeaderEnd], side, side), pngChunk("IDAT", b.Bytes()), pngChunk("IEND", nil))
}

// flatWebP is one colour whose codes have no bits: however many pixels, it is
// 34 bytes (RFC 9649, 3.7).
func flatWebP(side int, c color.NRGBA) []byte {
	var bits uint64
	n := 0
	put := func(v uint64, width int) { bits, n = bits|v<<n, n+width }
	put(0, 3) // no transform, no colour cache, no further codes
	for _, v := range []byte{c.G, c.R, c.B, c.A, 0} {
		put(0b101, 3) // a simple code of one symbol, of eight bits
		put(uint64(v), 8)
	}
	body := binary.LittleEndian.AppendUint64([]byte{0x2f, 0, 0, 0, 0}, bits)
	return webpOf(vp8lSized(chunk{"VP8L", body}, side, side))
}

// flatTIFF is white: of each row the one bit that says "as above".
func flatTIFF(t testing.TB) []byte {
	t.Helper()
	data := file(t, "g4.tif")
	for tag, v := range map[int]int{256: side, 257: side, 278: side, 273: 8, 279: 0} {
		data = tiffWith(t, data, tag, v)
	}
	at := binary.LittleEndian.Uint32(data[4:])
	rows := bytes.Repeat([]byte{0xff}, side/8)
	return slices.Concat(data[:4], le32(8+len(rows)), rows, data[at:])
}

func flatFiles(t testing.TB) map[format.Format][]byte {
	t.Helper()
	return map[format.Format][]byte{
		format.JPEG: flatJPEG(t), format.PNG: flatPNG(t), format.WebP: flatWebP(sideWebP, color.NRGBA{128, 128, 128, 255}),
		format.TIFF: flatTIFF(t),
	}
}

func TestAlreadyCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for _, s := range samples(t) {
		p, err := picture.Decode(ctx, s.data, picture.DefaultLimits())
		assert.Nil(t, p, "%s: Decode", s.name)
		assert.ErrorIs(t, err, context.Canceled, s.name)
		assert.False(t, picture.IsRefusal(err), "%s: IsRefusal: %v", s.name, err)
	}
}

func TestDeadlineGoesUnharmed(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, s := range samples(t) {
		p, err := picture.Decode(ctx, s.data, picture.DefaultLimits())
		require.NoError(t, err, s.name)
		alike(t, p, s.want, s.mean, s.worst)
	}
}

// Decoding a large picture can be cancelled.
func TestCancelledWhileDecoding(t *testing.T) {
	testtier.Full(t)
	for format, data := range flatFiles(t) {
		t.Run(string(format), func(t *testing.T) {
			enginetest.Stops(t, func(ctx context.Context) error {
				p, err := picture.Decode(ctx, data, picture.DefaultLimits())
				assert.NotEqual(t, err == nil, p == nil, "Decode == nil: %v, %v", p, err)
				return err
			})
		})
	}
}

// The WebP decoder cannot be stopped. However many callers cancel, no more decoders run than there are CPUs.
func TestAbandonedDecodersAreFew(t *testing.T) {
	data := flatWebP(1600, color.NRGBA{1, 2, 3, 255})
	before := runtime.NumGoroutine()
	for range 20 {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Millisecond)
		p, err := picture.Decode(ctx, data, picture.DefaultLimits())
		assert.Nil(t, p, "Decode")
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		cancel()
	}
	if n := runtime.NumGoroutine() - before; n > 2*runtime.GOMAXPROCS(0) { // a goroutine frees its slot before it exits
		t.Errorf("%d decoders are at work for nobody", n)
	}
}

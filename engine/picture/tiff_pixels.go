package picture

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"image/color"
	"io"
	"math/bits"

	"golang.org/x/image/tiff/lzw"
)

// blockData returns the bytes of block i. If its size is missing or zero, it extends to the end of the file.
func (t *tiffPage) blockData(i int) []byte {
	b := t.data[min(t.offsets[i], len(t.data)):]
	alone := t.compression == tiffPlain && len(t.offsets) == 1 // some writers get this size wrong
	if i < len(t.sizes) && t.sizes[i] > 0 && t.sizes[i] < len(b) && !alone {
		b = b[:t.sizes[i]]
	}
	if t.tagValue(tagBitOrder, 1) == 2 && t.compression != tiffJPEG {
		b = bytes.Clone(b)
		for i, v := range b {
			b[i] = bits.Reverse8(v)
		}
	}
	return b
}

func (l Limits) decodeTIFF(ctx context.Context, data []byte, h imageHeader, reduce int) (*Picture, error) {
	t, err := parseTIFF(data, l.tiffPage)
	if err != nil {
		return nil, err
	}
	if stream, ok, err := t.wholePageJPEG(); ok || err != nil {
		if err != nil {
			return nil, err
		}
		return l.decodeJPEG(ctx, stream, h, reduce)
	}
	t.limits = l
	s, row := newRowScaler(t.width, t.height, reduce), make([]byte, 3*t.width)
	wide := t.across * t.blockWidth // including the last tile's overhang
	samples := make([]byte, wide*t.samples)
	raw := make([]byte, (t.blockWidth*t.bits*t.samples/t.planes+7)/8)
	var blocks []io.Reader
	for y := range t.height {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if y%t.blockHeight == 0 {
			if blocks, err = t.openBlockRow(ctx, y/t.blockHeight); err != nil {
				return nil, tiffError(err)
			}
		}
		for i, b := range blocks {
			if _, err := io.ReadFull(b, raw); err != nil {
				return nil, tiffError(err)
			}
			t.unpackSamples(samples[i%t.across*t.blockWidth*t.samples+i/t.across:], raw)
		}
		t.convertToRGB(row, samples)
		s.addRow(row)
	}
	return s.Picture, nil
}

func tiffError(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return fmt.Errorf("%w: truncated pixel data", ErrTruncated)
	case IsRefusal(err), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	}
	return fmt.Errorf("%w: %v", ErrCorrupt, err)
}

// openBlockRow returns readers for one row of blocks, in all planes.
func (t *tiffPage) openBlockRow(ctx context.Context, down int) (all []io.Reader, err error) {
	for plane := range t.planes {
		for across := range t.across {
			b := t.blockData((plane*t.down+down)*t.across + across)
			var r io.Reader
			switch t.compression {
			case tiffPlain:
				r = bytes.NewReader(b)
			case tiffRuns, tiffGroup3, tiffGroup4:
				if t.codes == nil {
					t.codes = newFaxCodes()
				}
				r = &faxDecoder{faxCodes: t.codes, data: b, width: t.blockWidth, group4: t.compression == tiffGroup4,
					mixed2D: t.compression == tiffGroup3 && t.tagValue(tagFax, 0)&1 != 0, aligned: t.compression == tiffRuns}
			case tiffLZW:
				r = lzw.NewReader(bytes.NewReader(b), lzw.MSB, 8)
			case tiffDeflate, tiffDeflateOld:
				r, err = zlib.NewReader(bytes.NewReader(b))
			case tiffPackBits:
				r = &packBitsReader{data: b}
			case tiffJPEG:
				r, err = t.decodeJPEGBlock(ctx, b, min(t.blockHeight, t.height-down*t.blockHeight))
			}
			if err != nil {
				return nil, err
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// unpackSamples expands a block's row to 8-bit samples, t.samples per pixel. Palette indices are not scaled.
func (t *tiffPage) unpackSamples(out, in []byte) {
	step := t.planes // distance between a plane's samples in out
	n := t.samples / t.planes
	if t.predicted { // TIFF 6.0, section 14
		for i := n * t.bits / 8; i < len(in); i++ {
			if t.bits == 8 {
				in[i] += in[i-n]
			} else if i%2 == 0 {
				t.order.PutUint16(in[i:], t.order.Uint16(in[i:])+t.order.Uint16(in[i-2*n:]))
			}
		}
	}
	high := 0 // index of the high byte of a 16-bit sample
	if t.order == binary.LittleEndian {
		high = 1
	}
	most := 1<<t.bits - 1
	for i := range t.blockWidth * n {
		var v byte
		switch t.bits {
		case 8:
			v = in[i]
		case 16:
			v = in[2*i+high]
		default:
			at := i * t.bits
			v = in[at/8] >> (8 - t.bits - at%8) & byte(most)
			if t.colours != tiffPalette {
				v *= byte(255 / most)
			}
		}
		out[i*step] = v
	}
}

// convertToRGB converts a row of samples to RGB, compositing alpha over white.
func (t *tiffPage) convertToRGB(out, in []byte) {
	alpha := map[int]int{tiffWhiteIsZero: 1, tiffBlackIsZero: 1, tiffRGB: 3}[t.colours] // index of the alpha sample, if present
	for ; len(out) > 0; out, in = out[3:], in[t.samples:] {
		switch t.colours {
		case tiffWhiteIsZero:
			out[0] = 255 - in[0]
			out[1], out[2] = out[0], out[0]
		case tiffBlackIsZero:
			out[0], out[1], out[2] = in[0], in[0], in[0]
		case tiffRGB:
			copy(out[:3], in)
		case tiffPalette:
			n := len(t.palette) / 3
			for c := range 3 {
				out[c] = byte(t.palette[c*n+int(in[0])] >> 8)
			}
		case tiffCMYK:
			for c := range 3 {
				out[c] = byte(((255-int(in[c]))*(255-int(in[3])) + 127) / 255)
			}
		case tiffYCbCr:
			out[0], out[1], out[2] = color.YCbCrToRGB(in[0], in[1], in[2])
		}
		const multiplied, plain = 1, 2
		if alpha > 0 && t.samples > alpha && (t.extra == multiplied || t.extra == plain) {
			a := in[alpha]
			for c, v := range out[:3] {
				if t.extra == plain {
					out[c] = blendOverWhite(v, int(a))
				} else {
					out[c] = byte(min(255, int(v)+255-int(a)))
				}
			}
		}
	}
}

// packBitsReader decodes PackBits run-length data (TIFF 6.0, section 9).
type packBitsReader struct {
	data  []byte
	left  int // bytes left in the current run
	again bool
}

func (r *packBitsReader) Read(p []byte) (int, error) {
	for i := range p {
		for r.left == 0 {
			if len(r.data) < 2 {
				return i, io.EOF
			}
			n := int(int8(r.data[0]))
			r.data = r.data[1:]
			switch {
			case n >= 0:
				r.left, r.again = n+1, false
			case n > -128:
				r.left, r.again = 1-n, true
			}
		}
		if len(r.data) == 0 {
			return i, io.EOF
		}
		p[i] = r.data[0]
		if r.left--; !r.again || r.left == 0 {
			r.data = r.data[1:]
		}
	}
	return len(p), nil
}

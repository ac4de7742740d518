package picture

import (
	"context"
	"encoding/binary"
	"fmt"

	"gatehouse/engine/picture/sandbox"
)

// Markers of ITU-T T.81, table B.1.
const (
	jpegFirstFrame = 0xc0 // the markers up to jpegLastFrame start a frame, except three
	jpegLastFrame  = 0xcf
	jpegFirstBare  = 0xd0 // the markers up to jpegStart have no length
	jpegStart      = 0xd8
	jpegEnd        = 0xd9
	jpegScan       = 0xda
)

// jpegHeader reads the segments up to the first scan. It is written in Go, so that no C code outside the sandbox sees
// the file.
func jpegHeader(data []byte) (imageHeader, error) {
	var frame []byte
	progressive := false
	for rest := data; ; {
		// Some cameras write stuffing between segments.
		for len(rest) > 1 && (rest[0] != 0xff || rest[1] == 0xff || rest[1] == 0) {
			rest = rest[1:]
		}
		if len(rest) < 2 {
			return imageHeader{}, fmt.Errorf("%w: the file ends before its pixels", ErrTruncated)
		}
		marker := rest[1]
		if rest = rest[2:]; marker == 1 || marker >= jpegFirstBare && marker <= jpegStart {
			continue
		}
		if marker == jpegEnd {
			return imageHeader{}, fmt.Errorf("%w: the file has no picture", ErrCorrupt)
		}
		if len(rest) < 2 || int(binary.BigEndian.Uint16(rest)) > len(rest) {
			return imageHeader{}, fmt.Errorf("%w: the file ends before its pixels", ErrTruncated)
		}
		length := max(2, int(binary.BigEndian.Uint16(rest)))
		segment := rest[2:length]
		switch rest = rest[length:]; {
		case marker == jpegScan:
			h, err := jpegFrame(frame, segment, progressive)
			h.orientation = jpegOrientation(data)
			return h, err
		case marker >= jpegFirstFrame && marker <= jpegLastFrame && marker&3 != 0 || marker == jpegFirstFrame:
			if frame != nil {
				return imageHeader{}, fmt.Errorf("%w: the file declares two sizes", ErrCorrupt)
			}
			frame, progressive = segment, marker&3 == 2
		}
	}
}

// jpegFrame returns the size that a frame header declares (B.2.2). A picture that comes in several scans is held as
// coefficients of two bytes before its first pixel.
func jpegFrame(frame, scan []byte, progressive bool) (h imageHeader, err error) {
	if len(frame) < 9 || len(frame) != 6+3*int(frame[5]) || len(scan) == 0 {
		return h, fmt.Errorf("%w: the header of the frame is missing or invalid", ErrCorrupt)
	}
	h.height, h.width = int(binary.BigEndian.Uint16(frame[1:])), int(binary.BigEndian.Uint16(frame[3:]))
	if !progressive && scan[0] >= frame[5] {
		return h, nil
	}
	wide, high := 1, 1
	for c := frame[6:]; len(c) > 0; c = c[3:] {
		wide, high = max(wide, int(c[1]>>4)), max(high, int(c[1]&15))
	}
	for c := frame[6:]; len(c) > 0; c = c[3:] {
		blocks := func(side, factor, most int) int { return (side*factor + 8*most - 1) / (8 * most) }
		h.memory += blocks(h.width, int(c[1]>>4), wide) * blocks(h.height, int(c[1]&15), high) * 8 * 8 * 2
	}
	return h, nil
}

// decodeJPEG reads the picture in the sandbox, reduced by 1, 2, 4 or 8 while decoding.
func (l Limits) decodeJPEG(ctx context.Context, data []byte, h imageHeader, reduce int) (*Picture, error) {
	p := &Picture{Width: (h.width + reduce - 1) / reduce, Height: (h.height + reduce - 1) / reduce, FullWidth: h.width, FullHeight: h.height}
	p.Pix = newPixelBuffer(3 * p.Width * p.Height)
	return p, sandboxError(l.JPEG.Decode(ctx, sandbox.Job{Width: int32(h.width), Height: int32(h.height), Reduce: int32(reduce)}, data, p.Pix))
}

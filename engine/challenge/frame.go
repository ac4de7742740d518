package challenge

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"time"

	"gatehouse/engine/picture"
	"gatehouse/engine/picture/sandbox"
)

// Frame is one camera picture of a step: upright and not mirrored.
type Frame struct {
	JPEG []byte
	// At is the time since the step was shown, by the device's clock.
	At time.Duration
}

// Limits of a step's frames. They bound the cost of Measure.
const (
	MinFrames, MaxFrames = 6, 20
	MaxFrameBytes        = 512 << 10
	// MinSide and MaxSide limit both sides, in pixels. A long side of 640 is best: more only costs time.
	MinSide, MaxSide = 240, 1280

	// workingSide is the long side to which larger frames are reduced.
	workingSide = 640
)

// ErrFrames marks frames that cannot be measured. Its details describe only the files, and may be shown to the sender.
var ErrFrames = errors.New("the frames cannot be used")

// decodeFrames returns pictures of one size, which is at most workingSide.
func decodeFrames(ctx context.Context, frames []Frame) ([]*picture.Picture, error) {
	if err := checkFrames(frames); err != nil {
		return nil, err
	}
	pictures := make([]*picture.Picture, len(frames))
	limits := picture.Limits{Bytes: MaxFrameBytes, Pixels: MaxSide * MaxSide, LongSide: workingSide, JPEG: &sandbox.JPEG{}}
	defer limits.JPEG.Close()
	for i, f := range frames {
		p, err := picture.Decode(ctx, f.JPEG, limits)
		if picture.IsRefusal(err) {
			return nil, fmt.Errorf("%w: frame %d: %w", ErrFrames, i+1, err)
		} else if err != nil {
			return nil, fmt.Errorf("decoding frame %d: %w", i+1, err)
		}
		p = p.FitWithin(workingSide)
		p.FullWidth, p.FullHeight = p.Width, p.Height // so that landmarks are in the pixels that remain
		// The headers agree, but Exif data can still rotate a picture.
		if pictures[i] = p; p.Width != pictures[0].Width || p.Height != pictures[0].Height {
			return nil, fmt.Errorf("%w: frame %d is rotated against the first; send upright frames", ErrFrames, i+1)
		}
	}
	return pictures, nil
}

// checkFrames checks the number of frames and their headers, before any is decoded.
func checkFrames(frames []Frame) error {
	if len(frames) < MinFrames || len(frames) > MaxFrames {
		return fmt.Errorf("%w: got %d frames; send %d to %d for each step", ErrFrames, len(frames), MinFrames, MaxFrames)
	}
	var first image.Config
	for i, f := range frames {
		if len(f.JPEG) > MaxFrameBytes {
			return fmt.Errorf("%w: frame %d has %d bytes; send at most %d", ErrFrames, i+1, len(f.JPEG), MaxFrameBytes)
		}
		c, err := jpeg.DecodeConfig(bytes.NewReader(f.JPEG))
		if i == 0 {
			first = c
		}
		switch {
		case err != nil:
			return fmt.Errorf("%w: frame %d is not a JPEG picture", ErrFrames, i+1)
		case min(c.Width, c.Height) < MinSide || max(c.Width, c.Height) > MaxSide:
			return fmt.Errorf("%w: frame %d has %d×%d pixels; each side must have %d to %d", ErrFrames, i+1, c.Width, c.Height, MinSide, MaxSide)
		case c.Width != first.Width || c.Height != first.Height:
			return fmt.Errorf("%w: frame %d has %d×%d pixels, but the first has %d×%d; do not rotate the device during a step",
				ErrFrames, i+1, c.Width, c.Height, first.Width, first.Height)
		}
	}
	return nil
}

package picture

import (
	"context"
	"errors"
	"fmt"

	"gatehouse/engine/picture/sandbox"
)

var errNoDecoder = fmt.Errorf("%w that can be read here: the decoder library is missing", ErrUnsupported)

// decodeSandboxed decodes tiles into p in a sandboxed process.
func decodeSandboxed(ctx context.Context, open sandbox.Libraries, c sandbox.Codec, job sandbox.Job, tiles [][][]byte, p *Picture, cores int) error {
	if open == nil {
		return errNoDecoder
	}
	p.Pix = newPixelBuffer(3 * p.Width * p.Height)
	return sandboxError(sandbox.Decode(ctx, open, c, job, tiles, p.Pix, cores))
}

// ErrStarved means that the server, and not the picture, is at fault.
var ErrStarved = sandbox.ErrStarved

// sandboxError maps the sandbox's input errors to this package's.
func sandboxError(err error) error {
	switch {
	case errors.Is(err, sandbox.ErrDamaged):
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	case errors.Is(err, sandbox.ErrTruncated):
		return fmt.Errorf("%w: %w", ErrTruncated, err)
	case errors.Is(err, sandbox.ErrUnsupported):
		return fmt.Errorf("%w that can be read: %w", ErrUnsupported, err)
	case errors.Is(err, sandbox.ErrTooLarge):
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return err
}

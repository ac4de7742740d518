package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"gatehouse/store/blob"
)

// OpenRaw returns the stored bytes of a blob and their number, after it has checked their hash. It repairs the blob or
// reads it from the storage tier as Open does. Errors: those of Heal, ErrTier.
func (r *Replica) OpenRaw(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	if r.config.Tier != nil {
		switch stored, err := r.config.Tier(ctx, name); {
		case errors.Is(err, blob.ErrNotFound):
			return nil, 0, fmt.Errorf("%w: %w", err, ErrNoCopy)
		case err != nil:
			return nil, 0, err
		case stored != nil:
			return io.NopCloser(bytes.NewReader(stored)), int64(len(stored)), nil
		}
	}
	if err := r.Heal(ctx, name); err != nil {
		return nil, 0, err
	}
	f, size, err := r.config.Blobs.OpenRaw(name)
	if err != nil {
		return nil, 0, err
	}
	return f, size, nil
}

package replica

import (
	"context"
	"io"

	"gatehouse/store/blob"
)

// Import is like blob.Store.Import, but also makes the blob durable on other nodes, as Put does. A blob that could not
// be copied stays here, because a row may name it already; otherwise it is an orphan.
func (r *Replica) Import(ctx context.Context, name string, body io.Reader, size int64) error {
	if err := r.config.Blobs.Import(ctx, name, body, size); err != nil {
		return err
	}
	others, copies := r.config.CopyTargets()
	if copies == 0 {
		return nil
	}
	return r.replicate(ctx, blob.Ref{Name: name, Stored: size}, r.nodes.sortByHealth(others, r.limits.penalty), copies)
}

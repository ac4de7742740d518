package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"gatehouse/store/blob"
)

// partRest is how many times as long as a part took an upload then rests, while any node verifies a customer. It would otherwise
// take a whole core here, and another on the node that gets the copy.
const partRest = 5

// Parts describes a file that is too large for one blob.
type Parts struct {
	Key    blob.Key
	Header func(n int) blob.Header // of the part with a number, counted from 0
	// Size is that of each part but the last, and Limit the most that the file may have.
	Size, Limit int64
	// Received is called when the whole file is on this node. No other node gets any of it if that fails.
	Received func() error
	// Copied is called after each part that another node has got.
	Copied func()
}

// PutParts is like Put for a file that is stored in parts. It needs the memory of one. A body that breaks off leaves nothing on any node.
func (r *Replica) PutParts(ctx context.Context, p Parts, body io.Reader) ([]blob.Ref, error) {
	refs, err := r.writeParts(ctx, p, body)
	if err == nil {
		err = p.Received()
	}
	for i := 0; i < len(refs) && err == nil; i++ {
		err = r.andRest(ctx, func() error { return r.copyToOthers(ctx, refs[i]) })
		p.Copied()
	}
	if err != nil {
		return nil, errors.Join(err, r.Discard(Names(refs)...))
	}
	return refs, nil
}

// writeParts stores a file on this node. It returns the parts that it has stored also with an error.
func (r *Replica) writeParts(ctx context.Context, p Parts, body io.Reader) (refs []blob.Ref, err error) {
	part := bytes.NewBuffer(make([]byte, 0, p.Size+bytes.MinRead))
	defer clear(part.AvailableBuffer()[:part.Cap()])
	for total := int64(0); ; {
		part.Reset()
		n, err := part.ReadFrom(io.LimitReader(body, p.Size)) // unlike io.ReadFull, it tells a broken body from a short part
		total += n
		switch {
		case err != nil:
			return refs, fmt.Errorf("reading the file: %w", err)
		case total > p.Limit:
			return refs, fmt.Errorf("%w: more than %d bytes", blob.ErrTooLarge, p.Limit)
		case n == 0 && len(refs) > 0:
			return refs, nil
		}

		err = r.andRest(ctx, func() error {
			ref, err := r.config.Blobs.Put(ctx, p.Key, p.Header(len(refs)), part, p.Size)
			if err == nil {
				refs = append(refs, ref)
			}
			return err
		})
		if err != nil {
			return refs, err
		}
	}
}

// andRest calls do, and then leaves the node to the customers for a while, if there are any.
func (r *Replica) andRest(ctx context.Context, do func() error) error {
	const longest = 500 * time.Millisecond // a slow disk must not make an upload miss its deadline
	began := time.Now()
	if err := do(); err != nil || !r.config.IsServing() {
		return err
	}
	select {
	case <-time.After(min(partRest*time.Since(began), longest)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

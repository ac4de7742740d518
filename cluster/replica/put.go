package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"gatehouse/store/blob"
	"gatehouse/store/disk/killpoint"
)

// Put is like blob.Store.Put, but also makes the blob durable on other nodes (Config.CopyTargets). It
// returns ErrOneCopy if too few stored it in time (5 s, plus 1 s per 10 MiB). No blob is left here after any
// error.
func (r *Replica) Put(ctx context.Context, key blob.Key, h blob.Header, body io.Reader, limit int64) (blob.Ref, error) {
	ref, err := r.config.Blobs.Put(ctx, key, h, body, limit)
	if err != nil {
		return blob.Ref{}, err
	}
	if err := r.copyToOthers(ctx, ref); err != nil {
		return blob.Ref{}, errors.Join(err, r.Discard(ref.Name))
	}
	return ref, nil
}

// copyToOthers makes a blob durable on as many other nodes as Config.CopyTargets demands.
func (r *Replica) copyToOthers(ctx context.Context, ref blob.Ref) error {
	others, copies := r.config.CopyTargets()
	if copies == 0 {
		return nil
	}
	if err := r.replicate(ctx, ref, r.nodes.sortByHealth(others, r.limits.penalty), copies); err != nil {
		return err
	}
	killpoint.At(killpoint.BlobCopied)
	return nil
}

// maxBlobSize exceeds any real blob and keeps durations from overflowing.
const maxBlobSize = 1 << 48

// transferTime returns the time allowed for size bytes while a caller waits. It assumes 10 MiB a second, a
// tenth of a 1 Gbit/s link.
func transferTime(size int64) time.Duration {
	return time.Duration(min(size, maxBlobSize)/(10<<20)) * time.Second
}

// replicate stores the blob on that many of the nodes, with hedged requests: if a node fails or is slow, the
// next is tried too. The last success that is needed cancels the other transfers.
func (r *Replica) replicate(ctx context.Context, ref blob.Ref, to []string, copies int) error {
	bound, patience := r.limits.send+transferTime(ref.Stored), r.limits.hedge+transferTime(ref.Stored)
	bounded, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	type result struct {
		node string
		err  error
	}
	results := make(chan result, len(to))
	next, running := 0, 0
	hedge := time.NewTimer(patience)
	defer hedge.Stop()
	begin := func() {
		if next == len(to) {
			return
		}
		node := to[next]
		next, running = next+1, running+1
		go func() { results <- result{node, r.uploadBlob(bounded, node, ref)} }()
		hedge.Reset(patience)
	}
	for range copies {
		begin()
	}
	var errs []error
	ended := map[string]bool{}
	for running > 0 && bounded.Err() == nil {
		select {
		case <-bounded.Done():
		case <-hedge.C:
			for _, node := range to[:next] {
				if !ended[node] {
					r.nodes.markFailed(node)
				}
			}
			begin()
		case one := <-results:
			running, ended[one.node] = running-1, true
			if one.err == nil {
				r.nodes.markHealthy(one.node)
				if copies--; copies == 0 {
					return nil
				}
				continue
			}
			if bounded.Err() == nil {
				r.nodes.markFailed(one.node)
			}
			errs = append(errs, fmt.Errorf("%s: %w", one.node, one.err))
			begin()
		}
	}
	if err := ctx.Err(); err != nil { // cancelled by the caller
		return err
	}
	if running > 0 {
		errs = append(errs, fmt.Errorf("%d nodes did not answer in %v", running, bound))
	}
	return fmt.Errorf("%w: %w", ErrOneCopy, errors.Join(errs...))
}

// uploadBlob uploads a blob to one node. On success the blob is durable there.
func (r *Replica) uploadBlob(ctx context.Context, node string, ref blob.Ref) error {
	f, size, err := r.config.Blobs.OpenRaw(ref.Name)
	if err != nil {
		return err
	}
	defer f.Close() // the transport does not close it if it never starts sending
	q, err := http.NewRequestWithContext(ctx, http.MethodPut, "/blobs/"+ref.Name, f)
	if err != nil {
		return err
	}
	q.ContentLength = size
	// If the peer closed the connection, for example by restarting, the request is resent. That is safe: same
	// bytes, same name.
	q.GetBody = func() (io.ReadCloser, error) {
		f, _, err := r.config.Blobs.OpenRaw(ref.Name)
		return f, err
	}
	q.Header["Idempotency-Key"] = nil // lets net/http retry; the header is not sent
	q.Header.Set("Expect", "100-continue")
	a, err := r.config.Peers.Do(node, q)
	if err != nil {
		return err
	}
	defer a.Body.Close()
	if a.StatusCode != http.StatusNoContent {
		return responseError(a)
	}
	return nil
}

// responseError returns an error for a node's unexpected response.
func responseError(a *http.Response) error {
	b, _ := io.ReadAll(io.LimitReader(a.Body, 1<<10))
	return fmt.Errorf("unexpected status %d: %q", a.StatusCode, b)
}

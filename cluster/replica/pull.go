package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"time"

	"gatehouse/store/blob"
)

// Open is like blob.Store.Open, but fetches a missing or damaged blob from another node, either before
// returning or during a read. It returns ErrUnreached if a node that may have it is unreachable, or if there
// is no space here. ErrNoCopy is joined with blob.ErrNotFound or another local error. A blob in the storage tier
// is read from there and not kept; it returns ErrTier if that is not possible now.
func (r *Replica) Open(ctx context.Context, key blob.Key, h blob.Header, name string) (*Reader, error) {
	repair := func(err error) (*blob.Reader, error) {
		if r.config.Tier != nil {
			stored, err := r.config.Tier(ctx, name)
			if err != nil {
				return nil, err
			}
			if stored != nil {
				return blob.OpenBytes(ctx, key, h, name, stored)
			}
		}
		healed := r.Heal(ctx, name)
		switch {
		case healed == nil:
			return r.config.Blobs.Open(ctx, key, h, name)
		case errors.Is(healed, ErrNoCopy):
			return nil, fmt.Errorf("%w: %w", err, healed)
		}
		return nil, healed
	}
	b, err := r.config.Blobs.Open(ctx, key, h, name)
	if isRepairable(err) {
		b, err = repair(err)
	}
	if err != nil {
		return nil, err
	}
	return &Reader{blob: b, repair: repair}, nil
}

// isRepairable reports whether another copy could fix err. A flipped bit can look like a wrong header or a
// newer format, and a bad sector shows up as a system error.
func isRepairable(err error) bool {
	var system *fs.PathError
	return errors.Is(err, blob.ErrNotFound) || errors.Is(err, blob.ErrDamaged) || errors.Is(err, blob.ErrHeader) ||
		errors.Is(err, blob.ErrVersion) || errors.As(err, &system)
}

// Heal ensures that the blob is here and matches its hash. A damaged blob is quarantined and fetched from
// another node. Concurrent calls share one fetch. Errors: ErrNoCopy, ErrUnreached, blob.ErrNotFound for an
// invalid name, blob.ErrSync, the context's.
func (r *Replica) Heal(ctx context.Context, name string) error {
	return r.healFrom(ctx, name, r.peersByHealth(), unpaced{})
}

func (r *Replica) healFrom(ctx context.Context, name string, from []string, w Worker) error {
	if _, _, err := r.config.Blobs.Exists(name); errors.Is(err, blob.ErrNotFound) {
		return err
	}
	return r.healOnce(ctx, name, from, w)
}

// repair checks a blob and replaces it if needed. It is the body of a flight.
func (r *Replica) repair(ctx context.Context, f *flight, name string, from []string) error {
	err := r.config.Blobs.Check(ctx, name)
	rotten := errors.Is(err, blob.ErrCorrupt)
	switch {
	case err == nil:
		return nil
	case rotten:
		r.config.Log.Warn("a blob is damaged and is moved to quarantine", "error", err)
		if err := r.config.Blobs.Quarantine(name); err != nil && !errors.Is(err, blob.ErrNotFound) {
			return err
		}
		r.damaged.markCorrupt(name)
		r.updateStats(func(s *Stats) { s.Rotten++ })
	case !errors.Is(err, blob.ErrNotFound):
		return err
	}
	if err := r.pull(ctx, f, name, from); err != nil {
		return err
	}
	if r.damaged.markRepaired(name) || rotten {
		r.updateStats(func(s *Stats) { s.Repaired++ })
		r.reportEvent(event{repaired: true, name: name})
	}
	return nil
}

// pull fetches a blob from the first node that has an intact copy, or else from the backup.
func (r *Replica) pull(ctx context.Context, f *flight, name string, from []string) error {
	var errs []error
	asked := true // every node responded, and none has it
	for _, node := range from {
		n, err := r.fetch(ctx, f, node, name)
		switch {
		case err == nil:
			r.nodes.markHealthy(node)
			r.updateStats(func(s *Stats) { s.Healed, s.Bytes = s.Healed+1, s.Bytes+n })
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, blob.ErrSync):
			return err
		case errors.Is(err, errAbsent):
		case errors.Is(err, blob.ErrMismatch):
			r.config.Log.Warn("another node's blob is damaged", "node", node, "error", err)
		case errors.Is(err, blob.ErrFull):
			asked = false
		default:
			r.nodes.markFailed(node)
			asked = false
		}
		errs = append(errs, fmt.Errorf("%s: %w", node, err))
	}
	if r.config.Backup != nil {
		err := r.config.Backup(ctx, name, func(from io.Reader, size int64) error {
			return r.store(ctx, f, name, from, size)
		})
		switch {
		case err == nil:
			r.updateStats(func(s *Stats) { s.Healed++ })
			return nil
		case errors.Is(err, blob.ErrSync), ctx.Err() != nil:
			return err
		}
		asked = asked && errors.Is(err, blob.ErrNotFound)
		errs = append(errs, fmt.Errorf("fetching from the backup: %w", err))
	}
	if len(errs) == 0 {
		errs = append(errs, errors.New("there is no other node or backup to ask"))
	}
	if asked {
		return fmt.Errorf("%w: %s: %w", ErrNoCopy, name, errors.Join(errs...))
	}
	return fmt.Errorf("%w: %s: %w", ErrUnreached, name, errors.Join(errs...))
}

// maxBuffered is the size up to which a blob is received before it is stored. Few but model packs are larger.
const maxBuffered = 32 << 20

// store receives a blob, and then hashes and writes it in a step of the flight's worker, so that no core waits for the network.
func (r *Replica) store(ctx context.Context, f *flight, name string, body io.Reader, size int64) error {
	if size > maxBuffered || f.patience.Err() != nil {
		return r.config.Blobs.Import(ctx, name, body, size)
	}
	received := bytes.NewBuffer(make([]byte, 0, max(0, size)+bytes.MinRead))
	if _, err := received.ReadFrom(io.LimitReader(body, size+1)); err != nil {
		return err
	}
	return f.step(func() error { return r.config.Blobs.Import(ctx, name, received, size) })
}

// minTransferRate is the lowest acceptable average, in bytes per second. All transfers together then need 2 Mbit/s.
const minTransferRate = 64 << 10

// backgroundTimeout returns the time limit of a transfer that no caller waits for.
func backgroundTimeout(size int64) time.Duration {
	return time.Minute + time.Duration(min(size, maxBlobSize)/minTransferRate)*time.Second
}

// fetch downloads a blob from one node.
func (r *Replica) fetch(ctx context.Context, f *flight, node, name string) (int64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idle := time.AfterFunc(r.limits.idle, func() { cancel(errIdle) })
	defer idle.Stop()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, "/blobs/"+name, nil)
	if err != nil {
		return 0, err
	}
	a, err := r.config.Peers.Do(node, q)
	if err != nil {
		return 0, timeoutCause(ctx, err)
	}
	defer a.Body.Close()
	switch {
	case a.StatusCode == http.StatusNotFound:
		io.CopyN(io.Discard, a.Body, 1<<10) // drain, so that the connection can be reused
		return 0, errAbsent
	case a.StatusCode != http.StatusOK:
		return 0, timeoutCause(ctx, responseError(a))
	case a.ContentLength <= 0:
		return 0, errors.New("the response has no Content-Length")
	}
	idle.Stop() // until the body is read
	slow := time.AfterFunc(backgroundTimeout(a.ContentLength), func() { cancel(errSlow) })
	defer slow.Stop()
	if err := r.store(ctx, f, name, &idleTimeoutReader{a.Body, idle, r.limits.idle}, a.ContentLength); err != nil {
		return 0, timeoutCause(ctx, err)
	}
	return a.ContentLength, nil
}

// timeoutCause returns errIdle or errSlow if either cancelled ctx, and err otherwise.
func timeoutCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, errIdle) || errors.Is(cause, errSlow) {
		return cause
	}
	return err
}

// idleTimeoutReader is a response body that fails if no data arrives for too long.
type idleTimeoutReader struct {
	from  io.Reader
	timer *time.Timer // runs only while waiting for the peer
	idle  time.Duration
}

func (b *idleTimeoutReader) Read(p []byte) (int, error) {
	b.timer.Reset(b.idle)
	n, err := b.from.Read(p[:min(len(p), chunkSize)])
	b.timer.Stop()
	return n, err
}

// Reader reads a blob sequentially. If it finds damage, it repairs the blob once and resumes at the same
// offset.
type Reader struct {
	blob   *blob.Reader
	repair func(error) (*blob.Reader, error) // nil once tried
	read   int64
}

// Size returns the size of the object.
func (r *Reader) Size() int64 { return r.blob.Size() }

func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.blob.Read(p)
	if r.repair != nil && isRepairable(err) {
		b, failed := r.repair(err)
		r.repair = nil
		if failed != nil {
			return 0, failed
		}
		_ = r.blob.Close() // read-only, so the error does not matter
		r.blob = b
		if _, err := b.Seek(r.read, io.SeekStart); err != nil {
			return 0, err
		}
		n, err = b.Read(p)
	}
	r.read += int64(n)
	return n, err
}

// Seek implements io.Seeker.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	at, err := r.blob.Seek(offset, whence)
	if err == nil {
		r.read = at
	}
	return at, err
}

// Close wipes the object's key and what is left of its plaintext.
func (r *Reader) Close() error { return r.blob.Close() }

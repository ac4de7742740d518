package backup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// maxBoundedCalls limits the calls to one target that are in progress or abandoned. Each may hold a thread.
const maxBoundedCalls = 32

// boundedTarget abandons calls that hang. A call to a hard NFS mount whose server is gone ignores its
// context, and that is just when a standby must be promoted.
type boundedTarget struct {
	location Location
	writer   string
	timeout  time.Duration
	calls    chan struct{}
	opened   atomic.Pointer[Target]
}

// OpenBounded returns the target at l, whose calls return when their context ends or after timeout, whatever
// the target does. It opens the target at the first call, and again until that succeeds. The timeout applies
// to a whole Put, so it suits small pieces, and to each read of a Get.
func (l Location) OpenBounded(writer string, timeout time.Duration) Target {
	return &boundedTarget{location: l, writer: writer, timeout: timeout, calls: make(chan struct{}, maxBoundedCalls)}
}

// callBounded runs do in a goroutine. If the caller has given up by the time do succeeds, late gets the result.
func callBounded[T any](ctx context.Context, b *boundedTarget, do func(Target) (T, error), late func(T)) (zero T, _ error) {
	type result struct {
		value T
		err   error
	}
	ctx, cancel := context.WithTimeoutCause(ctx, b.timeout, noAnswerError(b.location.Address))
	defer cancel()
	select {
	case b.calls <- struct{}{}:
	case <-ctx.Done():
		return zero, context.Cause(ctx)
	}
	done := make(chan result)
	go func() {
		defer func() { <-b.calls }()
		var r result
		var t Target
		if t, r.err = b.open(); r.err == nil {
			r.value, r.err = do(t)
		}
		select {
		case done <- r:
		case <-ctx.Done():
			if r.err == nil && late != nil {
				late(r.value)
			}
		}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return zero, context.Cause(ctx)
	}
}

// noAnswerError names a target that hangs.
type noAnswerError string

func (e noAnswerError) Error() string {
	return fmt.Sprintf("%s does not answer: check its server and the network", string(e))
}

// Unwrap keeps the error from being mistaken for a damaged piece.
func (e noAnswerError) Unwrap() error { return context.DeadlineExceeded }

func (b *boundedTarget) open() (Target, error) {
	if t := b.opened.Load(); t != nil {
		return *t, nil
	}
	t, err := b.location.Open(b.writer)
	if err == nil {
		b.opened.Store(&t)
	}
	return t, err
}

func (b *boundedTarget) call(ctx context.Context, do func(Target) error) error {
	_, err := callBounded(ctx, b, func(t Target) (struct{}, error) { return struct{}{}, do(t) }, nil)
	return err
}

func (b *boundedTarget) Put(ctx context.Context, name string, r io.Reader) error {
	content, err := io.ReadAll(r) // an abandoned call must not go on reading r
	if err != nil {
		return err
	}
	return b.call(ctx, func(t Target) error { return t.Put(ctx, name, bytes.NewReader(content)) })
}

func (b *boundedTarget) Replace(ctx context.Context, name string, content []byte) error {
	return b.call(ctx, func(t Target) error { return t.Replace(ctx, name, content) })
}

func (b *boundedTarget) Remove(ctx context.Context, name string) error {
	return b.call(ctx, func(t Target) error { return t.Remove(ctx, name) })
}

func (b *boundedTarget) Clean() error { return b.call(context.Background(), Target.Clean) }

func (b *boundedTarget) List(ctx context.Context, folder string) ([]Entry, error) {
	return callBounded(ctx, b, func(t Target) ([]Entry, error) { return t.List(ctx, folder) }, nil)
}

func (b *boundedTarget) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	f, err := callBounded(ctx, b, func(t Target) (io.ReadCloser, error) { return t.Get(ctx, name) }, func(f io.ReadCloser) { f.Close() })
	if err != nil {
		return nil, err
	}
	return &boundedReader{ctx: ctx, target: b, file: f}, nil
}

// boundedReader reads through a buffer of its own, which an abandoned read may still fill.
type boundedReader struct {
	ctx    context.Context
	target *boundedTarget
	file   io.ReadCloser
	buffer []byte
	err    error
}

func (r *boundedReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if len(r.buffer) < len(p) {
		r.buffer = make([]byte, len(p))
	}
	buffer := r.buffer[:len(p)]
	var n int
	n, r.err = callBounded(r.ctx, r.target, func(Target) (int, error) { return r.file.Read(buffer) }, nil)
	return copy(p, buffer[:n]), r.err
}

// Close does not wait, because closing a file can hang too. Nothing is lost if a read-only file fails to close.
func (r *boundedReader) Close() error {
	go r.file.Close()
	return nil
}

package blob

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/minio/sio"
)

// Reader decrypts an object. It authenticates each package before returning any of its bytes, and returns
// nothing more after an error. It is not safe for concurrent use.
type Reader struct {
	ctx      context.Context
	name     string
	file     readerAtCloser
	cipher   *cipher
	start    int64 // offset of the first package
	size     int64 // plaintext size
	position int64

	sealed, plain []byte
	loaded        int64 // index of the package in plain, or -1
	err           error // sticky error
}

type readerAtCloser interface {
	io.ReaderAt
	io.Closer
}

type inMemory struct{ *bytes.Reader }

func (inMemory) Close() error { return nil }

// OpenBytes is like Store.Open, for the stored bytes of a blob that is kept elsewhere.
func OpenBytes(ctx context.Context, key Key, h Header, name string, stored []byte) (*Reader, error) {
	if err := h.validate(); err != nil {
		return nil, err
	}
	r, err := newReader(ctx, key, h, name, inMemory{bytes.NewReader(stored)}, int64(len(stored)))
	if err != nil {
		return nil, fmt.Errorf("blob %s: %w", name, err)
	}
	return r, nil
}

// Open checks that the blob is the object that h describes, and reads its last package to authenticate the
// size. ctx also applies to later reads.
func (s *Store) Open(ctx context.Context, key Key, h Header, name string) (*Reader, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := h.validate(); err != nil {
		return nil, err
	}
	f, stored, err := s.openFile(name)
	if err != nil {
		return nil, err
	}
	r, err := newReader(ctx, key, h, name, f, stored)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("blob %s: %w", name, err)
	}
	return r, nil
}

func newReader(ctx context.Context, key Key, h Header, name string, f readerAtCloser, stored int64) (*Reader, error) {
	head := make([]byte, min(stored, int64(maxHeader)))
	if _, err := f.ReadAt(head, 0); err != nil {
		return nil, readError(err)
	}
	found, salt, n, err := decodeHeader(head)
	if err != nil {
		return nil, err
	}
	if err := h.checkMatch(&found); err != nil {
		return nil, err
	}
	size, err := sio.DecryptedSize(uint64(stored - int64(n)))
	if err != nil || size == 0 {
		return nil, fmt.Errorf("%w: invalid size", ErrDamaged)
	}
	c, err := newCipher(key, salt, head[:n])
	if err != nil {
		return nil, err
	}
	r := &Reader{ctx: ctx, name: name, file: f, cipher: c, start: int64(n), size: int64(size), loaded: -1}
	r.plain = make([]byte, 0, min(r.size, payloadSize))
	r.sealed = make([]byte, cap(r.plain)+dareHeader+dareTag)
	if err := r.loadPackage((r.size - 1) / payloadSize); err != nil {
		clear(c.key[:])
		return nil, err
	}
	return r, nil
}

// Size returns the plaintext size of the object.
func (r *Reader) Size() int64 { return r.size }

func (r *Reader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if r.position >= r.size {
		return 0, io.EOF
	}
	if len(p) == 0 {
		return 0, nil
	}
	if i := r.position / payloadSize; i != r.loaded {
		if err := r.loadPackage(i); err != nil {
			r.err = fmt.Errorf("blob %s: %w", r.name, err)
			return 0, r.err
		}
	}
	n := copy(p, r.plain[r.position%payloadSize:])
	r.position += int64(n)
	return n, nil
}

// Seek implements io.Seeker. It does no I/O; the next Read loads the package.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += r.position
	case io.SeekEnd:
		offset += r.size
	default:
		return 0, fmt.Errorf("invalid seek whence %d: %w", whence, fs.ErrInvalid)
	}
	if offset < 0 {
		return 0, fmt.Errorf("seek before the start: %w", fs.ErrInvalid)
	}
	r.position = offset
	return offset, nil
}

// Close wipes the object's key and what is left of its plaintext.
func (r *Reader) Close() error {
	r.err = fs.ErrClosed
	clear(r.cipher.key[:])
	clear(r.plain[:cap(r.plain)])
	return r.file.Close()
}

// loadPackage reads and decrypts package i.
func (r *Reader) loadPackage(i int64) error {
	r.loaded, r.plain = -1, r.plain[:0]
	if err := r.ctx.Err(); err != nil {
		return err
	}
	payload := min(payloadSize, r.size-i*payloadSize)
	sealed := r.sealed[:dareHeader+payload+dareTag]
	if _, err := r.file.ReadAt(sealed, r.start+i*packageSize); err != nil {
		return readError(err)
	}
	if err := r.cipher.open(r.plain[:payload], sealed, i, (i+1)*payloadSize >= r.size); err != nil {
		return err
	}
	r.loaded, r.plain = i, r.plain[:payload]
	return nil
}

func readError(err error) error {
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: the file is truncated", ErrDamaged)
	}
	return fmt.Errorf("reading a blob: %w", err)
}

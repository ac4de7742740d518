package tenantmove

import (
	"bufio"
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"syscall"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/tenantfile"
)

// spoolBuffer is the size of a spool's writes, before each of which it checks the disk's free space.
const spoolBuffer = 1 << 20

// spool keeps a sequence of values on disk. The file has no name, and is encrypted with a key that exists only in
// memory, so nothing of it outlasts the process.
type spool[T any] struct {
	file     *os.File
	identity []byte
	buffer   *bufio.Writer
	sealer   io.WriteCloser
	encoder  *gob.Encoder
}

func newSpool[T any](dir string, hasSpace func(uint64) bool) (s *spool[T], err error) {
	s = &spool[T]{}
	var recipient string
	if s.identity, recipient, err = tenantfile.GenerateIdentity(false); err != nil {
		return nil, err
	}
	if s.file, err = os.CreateTemp(dir, ".export-*"); err != nil {
		return nil, err
	}
	s.buffer = bufio.NewWriterSize(spaceGuard{s.file, hasSpace}, spoolBuffer)
	s.sealer, err = tenantfile.Encrypt(s.buffer, []string{recipient})
	if err = errors.Join(err, os.Remove(s.file.Name())); err != nil {
		s.close()
		return nil, err
	}
	s.encoder = gob.NewEncoder(s.sealer)
	return s, nil
}

func (s *spool[T]) add(v T) error { return s.encoder.Encode(v) }

// finish ends the writing.
func (s *spool[T]) finish() error {
	if err := s.sealer.Close(); err != nil {
		return err
	}
	return s.buffer.Flush()
}

// each calls do for the values of a finished spool, in order.
func (s *spool[T]) each(do func(T) error) error {
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	plain, err := tenantfile.Decrypt(s.file, bytes.NewReader(s.identity))
	if err != nil {
		return err
	}
	for d := gob.NewDecoder(plain); ; {
		var v T
		if err := d.Decode(&v); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if err := do(v); err != nil {
			return err
		}
	}
}

// close frees the disk space. It may be called again, and on a nil spool.
func (s *spool[T]) close() {
	if s != nil {
		clear(s.identity)
		_ = s.file.Close() // nothing in it is needed any more
	}
}

// spaceGuard keeps a spool out of the disk's reserve, without which the node would stop.
type spaceGuard struct {
	w        io.Writer
	hasSpace func(uint64) bool
}

func (g spaceGuard) Write(p []byte) (n int, err error) {
	if g.hasSpace(uint64(len(p))) {
		if n, err = g.w.Write(p); !errors.Is(err, syscall.ENOSPC) {
			return n, err
		}
	}
	return n, problem.New(problem.DiskFull, "this node lacks the disk space for a temporary copy of the tenant's records").
		WithAdvice("free some space, or download from another node")
}

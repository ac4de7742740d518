package segment

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/disk"
)

// maxFile is the maximum size of a segment file. A leaf has at most 16 KiB (package audit), and the overhead
// is less than that again.
const maxFile = 2 * Leaves * (16 << 10)

// importName is the file that Import fills. Write leaves it alone; after a crash, the next Import replaces it.
const importName = ".import" + tempSuffix

// Import stores a segment file from another node after verifying all of it against root. Errors: ErrDamaged,
// disk.ErrSync.
func (s *Store) Import(origin string, n int64, root tlog.Hash, r io.Reader) error {
	path, err := s.Path(origin, n)
	if err != nil {
		return err
	}
	s.importing.Lock()
	defer s.importing.Unlock()
	dir := filepath.Dir(path)
	if err := disk.MkdirAll(dir); err != nil {
		return err
	}
	temp := filepath.Join(dir, importName)
	if err := s.files.remove(temp); err != nil && !os.IsNotExist(err) {
		return err
	}
	if err := s.writeTempFile(temp, r); err != nil {
		return errors.Join(fmt.Errorf("segment %d of %s: %w", n, origin, err), s.files.remove(temp))
	}
	dec, err := s.decoder()
	if err != nil {
		return err
	}
	id := segmentID{origin, n, root}
	f, c, err := openSegment(temp, id, dec)
	if err == nil {
		err = errors.Join(f.verify(), c.Close())
	}
	if err != nil {
		return errors.Join(err, s.files.remove(temp))
	}
	// Apply waits for this lock with the state locked, so it is not held during the transfer.
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.files.rename(temp, path); err != nil {
		return err
	}
	s.invalidate(id)
	if err := s.files.syncDir(dir); err != nil {
		return fmt.Errorf("%w: %w", disk.ErrSync, err)
	}
	return s.markVerified(id, path)
}

func (s *Store) writeTempFile(temp string, r io.Reader) error {
	f, err := s.files.create(temp)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, io.LimitReader(r, maxFile+1))
	if err == nil && n > maxFile {
		err = fmt.Errorf("%w: more than %d bytes", ErrDamaged, int64(maxFile))
	}
	if err == nil {
		if err = f.Sync(); err != nil {
			err = fmt.Errorf("%w: fsync of %s: %w", disk.ErrSync, temp, err)
		}
	}
	return errors.Join(err, f.Close())
}

// OpenRaw opens a segment's file without decoding it. Error: fs.ErrNotExist.
func (s *Store) OpenRaw(origin string, n int64) (*os.File, error) {
	path, err := s.Path(origin, n)
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

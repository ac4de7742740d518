package forwarding

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"gatehouse/store/disk"
)

// fileMode is the mode of a new file. It lets a log collector read the file through its group.
const fileMode = 0o640

// fileReceiver appends one JSON object per line to a file. It reopens the file if the path no longer refers
// to it, as after a move by logrotate (whose manual warns that copytruncate loses lines). A line that is not
// JSON is left from a failed write, and the complete event follows it.
type fileReceiver struct {
	path string
	log  *slog.Logger
	f    *os.File
	size int64 // expected minimum size, to detect truncation
}

func (f *fileReceiver) append(batch, line []byte) []byte { return append(append(batch, line...), '\n') }

func (f *fileReceiver) close() {
	if f.f != nil {
		f.f.Close() // all confirmed data was already synced
		f.f = nil
	}
}

func (f *fileReceiver) send(_ context.Context, batch []byte) error {
	if f.f != nil && f.wasRotated() {
		f.close()
	}
	// If the file was rotated during the write, the copied or compressed file may lack the batch, so write it
	// again. If the file keeps being rotated, leave the batch to the next attempt.
	for range 3 {
		if err := f.write(batch); err != nil {
			f.close() // never retry a failed fsync: what it wrote is unknown
			return err
		}
		if !f.wasRotated() {
			return nil
		}
		f.close()
	}
	return fmt.Errorf("%s was repeatedly moved or truncated while it was being written", f.path)
}

func (f *fileReceiver) write(batch []byte) error {
	if f.f == nil {
		if err := f.open(); err != nil {
			return err
		}
	}
	n, err := f.f.Write(batch)
	f.size += int64(n)
	if err != nil {
		return err
	}
	if err := f.f.Sync(); err != nil {
		return fmt.Errorf("fsync of %s: %w", f.path, err)
	}
	return nil
}

func (f *fileReceiver) open() error {
	info, err := os.Stat(f.path)
	fresh := errors.Is(err, fs.ErrNotExist)
	if err != nil && !fresh {
		return err
	}
	if !fresh && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0 {
		return fmt.Errorf("%s is not a file", f.path) // opening it could block until there is a reader
	}
	if f.f, err = os.OpenFile(f.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, fileMode); err != nil {
		return err
	}
	if fresh {
		if err := disk.SyncDir(filepath.Dir(f.path)); err != nil {
			return err
		}
	}
	if info, err = f.f.Stat(); err != nil {
		return err
	}
	f.size = info.Size()
	return f.endLine()
}

// endLine terminates a partial line left by an earlier write.
func (f *fileReceiver) endLine() error {
	if f.size == 0 {
		return nil
	}
	last := make([]byte, 1)
	if _, err := f.f.ReadAt(last, f.size-1); err != nil {
		return err
	}
	if last[0] == '\n' {
		return nil
	}
	n, err := f.f.WriteString("\n")
	f.size += int64(n)
	return err
}

// wasRotated reports whether the file was moved or truncated.
func (f *fileReceiver) wasRotated() bool {
	open, err := f.f.Stat()
	if err != nil {
		return true
	}
	named, err := os.Stat(f.path)
	why := ""
	switch {
	case err != nil || !os.SameFile(open, named):
		why = "moved"
	case open.Size() < f.size:
		why = "cut"
	default:
		return false
	}
	f.log.Info("the sink's file was rotated: reopening it", "path", f.path, "by", why)
	return true
}

// confirm has nothing to do, because send has synced the file.
func (*fileReceiver) confirm(context.Context) error { return nil }

func (*fileReceiver) isBroken() bool { return false }

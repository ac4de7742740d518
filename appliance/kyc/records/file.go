package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/replica"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// File reads evidence from any position, also a recording with its parts. It has one part open at a time, and is not safe for
// concurrent use.
type File struct {
	ctx   context.Context
	store *Store
	row   *command.Session
	parts []*command.Evidence

	size, position int64
	open           *replica.Reader // nil until something is read
	start          int64           // of the open part
}

// File returns a reader of evidence. It opens nothing yet, and does not record the access in the audit log.
func (s *Store) File(ctx context.Context, row *command.Session, e *command.Evidence) *File {
	f := &File{ctx: ctx, store: s, row: row, parts: state.PartsOf(row, e)}
	for _, part := range f.parts {
		f.size += part.Size
	}
	return f
}

// Size returns the number of the file's bytes.
func (f *File) Size() int64 { return f.size }

// Open opens the part at the current position, so that a caller learns of a lost one before it answers.
func (f *File) Open() error {
	if f.position >= f.size || (f.open != nil && f.position >= f.start && f.position < f.start+f.open.Size()) {
		return nil
	}
	if err := f.Close(); err != nil {
		return err
	}

	n := 0
	for f.start = 0; f.start+f.parts[n].Size <= f.position; n++ {
		f.start += f.parts[n].Size
	}
	r, err := f.store.OpenEvidence(f.ctx, f.row, f.parts[n])
	if err != nil {
		return err
	}
	if r.Size() != f.parts[n].Size {
		return errors.Join(problem.New(problem.Damaged, "the evidence %s has an invalid size", f.parts[n].Id), r.Close())
	}
	f.open = r
	task.NoteProgress(f.ctx) // a long download is no stalled request
	return nil
}

func (f *File) Read(p []byte) (int, error) {
	if f.position >= f.size {
		return 0, io.EOF
	}
	if err := f.Open(); err != nil {
		return 0, err
	}
	if _, err := f.open.Seek(f.position-f.start, io.SeekStart); err != nil {
		return 0, err
	}
	n, err := f.open.Read(p)
	f.position += int64(n)
	return n, BlobProblem(err, f.parts[0].Slot)
}

// Seek implements io.Seeker.
func (f *File) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.position
	case io.SeekEnd:
		offset += f.size
	}
	if offset < 0 {
		return 0, fmt.Errorf("seek before the start: %w", fs.ErrInvalid)
	}
	f.position = offset
	return offset, nil
}

// Close closes the open part.
func (f *File) Close() error {
	open := f.open
	if open == nil {
		return nil
	}
	f.open = nil
	return open.Close()
}

// FileEnding returns the ending of a file with a media type, without the dot.
func FileEnding(mediaType string) string {
	_, kind, _ := strings.Cut(mediaType, "/")
	switch kind {
	case "quicktime":
		return "mov"
	case "x-matroska":
		return "mkv"
	}
	return cmp.Or(kind, "bin")
}

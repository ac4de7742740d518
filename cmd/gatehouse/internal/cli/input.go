package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"gatehouse/engine/picture"
)

// InputError reports an input file that was rejected, with a human-readable reason.
type InputError struct {
	File string
	Err  error
}

func (e *InputError) Error() string { return e.File + ": " + e.Err.Error() }
func (e *InputError) Unwrap() error { return e.Err }

// Refusef returns an InputError with a formatted reason.
func Refusef(file, format string, a ...any) error { return &InputError{file, fmt.Errorf(format, a...)} }

// Open opens an input file, and refuses it with a remedy if that fails.
func Open(name string) (*os.File, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, Refusef(name, "the file cannot be opened: %w; check the path and its permissions", UnwrapPathError(err))
	}
	return f, nil
}

// ReadFile reads a picture file. It returns when ctx ends, even if a pipe or a slow disk blocks.
func ReadFile(ctx context.Context, name string) ([]byte, error) {
	type result struct {
		b   []byte
		err error
	}
	done := make(chan result, 1)
	go func() {
		b, err := readPictureBytes(name)
		done <- result{b, err}
	}()
	select {
	case r := <-done:
		return r.b, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// readPictureBytes reads up to the picture size limit plus one byte.
func readPictureBytes(name string) ([]byte, error) {
	f, err := os.Open(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, Refusef(name, "the file does not exist; check the path")
	case errors.Is(err, fs.ErrPermission):
		return nil, Refusef(name, "this user may not read it; grant read permission, or run as the file's owner")
	case err != nil:
		return nil, Refusef(name, "the file cannot be opened: %w", err)
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return nil, Refusef(name, "the file cannot be read: %w", err)
	}
	limit := int64(picture.DefaultLimits().Bytes)
	switch {
	case st.IsDir():
		return nil, Refusef(name, "the path is a directory; name the picture files in it")
	case st.Mode().IsRegular() && st.Size() > limit:
		return nil, Refusef(name, "%w: the file has %d bytes, more than the limit of %d; save a smaller version", picture.ErrTooLarge, st.Size(), limit)
	}
	b, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, Refusef(name, "the file cannot be read: %w", err)
	}
	return b, nil
}

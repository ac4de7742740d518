package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"

	"gatehouse/engine/picture"
	"gatehouse/store/textfile"
	"gatehouse/store/textfile/charset"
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

// ReadText reads and decodes a text of at most limit bytes; "-" is stdin.
func ReadText(name string, limit int64) ([]byte, error) {
	return readDecoded(name, limit, textfile.Decode)
}

func readDecoded(name string, limit int64, decode func([]byte) []byte) ([]byte, error) {
	file, err := readHead(name, textfile.MaxSize(limit)+1)
	if err != nil {
		return nil, err
	}
	defer clear(file)

	text := decode(file)
	if int64(len(text)) > limit || int64(len(file)) > textfile.MaxSize(limit) {
		return nil, refuseSize(name, limit)
	}
	return text, nil
}

// EncodingVar defines the flag that names the encoding of a table.
func EncodingVar(flags *flag.FlagSet, name *string) {
	const usage = "IANA `NAME` of a CSV file's encoding, such as windows-1252 (default: UTF-8)"
	flags.Func("encoding", usage, func(text string) error {
		*name = text
		return charset.Check(text)
	})
}

// ReadSmall reads a file of at most limit bytes as it is; "-" is stdin. Use ReadText, unless the file may be binary, its
// exact bytes matter, or its parser decodes it.
func ReadSmall(name string, limit int64) ([]byte, error) {
	file, err := readHead(name, limit+1)
	if int64(len(file)) > limit {
		return nil, refuseSize(name, limit)
	}
	return file, err
}

func refuseSize(name string, limit int64) error {
	return Refusef(name, "the file has more than %d bytes; check that it is the right file", limit)
}

// readHead reads the first n bytes of a file or of stdin.
func readHead(name string, n int64) ([]byte, error) {
	source := os.Stdin
	if name != "-" {
		f, err := Open(name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		source = f
	}

	head, err := io.ReadAll(io.LimitReader(source, n))
	if err != nil {
		return nil, Refusef(name, "the file cannot be read: %w", UnwrapPathError(err))
	}
	return head, nil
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

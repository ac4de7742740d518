package table

import (
	"errors"
	"fmt"

	"gatehouse/store/textfile/charset"
)

// The readers return these errors, wrapped in an Error with the position.
var (
	ErrFormat   = errors.New("the file does not match its publisher's format")
	ErrCutOff   = errors.New("the file is truncated: download it again")
	ErrEncoding = errors.New("the file is neither UTF-8 nor UTF-16: save it as UTF-8, or use it as it was published")
	ErrTooLarge = errors.New("the file is too large")
)

// ErrEmpty reports a file that holds nothing but white space.
const ErrEmpty = FormatError("the file is empty")

// Error is a parse error with its file and, if known, line.
type Error struct {
	File string
	Line int // from 1; 0: the whole file
	Err  error
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return fmt.Sprintf("%s: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%s, line %d: %v", e.File, e.Line, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// FormatError is an ErrFormat with a description.
type FormatError string

func (m FormatError) Error() string { return string(m) }

func (FormatError) Is(target error) bool { return target == ErrFormat }

func Errorf(format string, args ...any) error { return FormatError(fmt.Sprintf(format, args...)) }

// maxNamed limits the mistakes in an error's text.
const maxNamed = 10

// BadRows is the ErrFormat that holds all mistakes in the rows of a file, so that one pass can correct them.
type BadRows struct {
	First []*Error // by line
	Count int      // may exceed len(First)
}

func (b *BadRows) Error() string {
	named := b.First[:min(len(b.First), maxNamed)]
	text := named[0].Err.Error()
	for _, f := range named[1:] {
		text += fmt.Sprintf("; line %d: %v", f.Line, f.Err)
	}
	if b.Count > len(named) {
		text += fmt.Sprintf("; and %d more", b.Count-len(named))
	}
	return text
}

// Is makes BadRows match ErrFormat.
func (*BadRows) Is(target error) bool { return target == ErrFormat }

// WithFile adds a file's name to an error of package charset, and the line if that has one.
func WithFile(name string, err error) error {
	placed := &Error{File: name, Err: err}
	if undecodable, ok := errors.AsType[*charset.Error](err); ok {
		placed.Line = undecodable.Line
	}
	return placed
}

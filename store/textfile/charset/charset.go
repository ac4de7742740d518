// Package charset decodes a table from the encoding that its user names. It is apart from textfile because the encodings
// of East Asia would add a megabyte to the auditor's verifier.
//
// It must never guess an encoding: any bytes are text in some code page, and a garbled name is screened as clear.
package charset

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"gatehouse/store/textfile"
)

const escape = 0x1b

// Error reports bytes that are no text in a file's encoding.
type Error struct {
	Line     int // from 1
	Encoding string
	IsMarked bool // the file declares its encoding, so naming another has no effect
	IsZero   bool // the byte is zero, which is text only if the encoding is known
	IsEscape bool // the byte is the escape character, for which the same holds
}

func (e *Error) Error() string {
	if e.IsZero {
		return "the text has a zero byte, as UTF-16 without a byte order mark does"
	}
	if e.IsEscape {
		return "the text has an escape character, as ISO-2022-JP does"
	}
	return "the text is not " + e.Encoding
}

// Advice says how to get the file accepted.
func (e *Error) Advice() string {
	if e.IsMarked {
		return "the file's byte order mark declares that encoding, so correct the line, or export the file again"
	}
	if e.IsZero {
		return "remove it, or give the file's encoding with --encoding or the field encoding: UTF-16LE, UTF-16BE or UTF-8"
	}
	if e.IsEscape {
		return "remove it, or give the file's encoding with --encoding or the field encoding: ISO-2022-JP or UTF-8"
	}
	return "save the file as UTF-8, or give its encoding with --encoding or the field encoding, " +
		"such as windows-1252 for Western Europe or windows-874 for Thai"
}

// Check returns an error unless name is empty, or the IANA name of an encoding that can be decoded.
func Check(name string) error {
	_, err := lookUp(cmp.Or(name, textfile.UTF8))
	return err
}

func lookUp(name string) (encoding.Encoding, error) {
	found, err := ianaindex.IANA.Encoding(name)
	if err != nil || found == nil {
		return nil, fmt.Errorf("the encoding %.40q is not supported: give an IANA name such as windows-1252, windows-874, EUC-KR or Shift_JIS", name)
	}
	return found, nil
}

// EncodingOf returns the encoding in which a file is read: that of its byte order mark, or else the named one, or else UTF-8.
func EncodingOf(head []byte, name string) string {
	return cmp.Or(textfile.MarkedEncoding(head), name, textfile.UTF8)
}

// NewReader converts a file from EncodingOf to UTF-8 without a mark. Reading fails with an *Error at the first bytes
// that do not decode.
func NewReader(r io.Reader, name string) (io.Reader, error) {
	file := bufio.NewReader(r)
	head, err := file.Peek(len(textfile.Mark))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	check := &checker{encoding: EncodingOf(head, name), isMarked: textfile.MarkedEncoding(head) != ""}
	from, err := lookUp(check.encoding)
	if err != nil {
		return nil, err
	}

	if from == unicode.UTF8 {
		from = encoding.Nop // its decoder would hide invalid bytes among the U+FFFD that the file may have
	}
	switch {
	case from != encoding.Nop:
		// Decoders make these of invalid bytes, and ISO 8859 makes control characters of the letters of a Windows code page.
		check.isRefused = func(r rune) bool { return r == utf8.RuneError || (0x80 <= r && r < 0xa0) }
	case name == "" && !check.isMarked:
		// With these, UTF-16 without a mark and ISO-2022-JP would pass for UTF-8.
		check.isRefused = func(r rune) bool { return r == 0 || r == escape }
	default:
		check.isRefused = func(rune) bool { return false }
	}
	return transform.NewReader(file, transform.Chain(unicode.BOMOverride(from.NewDecoder()), check)), nil
}

// Decode is NewReader for a file in memory.
func Decode(file []byte, name string) ([]byte, error) {
	r, err := NewReader(bytes.NewReader(file), name)
	if err != nil {
		return nil, err
	}

	text := bytes.NewBuffer(make([]byte, 0, len(file)+bytes.MinRead))
	if _, err := text.ReadFrom(r); err != nil {
		return nil, err
	}
	return text.Bytes(), nil
}

// checker passes valid UTF-8 on, and counts its lines for the error.
type checker struct {
	transform.NopResetter
	encoding  string
	isMarked  bool
	isRefused func(rune) bool // whether a character shows a wrong encoding

	lineFeeds, returns int
}

func (c *checker) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	n, _, err := encoding.UTF8Validator.Transform(dst, src, atEOF)
	if i := bytes.IndexFunc(dst[:n], c.isRefused); i >= 0 {
		n = i
		err = encoding.ErrInvalidUTF8
	}

	c.lineFeeds += bytes.Count(dst[:n], []byte{'\n'})
	c.returns += bytes.Count(dst[:n], []byte{'\r'})
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		line := 1 + cmp.Or(c.lineFeeds, c.returns)
		err = &Error{Line: line, Encoding: c.encoding, IsMarked: c.isMarked, IsZero: src[n] == 0, IsEscape: src[n] == escape}
	}
	return n, n, err
}

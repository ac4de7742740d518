package textfile

import (
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// These are encodings, by the names that users are shown.
const (
	UTF8        = "UTF-8"
	UTF16LE     = "UTF-16LE"
	UTF16BE     = "UTF-16BE"
	Windows1252 = "Windows-1252"
)

// MarkedEncoding returns the encoding that a file's byte order mark declares, or "" if it has none.
func MarkedEncoding(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte(Mark)):
		return UTF8
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return UTF16LE
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		return UTF16BE
	}
	return ""
}

// NewReader converts a stream by its byte order mark, which it drops. It keeps the line ends. Invalid UTF-16 becomes U+FFFD,
// so r may end in the middle of a character.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// FromWindows1252 converts a text whose format prescribes that encoding.
func FromWindows1252(text []byte) []byte { return convert(charmap.Windows1252.NewDecoder(), text) }

// codecOf keeps a byte order mark, so that encoding a text again restores its file.
func codecOf(name string) encoding.Encoding {
	switch name {
	case UTF16LE:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case UTF16BE:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	case Windows1252:
		return charmap.Windows1252
	}
	return encoding.Nop
}

// toUTF8 returns a copy of a file in UTF-8, without its first mark. It only copies a file that does not decode, because a
// random secret may begin like UTF-16, and a parser refuses any other such file.
func toUTF8(file []byte, name string) []byte {
	codec := codecOf(name)
	text := convert(codec.NewDecoder(), file)

	restored := convert(codec.NewEncoder(), text)
	defer clear(restored)
	if !bytes.Equal(restored, file) {
		clear(text)
		return bytes.Clone(file)
	}
	return TrimMark(text)
}

// convert is transform.Bytes with a single buffer, so that no copy of a secret stays behind.
func convert(t transform.Transformer, from []byte) []byte {
	const mostPerByte = 3 // the size of U+FFFD
	to := make([]byte, mostPerByte*len(from))
	n, _, _ := t.Transform(to, from, true) // it has room, and replaces what it cannot convert
	return to[:n]
}

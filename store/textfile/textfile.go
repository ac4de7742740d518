// Package textfile decodes the text files that users supply, so that a file means the same whichever editor,
// spreadsheet or shell has saved it. No other package looks for a byte order mark or for UTF-16.
//
// A file is UTF-8, or what its byte order mark says. Package charset reads the other encodings, which a user must name.
//
// It must never be given binary data, such as DER or a workbook, nor bytes whose hash or signature is yet to be checked.
package textfile

import (
	"bytes"
	"os"
	"strings"
)

// Mark is the byte order mark. Windows programs begin a file with it, and nothing shows it.
const Mark = "\ufeff"

// Decode returns a copy of a file as UTF-8 with line feeds, and without the byte order marks of the file and of the
// files that it was joined from. It keeps bytes that are not text, so that a parser can say where they are. It makes
// no other copy, so a caller can wipe a secret.
func Decode(file []byte) []byte {
	return normaliseLines(toUTF8(file, MarkedEncoding(file)))
}

// normaliseLines gives a text line feeds, and drops a mark at the start of a line. It works in place.
func normaliseLines(text []byte) []byte {
	out := text[:0]
	for rest := text; len(rest) > 0; {
		switch {
		case bytes.HasPrefix(rest, []byte("\r\n")):
			rest = rest[1:]
		case rest[0] == '\r' || rest[0] == '\n':
			out = append(out, '\n')
			rest = TrimMark(rest[1:])
		default:
			out = append(out, rest[0])
			rest = rest[1:]
		}
	}

	clear(text[len(out):])
	return out
}

// ReadFile reads and decodes a file.
func ReadFile(name string) ([]byte, error) {
	file, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	defer clear(file)
	return Decode(file), nil
}

// ReadPair reads a certificate and its key for parse, which is tls.X509KeyPair. Calling that here would link TLS into the
// auditor's verifier.
func ReadPair[T any](certificateFile, keyFile string, parse func(certificate, key []byte) (T, error)) (pair T, err error) {
	certificate, err := ReadFile(certificateFile)
	if err != nil {
		return pair, err
	}
	key, err := ReadFile(keyFile)
	if err != nil {
		return pair, err
	}
	defer clear(key)

	return parse(certificate, key)
}

// MaxSize returns the size that a text of n bytes can have in a file: with a mark, in UTF-16, and with CR LF.
func MaxSize(n int64) int64 { return int64(len(Mark)) + 4*n }

// TrimMark drops a leading byte order mark, for a text that must be UTF-8 and otherwise stay as it is.
func TrimMark(text []byte) []byte { return bytes.TrimPrefix(text, []byte(Mark)) }

// DropMarks drops every byte order mark. A program that takes one for text moves it into a cell or a line.
func DropMarks(text string) string { return strings.ReplaceAll(text, Mark, "") }

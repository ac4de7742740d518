package textfile

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// This file holds the rules by which releases up to 0.7.0 read text. Keys, references and the entries of stored lists were
// derived by them, so they are data: never change them, and use them for nothing else.

// EarlierEncoding returns what release 0.7.0 took a file for. It told UTF-16 without a mark by the zero bytes of its first
// two characters.
func EarlierEncoding(head []byte) string {
	unmarked := UTF8
	switch {
	case len(head) < 4:
	case head[0] != 0 && head[1] == 0 && head[3] == 0:
		unmarked = UTF16LE
	case head[1] != 0 && head[0] == 0 && head[2] == 0:
		unmarked = UTF16BE
	}
	return cmp.Or(MarkedEncoding(head), unmarked)
}

// NewEarlierReader converts a stored list from one of this package's encodings. It refuses nothing: what does not decode
// becomes U+FFFD.
func NewEarlierReader(r io.Reader, name string) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(codecOf(name).NewDecoder()))
}

// EarlierText returns a copy of a file in UTF-8, without its first mark, and with its line ends.
func EarlierText(file []byte) []byte { return toUTF8(file, EarlierEncoding(file)) }

// DecodeSecret is Decode for a passphrase, key or PIN, whose file must keep the meaning that it had when it was first used.
func DecodeSecret(file []byte) []byte { return normaliseLines(EarlierText(file)) }

// UndecodedForms returns what releases up to 0.6.0 made of the files that decode to one line, the likeliest first. They did
// not decode a secret's file, so a stored key may be derived from any of these. The caller wipes them.
func UndecodedForms(line []byte) [][]byte {
	marked := slices.Concat([]byte(Mark), line)
	forms := [][]byte{marked}

	for _, text := range [][]byte{marked, line} {
		// Those releases refused UTF-16 with any other line end, as more than one line.
		ended := slices.Concat(text, []byte{'\n'})
		for _, file := range [][]byte{
			convert(codecOf(UTF16LE).NewEncoder(), text),
			convert(codecOf(UTF16BE).NewEncoder(), text),
			convert(codecOf(UTF16BE).NewEncoder(), ended),
		} {
			forms = append(forms, asSent(file))
			clear(file)
		}
		clear(ended)
	}
	return forms
}

// asSent returns a file as it arrived in JSON: without its line end, and with U+FFFD for each byte that is not UTF-8.
func asSent(file []byte) []byte {
	sent := make([]byte, 0, len(file)*utf8.RuneLen(utf8.RuneError))
	for rest := bytes.TrimRight(file, "\r\n"); len(rest) > 0; {
		char, size := utf8.DecodeRune(rest)
		sent = utf8.AppendRune(sent, char)
		rest = rest[size:]
	}
	return sent
}

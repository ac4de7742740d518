package textfile

import (
	"bytes"
	"encoding/binary"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// UndecodedForms returns what releases up to 0.6.0 made of the files that decode to one line, the likeliest first. They did
// not decode a secret's file, so a stored key may be derived from any of these. The caller wipes them.
func UndecodedForms(line []byte) [][]byte {
	marked := slices.Concat([]byte(Mark), line)
	forms := [][]byte{marked}

	for _, text := range [][]byte{marked, line} {
		// Those releases refused UTF-16 with any other line end, as more than one line.
		for _, file := range [][]byte{
			toUTF16(text, binary.LittleEndian),
			toUTF16(text, binary.BigEndian),
			append(toUTF16(text, binary.BigEndian), 0, '\n'),
		} {
			forms = append(forms, asSent(file))
			clear(file)
		}
	}
	return forms
}

// toUTF16 encodes a text, and leaves room for a line feed.
func toUTF16(text []byte, order binary.AppendByteOrder) []byte {
	file := make([]byte, 0, 2*len(text)+2)
	var units [2]uint16
	for len(text) > 0 {
		char, size := utf8.DecodeRune(text)
		for _, unit := range utf16.AppendRune(units[:0], char) {
			file = order.AppendUint16(file, unit)
		}
		text = text[size:]
	}
	return file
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

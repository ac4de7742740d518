package list

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"gatehouse/store/textfile"
)

// maxOwnTitleRows limits the rows that are searched for the header of a bank's own list.
const maxOwnTitleRows = 50

// ownForm says how a bank's own list was saved.
type ownForm struct {
	workbook bool
	encoding string
	extended bool // release 0.3.0 does not find the header
	mapped   bool // nor does 0.4.0
}

// detectOwn looks for a bank's own list in a file that detectKind refused, took for one, or knew only by a
// number in its first column. It updates f and reports whether it found one.
func detectOwn(ctx context.Context, f *detectedFile) (bool, error) {
	if !slices.Contains([]fileKind{"", own, sdn, comments, alt, add}, f.kind) {
		return false, nil
	}
	head, err := readHead(ctx, f.file)
	if err != nil {
		return false, err
	}
	form := ownForm{encoding: textfile.EncodingOf(head), extended: f.kind != own}
	switch {
	case f.kind == own:
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		form.workbook, form.encoding = true, ""
	case bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0")):
		return false, &Error{File: f.file.Name, Err: formatErrorf("the file is an .xls workbook or has a password: save it as .xlsx without a password")}
	default:
		text, err := decodeHead(head, form.encoding)
		if err != nil {
			return false, &Error{File: f.file.Name, Err: ErrEncoding}
		}
		l, found := findUsualHeader(text)
		if !found {
			return false, nil
		}
		f.layout = l
	}
	f.kind, f.own = own, form
	return true, nil
}

// readHead returns the first bytes of a file, as they are.
func readHead(ctx context.Context, f File) ([]byte, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, sniffLen))
}

// detectMapped is given the result of detectFile, and replaces it if the file is a table of the bank's with fewer than
// three usual headers. detectFile takes such a table for OFAC's if it numbers its rows, but OFAC's have "-0-" or no header.
func detectMapped(ctx context.Context, f File, m *Mapping, found *detectedFile, refusal error) (*detectedFile, error) {
	numbered := refusal == nil && slices.Contains([]fileKind{sdn, comments, alt, add}, found.kind) && found.layout.skip > 0
	if !numbered && !errors.Is(refusal, ErrUnknown) && !errors.Is(refusal, ErrEncoding) {
		return found, refusal
	}
	head, err := readHead(ctx, f)
	if err != nil {
		return nil, err
	}
	form := ownForm{encoding: textfile.EncodingOf(head), extended: true, mapped: true}
	guess := form.encoding
	whole := head[:min(len(head), sniffLen-utf8.UTFMax)]
	if guess == textfile.UTF8 && len(whole)-len(bytes.ToValidUTF8(whole, nil)) > len(head)-len(whole) {
		guess = textfile.Windows1252 // more is invalid than a character that the head's end has cut
	}
	text, err := decodeHead(head, guess)
	if err != nil || bytes.IndexByte(text, 0) >= 0 || bytes.IndexAny(bytes.TrimSpace(text), "<{[") == 0 || numbered && bytes.Contains(text, []byte("-0-")) {
		return found, refusal
	}
	l, err := m.over(fieldOfOwnHeader).findHeader(text)
	if err != nil {
		return nil, &Error{File: f.Name, Err: fmt.Errorf("%w: %w", ErrUnknown, err)}
	}
	return &detectedFile{file: f, kind: own, layout: l, own: form}, nil
}

// findUsualHeader returns the layout of a table whose header has usual words. A line such as "sep=;" counts as
// a title.
func findUsualHeader(text []byte) (layout, bool) {
	if !bytes.ContainsRune(text, '\n') {
		text = bytes.ReplaceAll(text, []byte{'\r'}, []byte{'\n'})
	}
	for _, comma := range []rune{',', ';', '\t', '|'} {
		c := newCSVReader(bytes.NewReader(text), comma)
		for skip := range maxOwnTitleRows {
			row, err := c.Read()
			if err != nil {
				break
			}
			if isUsualHeader(row) {
				return layout{comma: comma, skip: skip}, true
			}
		}
	}
	return layout{}, false
}

// decodeHead converts the first bytes of a file to UTF-8.
func decodeHead(head []byte, encoding string) ([]byte, error) {
	return io.ReadAll(textfile.NewReader(bytes.NewReader(head), encoding))
}

// decoded returns f converted to UTF-8.
func decoded(f File, name string) File {
	if name == textfile.UTF8 {
		return f
	}
	return File{Name: f.Name, Open: func(ctx context.Context) (io.ReadCloser, error) {
		r, err := f.Open(ctx)
		if err != nil {
			return nil, err
		}
		return struct {
			io.Reader
			io.Closer
		}{textfile.NewReader(r, name), r}, nil
	}}
}

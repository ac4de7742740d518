package list

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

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
	head, err := table.ReadHead(ctx, f.file)
	if err != nil {
		return false, err
	}
	form := ownForm{encoding: textfile.EncodingOf(head), extended: f.kind != own}
	switch {
	case f.kind == own:
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		form.workbook, form.encoding = true, ""
	case bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0")):
		return false, &table.Error{File: f.file.Name, Err: table.Errorf("the file is an .xls workbook or has a password: save it as .xlsx without a password")}
	default:
		text, err := decodeHead(head, form.encoding)
		if err != nil {
			return false, &table.Error{File: f.file.Name, Err: table.ErrEncoding}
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

// detectMapped is given the result of detectFile, and replaces it if the file is a table of the bank's with fewer than
// three usual headers. detectFile takes such a table for OFAC's if it numbers its rows, but OFAC's have "-0-" or no header.
func detectMapped(ctx context.Context, f File, m *Mapping, found *detectedFile, refusal error) (*detectedFile, error) {
	numbered := refusal == nil && slices.Contains([]fileKind{sdn, comments, alt, add}, found.kind) && found.layout.Skip > 0
	if !numbered && !errors.Is(refusal, ErrUnknown) && !errors.Is(refusal, table.ErrEncoding) {
		return found, refusal
	}
	head, err := table.ReadHead(ctx, f)
	if err != nil {
		return nil, err
	}
	form := ownForm{encoding: textfile.EncodingOf(head), extended: true, mapped: true}
	guess := form.encoding
	whole := head[:min(len(head), table.SniffLen-utf8.UTFMax)]
	if guess == textfile.UTF8 && len(whole)-len(bytes.ToValidUTF8(whole, nil)) > len(head)-len(whole) {
		guess = textfile.Windows1252 // more is invalid than a character that the head's end has cut
	}
	text, err := decodeHead(head, guess)
	if err != nil || bytes.IndexByte(text, 0) >= 0 || bytes.IndexAny(bytes.TrimSpace(text), "<{[") == 0 || numbered && bytes.Contains(text, []byte("-0-")) {
		return found, refusal
	}
	l, err := party.FindHeader(m.Over(party.FieldOfOwnHeader), text)
	if err != nil {
		return nil, &table.Error{File: f.Name, Err: fmt.Errorf("%w: %w", ErrUnknown, err)}
	}
	return &detectedFile{file: f, kind: own, layout: l, own: form}, nil
}

// findUsualHeader returns the layout of a table whose header has usual words. A line such as "sep=;" counts as
// a title.
func findUsualHeader(text []byte) (table.Layout, bool) {
	if !bytes.ContainsRune(text, '\n') {
		text = bytes.ReplaceAll(text, []byte{'\r'}, []byte{'\n'})
	}
	for _, comma := range []rune{',', ';', '\t', '|'} {
		c := table.NewCSVReader(bytes.NewReader(text), comma)
		for skip := range table.MaxTitleRows {
			row, err := c.Read()
			if err != nil {
				break
			}
			if isUsualHeader(row) {
				return table.Layout{Comma: comma, Skip: skip}, true
			}
		}
	}
	return table.Layout{}, false
}

// decodeHead converts the first bytes of a file to UTF-8.
func decodeHead(head []byte, encoding string) ([]byte, error) {
	return io.ReadAll(textfile.NewReader(bytes.NewReader(head), encoding))
}

// isOwnHeader reports whether names hold enough standard columns to be the header of a bank's own list.
func isOwnHeader(names []string) bool {
	known := 0
	for _, name := range party.OwnColumns() {
		if slices.Contains(names, name) {
			known++
		}
	}
	return known >= 3
}

// isUsualHeader reports whether cells name three fields in usual words, one of which is the name.
func isUsualHeader(cells []string) bool {
	fields := map[string]bool{}
	for _, cell := range cells {
		fields[party.FieldOfHeader(cell)] = true
	}
	delete(fields, "")
	return len(fields) >= 3 && (fields["name"] || fields["surname"])
}

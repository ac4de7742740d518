package list

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

// ownForm says how a bank's own list was saved.
type ownForm struct {
	workbook bool
	encoding string
	mapped   bool // the header is found only with a Mapping
}

// IsOwnText reports whether a file is neither a workbook nor a published list, whose formats say how they are encoded. An
// import must decode such a file strictly, and store it in UTF-8 or with a byte order mark.
func IsOwnText(ctx context.Context, m *Mapping, f File) bool {
	found, err := detectFile(ctx, f)
	found, err = detectMapped(ctx, f, m, found, err)
	if err != nil {
		return errors.Is(err, ErrUnknown) || errors.Is(err, table.ErrEncoding) // reading the file reports any other
	}
	return found.kind == own && !found.own.workbook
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
	form := ownForm{encoding: textfile.EarlierEncoding(head)}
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
		header, found := table.FirstHeader(text, func(row table.Header) bool { return isUsualHeader(row.Cells) })
		if !found {
			return false, nil
		}
		f.layout = header.Layout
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
	form := ownForm{encoding: textfile.EarlierEncoding(head), mapped: true}
	text, err := decodeHead(head, storedHeadEncoding(head))
	if err != nil || bytes.IndexByte(text, 0) >= 0 || bytes.IndexAny(bytes.TrimSpace(text), "<{[") == 0 || numbered && bytes.Contains(text, []byte("-0-")) {
		return found, refusal
	}
	header, err := party.FindHeader(m.Over(party.FieldOfOwnHeader), text)
	if err != nil {
		return nil, &table.Error{File: f.Name, Err: fmt.Errorf("%w: %w", ErrUnknown, err)}
	}
	return &detectedFile{file: f, kind: own, layout: header.Layout, own: form}, nil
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

package list

import (
	"bytes"
	"context"
	"errors"
	"io"
	"unicode/utf8"

	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

// Releases up to 0.7.0 guessed the encoding of a bank's own list, and stored the file without the result. Its entries
// must never change, so stored files are read by the same rules. An import no longer reaches them: see IsOwnText.

// storedHeadEncoding returns the encoding in which the header of a stored file is looked for.
func storedHeadEncoding(head []byte) string {
	encoding := textfile.EarlierEncoding(head)
	whole := head[:min(len(head), table.SniffLen-utf8.UTFMax)]
	if encoding == textfile.UTF8 && len(whole)-len(bytes.ToValidUTF8(whole, nil)) > len(head)-len(whole) {
		return textfile.Windows1252 // more is invalid than a character that the head's end has cut
	}
	return encoding
}

// wasStoredAsWindows1252 reports whether the error of reading a stored file shows that it must be read in that encoding.
func wasStoredAsWindows1252(encoding string, err error) bool {
	return encoding == textfile.UTF8 && errors.Is(err, table.ErrEncoding)
}

// decodeHead converts the first bytes of a file to UTF-8.
func decodeHead(head []byte, encoding string) ([]byte, error) {
	return io.ReadAll(textfile.NewEarlierReader(bytes.NewReader(head), encoding))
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
		}{textfile.NewEarlierReader(r, name), r}, nil
	}}
}

package table

import (
	"context"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/store/textfile"
)

// Reader reads a CSV file.
type Reader struct {
	*Source
	Record
	csv   *csv.Reader
	Width int
	Line  int
	// BadRow, if set, is told of a row with too many or too few fields, which is then skipped.
	BadRow func(line int, err error)

	windows1252 bool
}

// Layout describes a table, as detected from its first lines.
type Layout struct {
	Comma rune
	Skip  int // rows above the header, or above the first row
	Width int // number of columns, if there is no header
	// Strict rejects stray quotes. Otherwise an unclosed quote swallows the following rows.
	Strict bool
	// Windows1252 decodes the fields that are not UTF-8 as Windows-1252.
	Windows1252 bool
}

// Open opens a table and reads its header. It fails if a needed column is missing.
func (l *Layout) Open(ctx context.Context, f File, needed ...string) (*Reader, error) {
	s, err := Open(ctx, f)
	if err != nil {
		return nil, err
	}
	t := &Reader{Source: s, csv: NewCSVReader(s, l.Comma), Record: Record{Columns: map[string]int{}}, Width: l.Width, windows1252: l.Windows1252}
	for range l.Skip {
		if _, err := t.read(); err != nil {
			return nil, errors.Join(t.WithLine(err), s.Close())
		}
	}
	t.csv.LazyQuotes = !l.Strict
	if l.Width == 0 {
		if err := t.readHeader(needed); err != nil {
			return nil, errors.Join(t.WithLine(err), s.Close())
		}
	}
	t.SortColumns(t.Width)
	return t, nil
}

// NewCSVReader returns a lenient CSV reader, because publishers put quotes inside unquoted fields.
func NewCSVReader(r io.Reader, comma rune) *csv.Reader {
	c := csv.NewReader(r)
	c.Comma = comma
	c.LazyQuotes = true
	c.FieldsPerRecord = -1
	c.ReuseRecord = true
	return c
}

func (t *Reader) readHeader(needed []string) error {
	row, err := t.read()
	if err != nil {
		return err
	}
	for i, name := range row {
		name = strings.ToLower(strings.Trim(textfile.DropMarks(name), " "))
		t.Header = append(t.Header, name)
		if _, twice := t.Columns[name]; name != "" && !twice { // the first duplicate wins
			t.Columns[name] = i
		}
	}
	t.Width = len(row)
	for t.Width > 0 && t.Header[t.Width-1] == "" { // spreadsheets add empty columns
		t.Width--
	}
	for _, name := range needed {
		if _, there := t.Columns[strings.ToLower(name)]; !there {
			return Errorf("the column %q is missing", name)
		}
	}
	return nil
}

func (t *Reader) read() ([]string, error) {
	t.limiter.reset()
	row, err := t.csv.Read()
	if len(row) > 0 {
		t.Line, _ = t.csv.FieldPos(0)
	}
	var malformed *csv.ParseError
	if errors.As(err, &malformed) {
		t.Line, err = malformed.StartLine, Errorf("%v: put quotes around the field, and double any quotes inside it", malformed.Err)
	}
	return row, err
}

// Next advances to the next row. It returns false at the end.
func (t *Reader) Next() (bool, error) {
	for {
		row, err := t.read()
		if errors.Is(err, io.EOF) {
			if t.limiter.isCutOff() {
				return false, t.WithLine(ErrCutOff)
			}
			return false, nil
		}
		if err != nil {
			return false, t.WithLine(err)
		}
		if !slices.ContainsFunc(row, func(s string) bool { return strings.Trim(s, " \x1a") != "" }) {
			continue // an empty row, or the Ctrl-Z at the end
		}
		for len(row) > t.Width && strings.TrimSpace(row[len(row)-1]) == "" {
			row = row[:len(row)-1]
		}
		if len(row) != t.Width && t.BadRow != nil {
			t.Row = row
			t.BadRow(t.Line, Errorf("the row has %d fields, expected %d: complete or remove it, or quote a cell that has a separator", len(row), t.Width))
			continue
		}
		if len(row) != t.Width {
			line, fields := t.Line, len(row)
			_, err := t.read()
			if fields == 1 && (err == nil || t.limiter.last == '\n') { // a whole line without a separator is a note, and no part of a row
				return false, &Error{t.File.Name, line, Errorf("the line is text, not a row of %d fields: a list file holds only its table", t.Width)}
			}
			if errors.Is(err, io.EOF) && fields < t.Width {
				return false, &Error{t.File.Name, line, ErrCutOff}
			}
			t.Line = line
			return false, t.Errorf("the row has %d fields, expected %d", len(row), t.Width)
		}
		for i, field := range row {
			if utf8.ValidString(field) {
				continue
			}
			if !t.windows1252 {
				return false, t.WithLine(ErrEncoding)
			}
			row[i] = string(textfile.FromWindows1252([]byte(field)))
		}
		t.Row = row
		return true, nil
	}
}

// WithLine adds the file and line to an error.
func (t *Reader) WithLine(err error) error {
	var placed *Error
	if err == nil || errors.As(err, &placed) {
		return err
	}
	if errors.Is(err, io.EOF) {
		err = ErrCutOff
	}
	return &Error{t.File.Name, t.Line, err}
}

// Errorf returns an ErrFormat in the current line.
func (t *Reader) Errorf(format string, args ...any) error {
	return t.WithLine(Errorf(format, args...))
}

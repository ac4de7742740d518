package list

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/store/textfile"
)

// csvTable reads a CSV file.
type csvTable struct {
	*source
	csv     *csv.Reader
	header  []string       // nil if columns are identified by position
	columns map[string]int // column indexes, keyed by lower-case name
	sorted  []int          // columns sorted by name, so that reordering them changes no hash
	used    map[int]bool   // columns that get has returned; nil if nobody asks
	width   int
	row     []string
	line    int
	// badRow, if set, is told of a row with too many or too few fields, which is then skipped.
	badRow func(line int, err error)

	windows1252 bool
}

// layout describes a table, as detected from its first lines.
type layout struct {
	comma rune
	skip  int // rows above the header, or above the first row
	width int // number of columns, if there is no header
	// strict rejects stray quotes. Otherwise an unclosed quote swallows the following rows.
	strict bool
	// windows1252 decodes the fields that are not UTF-8 as Windows-1252.
	windows1252 bool
}

// open opens a table and reads its header. It fails if a needed column is missing.
func (l *layout) open(ctx context.Context, f File, needed ...string) (*csvTable, error) {
	s, err := open(ctx, f)
	if err != nil {
		return nil, err
	}
	t := &csvTable{source: s, csv: newCSVReader(s, l.comma), columns: map[string]int{}, width: l.width, windows1252: l.windows1252}
	for range l.skip {
		if _, err := t.read(); err != nil {
			return nil, errors.Join(t.withLine(err), s.Close())
		}
	}
	t.csv.LazyQuotes = !l.strict
	if l.width == 0 {
		if err := t.readHeader(needed); err != nil {
			return nil, errors.Join(t.withLine(err), s.Close())
		}
	}
	for i := range t.width {
		t.sorted = append(t.sorted, i)
	}
	slices.SortFunc(t.sorted, func(a, b int) int { return cmp.Compare(t.name(a), t.name(b)) })
	return t, nil
}

// newCSVReader returns a lenient CSV reader, because publishers put quotes inside unquoted fields.
func newCSVReader(r io.Reader, comma rune) *csv.Reader {
	c := csv.NewReader(r)
	c.Comma, c.LazyQuotes, c.FieldsPerRecord, c.ReuseRecord = comma, true, -1, true
	return c
}

func (t *csvTable) readHeader(needed []string) error {
	row, err := t.read()
	if err != nil {
		return err
	}
	for i, name := range row {
		name = strings.ToLower(strings.Trim(textfile.DropMarks(name), " "))
		t.header = append(t.header, name)
		if _, twice := t.columns[name]; name != "" && !twice { // the first duplicate wins
			t.columns[name] = i
		}
	}
	t.width = len(row)
	for t.width > 0 && t.header[t.width-1] == "" { // spreadsheets add empty columns
		t.width--
	}
	for _, name := range needed {
		if _, there := t.columns[strings.ToLower(name)]; !there {
			return formatErrorf("the column %q is missing", name)
		}
	}
	return nil
}

func (t *csvTable) name(column int) string {
	if t.header == nil {
		return fmt.Sprintf("%03d", column)
	}
	return t.header[column]
}

func (t *csvTable) read() ([]string, error) {
	t.limiter.reset()
	row, err := t.csv.Read()
	if len(row) > 0 {
		t.line, _ = t.csv.FieldPos(0)
	}
	var malformed *csv.ParseError
	if errors.As(err, &malformed) {
		t.line, err = malformed.StartLine, formatErrorf("%v: put quotes around the field, and double any quotes inside it", malformed.Err)
	}
	return row, err
}

// next advances to the next row. It returns false at the end.
func (t *csvTable) next() (bool, error) {
	for {
		row, err := t.read()
		if errors.Is(err, io.EOF) {
			if t.limiter.isCutOff() {
				return false, t.withLine(ErrCutOff)
			}
			return false, nil
		}
		if err != nil {
			return false, t.withLine(err)
		}
		if !slices.ContainsFunc(row, func(s string) bool { return strings.Trim(s, " \x1a") != "" }) {
			continue // an empty row, or the Ctrl-Z at the end
		}
		for len(row) > t.width && strings.TrimSpace(row[len(row)-1]) == "" {
			row = row[:len(row)-1]
		}
		if len(row) != t.width && t.badRow != nil {
			t.row = row
			t.badRow(t.line, formatErrorf("the row has %d fields, expected %d: complete or remove it, or quote a cell that has a separator", len(row), t.width))
			continue
		}
		if len(row) != t.width {
			line, fields := t.line, len(row)
			_, err := t.read()
			if fields == 1 && (err == nil || t.limiter.last == '\n') { // a whole line without a separator is a note, and no part of a row
				return false, &Error{t.file.Name, line, formatErrorf("the line is text, not a row of %d fields: a list file holds only its table", t.width)}
			}
			if errors.Is(err, io.EOF) && fields < t.width {
				return false, &Error{t.file.Name, line, ErrCutOff}
			}
			t.line = line
			return false, t.errorf("the row has %d fields, expected %d", len(row), t.width)
		}
		for i, field := range row {
			if utf8.ValidString(field) {
				continue
			}
			if !t.windows1252 {
				return false, t.withLine(ErrEncoding)
			}
			row[i] = string(textfile.FromWindows1252([]byte(field)))
		}
		t.row = row
		return true, nil
	}
}

// withLine adds the file and line to an error.
func (t *csvTable) withLine(err error) error {
	var placed *Error
	if err == nil || errors.As(err, &placed) {
		return err
	}
	if errors.Is(err, io.EOF) {
		err = ErrCutOff
	}
	return &Error{t.file.Name, t.line, err}
}

func (t *csvTable) errorf(format string, args ...any) error {
	return t.withLine(formatErrorf(format, args...))
}

// get returns a field by column name, or "" if there is no such column.
func (t *csvTable) get(column string) string {
	i, there := t.columns[column]
	if !there {
		return ""
	}
	if t.used != nil {
		t.used[i] = true
	}
	return clean(t.row[i])
}

// hashRow extends an entry's hash with this row, omitting the column that changes with each publication.
func (t *csvTable) hashRow(before [sha256.Size]byte, without string) [sha256.Size]byte {
	h := sha256.New()
	h.Write(before[:])
	for _, i := range t.sorted {
		if value := clean(t.row[i]); value != "" && t.name(i) != without {
			fmt.Fprintf(h, "%s\x00%s\x00", t.name(i), value)
		}
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// clean collapses white space, and maps OFAC's placeholder "-0-" to "".
func clean(s string) string {
	if hasOddSpace(s) {
		s = strings.Join(strings.Fields(s), " ")
	}
	if s == "-0-" {
		return ""
	}
	return s
}

// hasOddSpace reports whether s has any white space other than single spaces between words.
func hasOddSpace(s string) bool {
	return s != strings.TrimSpace(s) || strings.Contains(s, "  ") || strings.ContainsFunc(s, func(r rune) bool { return r != ' ' && unicode.IsSpace(r) })
}

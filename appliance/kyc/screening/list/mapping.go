package list

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gatehouse/store/textfile"
)

// MaxMapped limits the columns of a Mapping. A table of a core banking system has about a hundred.
const MaxMapped = 300

// Mapping holds what is needed to read a file as a bank has it: with headers of its own, without ids or types, with
// nationalities in words and with reasons. Such a list must be stored with its Mapping, because release 0.4.0 refused
// or ignored these, and a version's entries must never change.
type Mapping struct {
	Columns []Column `json:"columns,omitempty"` // they override the usual words
	// Salt keys the derived ids. They reach the audit log, whose readers could otherwise guess the names.
	Salt []byte `json:"salt"`
	// Extras reads the names and numbers of a published list that release 0.5.0 left out, and allows more entries.
	Extras bool `json:"extras,omitempty"`
	// Day is the day of the import, as 2027-12-31. With it, OpenSanctions' entries mean what the publisher states on that
	// day; without it, what release 0.6.0 took them for.
	Day string `json:"day,omitempty"`
	// Strict refuses a column that is neither known nor in Columns, so that a person can say what it holds.
	Strict bool `json:"-"`
}

// OwnFields returns what a column of a bank's own list can be read as.
func OwnFields() []string { return append(EntryFields(), "given_name", "middle_name", "surname") }

// CustomerFields returns what a column of a file of customers can be read as.
func CustomerFields() []string {
	return []string{"reference", "type", "name", "given_name", "middle_name", "surname", "company", "party", "aliases", "birth_date", "nationalities",
		"documents"}
}

// ParseColumns parses a URL query of header=field, in which an empty field ignores the column.
func ParseColumns(query string, fields []string) (all []Column, err error) {
	for pair := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		escaped, field, found := strings.Cut(pair, "=")
		header, err := url.QueryUnescape(escaped)
		switch {
		case err != nil || !found:
			return nil, fmt.Errorf("%.60q is not like cust_name=name", pair)
		case field != "" && !slices.Contains(fields, field):
			return nil, fmt.Errorf("the column %.40q cannot be read as %.40q: the fields are %s", header, field, strings.Join(fields, ", "))
		case len(all) == MaxMapped:
			return nil, fmt.Errorf("at most %d columns can be mapped", MaxMapped)
		}
		all = append(all, Column{headerKey(header), field})
	}
	return all, nil
}

// headerKey returns a header as a Column has it.
func headerKey(header string) string {
	return strings.ToLower(clean(textfile.DropMarks(header)))
}

// lookup returns the field to which a header is mapped, and whether it is mapped. m may be nil.
func (m *Mapping) lookup(header string) (field string, mapped bool) {
	if m == nil {
		return "", false
	}
	header = headerKey(header)
	if i := slices.IndexFunc(m.Columns, func(c Column) bool { return c.Header == header }); i >= 0 {
		return m.Columns[i].Field, true
	}
	return "", false
}

// fieldReader returns the field that a header names, or "".
type fieldReader func(header string) string

// over returns a fieldReader that asks usual only about the headers that are not mapped.
func (m *Mapping) over(usual fieldReader) fieldReader {
	return func(header string) string {
		if field, mapped := m.lookup(header); mapped {
			return field
		}
		return usual(header)
	}
}

// check returns an error if m does not fit a file's headers.
func (m *Mapping) check(headers []string, fieldOf fieldReader) error {
	if m == nil {
		return nil
	}
	for i, c := range m.Columns {
		if !slices.ContainsFunc(headers, func(h string) bool { return headerKey(h) == c.Header }) {
			return formatErrorf("the file has no column %.40q", c.Header)
		}
		if c.Field != "" && !IsRepeatable(c.Field) && slices.ContainsFunc(m.Columns[:i],
			func(o Column) bool { return o.Field == c.Field }) {
			return formatErrorf("the column %.40q is a second %s: ignore one of the two", c.Header, c.Field)
		}
	}
	if m.Strict && slices.ContainsFunc(headers, func(h string) bool { return headerKey(h) != "" && fieldOf(h) == "" }) {
		return formatError("some headers are unknown")
	}
	return nil
}

// ColumnsError reports a header that needs a Mapping, or another one.
type ColumnsError struct {
	Err     error
	Columns []Column // the file's, with the fields that they seem to hold
}

const errNoNameColumn = formatError("the file has no header that is known to mean the name")

// newColumnsError adds a file's headers to an error about them. It returns nil for nil.
func newColumnsError(err error, headers []string, fieldOf fieldReader) error {
	if err == nil {
		return nil
	}
	e := &ColumnsError{Err: err}
	for _, h := range headers {
		if h = headerKey(h); h != "" && len(e.Columns) < MaxMapped {
			e.Columns = append(e.Columns, Column{strings.Clone(h), fieldOf(h)})
		}
	}
	return e
}

func (e *ColumnsError) Error() string {
	const shown = 50 // so that the error fits a response
	var headers []string
	for _, c := range e.Columns[:min(shown, len(e.Columns))] {
		headers = append(headers, fmt.Sprintf("%.40q", c.Header))
	}
	if len(e.Columns) > shown {
		headers = append(headers, "and others")
	}
	return fmt.Sprintf("%v; the columns are %s", e.Err, cmp.Or(strings.Join(headers, ", "), "missing"))
}

func (e *ColumnsError) Unwrap() error { return e.Err }

// count returns how many cells of a row name a field, or 0 if none of them is the name.
func (fieldOf fieldReader) count(cells []string) (n int) {
	named := false
	for _, cell := range cells {
		if field := fieldOf(cell); field != "" {
			n++
			named = named || field == "name" || field == "surname" || field == "company"
		}
	}
	if !named {
		return 0
	}
	return n
}

// findHeader returns the layout under which a row near the top of a text names the most fields, the name among them.
// If there is none, the error has the row that looks most like a header.
func (fieldOf fieldReader) findHeader(text []byte) (best layout, err error) {
	if !bytes.ContainsRune(text, '\n') {
		text = bytes.ReplaceAll(text, []byte{'\r'}, []byte{'\n'})
	}
	var likely []string
	fields, width, mostSplit := 0, 0, -1
	for _, comma := range []rune{noSeparator, ';', '\t', '|', ','} {
		c := newCSVReader(bytes.NewReader(text), comma)
		var fullest []string
		split := 0 // the rows that have this separator
		for skip := range maxOwnTitleRows {
			row, err := c.Read()
			if err != nil {
				break
			}
			if n := fieldOf.count(row); n > fields || n > 0 && n == fields && len(row) > width {
				best, fields, width = layout{comma: comma, skip: skip, strict: true}, n, len(row)
			}
			fullest, split = fullerRow(fullest, row), split+min(1, len(row)-1)
		}
		if split > mostSplit {
			likely, mostSplit = fullest, split
		}
	}
	if fields == 0 {
		return best, newColumnsError(errNoNameColumn, likely, fieldOf)
	}
	return best, nil
}

// fullerRow returns the row with more filled cells, or else the earlier one. A title has fewer than the header below it.
func fullerRow(earlier, later []string) []string {
	if later = slices.DeleteFunc(slices.Clone(later), func(cell string) bool { return clean(cell) == "" }); len(later) > len(earlier) {
		return later
	}
	return earlier
}

package table

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gatehouse/store/textfile"
)

// MaxMapped limits the columns of a Mapping. A table of a core banking system has about a hundred.
const MaxMapped = 300

// Column is a column of a table.
type Column struct {
	Header string `json:"header"` // as the file has it, in lower case
	Field  string `json:"field"`  // what it is read as; empty if it is ignored
}

// Mapping says what the columns of a file hold, if it has headers of its own.
type Mapping struct {
	Columns []Column `json:"columns,omitempty"` // they override the usual words
	// Strict refuses a column that is neither known nor in Columns, so that a person can say what it holds.
	Strict bool `json:"-"`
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
		all = append(all, Column{HeaderKey(header), field})
	}
	return all, nil
}

// HeaderKey returns a header as a Column has it.
func HeaderKey(header string) string {
	return strings.ToLower(Clean(textfile.DropMarks(header)))
}

// Lookup returns the field to which a header is mapped, and whether it is mapped. m may be nil.
func (m *Mapping) Lookup(header string) (field string, mapped bool) {
	if m == nil {
		return "", false
	}
	header = HeaderKey(header)
	if i := slices.IndexFunc(m.Columns, func(c Column) bool { return c.Header == header }); i >= 0 {
		return m.Columns[i].Field, true
	}
	return "", false
}

// FieldReader returns the field that a header names, or "".
type FieldReader func(header string) string

// Over returns a FieldReader that asks usual only about the headers that are not mapped.
func (m *Mapping) Over(usual FieldReader) FieldReader {
	return func(header string) string {
		if field, mapped := m.Lookup(header); mapped {
			return field
		}
		return usual(header)
	}
}

// Check returns an error if m does not fit a file's headers.
func (m *Mapping) Check(headers []string, fieldOf FieldReader, isRepeatable func(field string) bool) error {
	if m == nil {
		return nil
	}
	for i, c := range m.Columns {
		if !slices.ContainsFunc(headers, func(h string) bool { return HeaderKey(h) == c.Header }) {
			return Errorf("the file has no column %.40q", c.Header)
		}
		if c.Field != "" && !isRepeatable(c.Field) && slices.ContainsFunc(m.Columns[:i],
			func(o Column) bool { return o.Field == c.Field }) {
			return Errorf("the column %.40q is a second %s: ignore one of the two", c.Header, c.Field)
		}
	}
	if m.Strict && slices.ContainsFunc(headers, func(h string) bool { return HeaderKey(h) != "" && fieldOf(h) == "" }) {
		return FormatError("some headers are unknown")
	}
	return nil
}

// ColumnsError reports a header that needs a Mapping, or another one.
type ColumnsError struct {
	Err     error
	Columns []Column // the file's, with the fields that they seem to hold
}

// NewColumnsError adds a file's headers to an error about them. It returns nil for nil.
func NewColumnsError(err error, headers []string, fieldOf FieldReader) error {
	if err == nil {
		return nil
	}
	e := &ColumnsError{Err: err}
	for _, h := range headers {
		if h = HeaderKey(h); h != "" && len(e.Columns) < MaxMapped {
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

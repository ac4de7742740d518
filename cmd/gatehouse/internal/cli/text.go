package cli

import (
	"fmt"
	"strings"
	"time"
)

// Text collects what a command prints for people. Its fields form a table of names and values, in which
// a value from the node can neither break the line nor control the terminal.
type Text struct{ strings.Builder }

// Printf adds text as it is.
func (t *Text) Printf(format string, a ...any) { fmt.Fprintf(t, format, a...) }

// PrintOptional adds a format with one %s for value, unless value is nil.
func (t *Text) PrintOptional(format string, value *string) {
	if value != nil {
		t.Printf(format, OneLine(*value))
	}
}

// Row adds a line of the wider table in which signals and measurements are shown.
func (t *Text) Row(name, value, rest string) { t.Printf("  %-34s %-22s %s\n", name, value, rest) }

// Field adds an indented name and value on one line.
func (t *Text) Field(name, value string) { t.Printf("  %-14s %s\n", name, OneLine(value)) }

// Fieldf adds a field with a formatted value.
func (t *Text) Fieldf(name, format string, a ...any) { t.Field(name, fmt.Sprintf(format, a...)) }

// FieldIf is Fieldf for a field that is shown only under a condition.
func (t *Text) FieldIf(shown bool, name, format string, a ...any) {
	if shown {
		t.Fieldf(name, format, a...)
	}
}

// NonEmpty adds a field unless its value is empty.
func (t *Text) NonEmpty(name, value string) { t.FieldIf(value != "", name, "%s", value) }

// Optional adds a field unless its value is nil.
func (t *Text) Optional(name string, value *string) {
	t.FieldIf(value != nil, name, "%s", ValueOr(value, ""))
}

// OptionalTime adds a field with a time unless that is nil.
func (t *Text) OptionalTime(name string, at *time.Time) {
	if at != nil {
		t.Field(name, FormatTime(*at))
	}
}

// Each adds a field of the same name for each value.
func (t *Text) Each(name string, values []string) {
	for _, v := range values {
		t.Field(name, v)
	}
}

// DescribeEach returns the descriptions of all items of a list.
func DescribeEach[T any](all []T, describe func(*T) string) string {
	var t Text
	for i := range all {
		t.WriteString(describe(&all[i]))
	}
	return t.String()
}

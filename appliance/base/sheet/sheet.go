// Package sheet writes CSV in which users' text stays text when a spreadsheet opens it.
package sheet

import (
	"encoding/csv"
	"io"
	"strings"
)

// Writer is a csv.Writer that passes every cell through Text. A negative number therefore becomes text too.
type Writer struct{ *csv.Writer }

// NewWriter returns a Writer that ends its lines as RFC 4180 asks.
func NewWriter(w io.Writer) Writer {
	c := csv.NewWriter(w)
	c.UseCRLF = true
	return Writer{c}
}

// Write buffers one row.
func (w Writer) Write(cells []string) error {
	row := make([]string, len(cells))
	for i, cell := range cells {
		row[i] = Text(cell)
	}
	return w.Writer.Write(row)
}

// WriteAll writes rows and flushes them.
func (w Writer) WriteAll(rows [][]string) error {
	for _, cells := range rows {
		if err := w.Write(cells); err != nil {
			return err
		}
	}
	w.Flush()
	return w.Error()
}

// Text puts an apostrophe before a cell that a spreadsheet would evaluate as a formula.
func Text(cell string) string {
	if cell != "" && strings.IndexByte("=+-@\t\r\n\x00", cell[0]) >= 0 {
		return "'" + cell
	}
	return cell
}

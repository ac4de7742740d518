package usertext

import (
	"encoding/csv"
	"io"
	"strings"
)

// CSVWriter is a csv.Writer that passes every cell through Cell. A negative number therefore becomes text too.
type CSVWriter struct{ *csv.Writer }

// NewCSVWriter returns a CSVWriter that ends its lines as RFC 4180 asks.
func NewCSVWriter(w io.Writer) CSVWriter {
	c := csv.NewWriter(w)
	c.UseCRLF = true
	return CSVWriter{c}
}

// Write buffers one row.
func (w CSVWriter) Write(cells []string) error {
	row := make([]string, len(cells))
	for i, cell := range cells {
		row[i] = Cell(cell)
	}
	return w.Writer.Write(row)
}

// WriteAll writes rows and flushes them.
func (w CSVWriter) WriteAll(rows [][]string) error {
	for _, cells := range rows {
		if err := w.Write(cells); err != nil {
			return err
		}
	}
	w.Flush()
	return w.Error()
}

// Cell puts an apostrophe before a cell that a spreadsheet would evaluate as a formula.
func Cell(cell string) string {
	if cell != "" && strings.IndexByte("=+-@\t\r\n\x00", cell[0]) >= 0 {
		return "'" + cell
	}
	return cell
}

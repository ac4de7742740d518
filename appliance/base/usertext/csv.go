package usertext

import (
	"bufio"
	"io"
	"strings"
)

const (
	// separators are the characters at which a spreadsheet may end a cell. Its locale chooses among them, not the file.
	separators = ",;\t\r\n"
	// formulaSigns are the characters that begin a formula.
	formulaSigns = "=+-@"
)

// CSVWriter writes RFC 4180 files in which a spreadsheet finds no formula, at whichever separator it splits the lines.
// A negative number therefore becomes text too. No cell keeps a character that reverses the direction of text.
type CSVWriter struct {
	w         *bufio.Writer
	separator string
}

// NewCSVWriter returns a CSVWriter that separates cells with a comma, a semicolon or a tab.
func NewCSVWriter(w io.Writer, separator rune) CSVWriter {
	return CSVWriter{bufio.NewWriter(w), string(separator)}
}

// Write buffers one row. Unlike encoding/csv, it also quotes cells with a separator other than its own.
func (w CSVWriter) Write(cells []string) error {
	row := make([]string, len(cells))
	for i, cell := range cells {
		cell = WithoutOverrides(cell) // first, because one may stand before a formula
		row[i] = escapeFormulas(cell)
		if strings.ContainsAny(cell, separators+`"`) || strings.HasPrefix(cell, " ") {
			row[i] = `"` + strings.ReplaceAll(row[i], `"`, `""`) + `"`
		}
	}
	_, err := w.w.WriteString(strings.Join(row, w.separator) + "\r\n")
	return err
}

// WriteAll writes rows and flushes them.
func (w CSVWriter) WriteAll(rows [][]string) error {
	for _, cells := range rows {
		if err := w.Write(cells); err != nil {
			return err
		}
	}
	return w.Flush()
}

// Flush writes the buffered rows.
func (w CSVWriter) Flush() error { return w.w.Flush() }

// escapeFormulas puts an apostrophe before a formula's sign at the start of a cell, and after each separator in it. Quoting is
// not enough: to a spreadsheet that splits at another separator, the quote is in the middle of a cell and means nothing.
func escapeFormulas(cell string) string {
	var out strings.Builder
	atStart := true
	for i, r := range cell {
		if atStart && strings.ContainsRune(formulaSigns, r) || i == 0 && r < ' ' {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		mayBeDropped := r <= ' ' || r == '"'
		atStart = strings.ContainsRune(separators, r) || atStart && mayBeDropped
	}
	return out.String()
}

package table

import (
	"bytes"
	"slices"
)

// NoSeparator is the field separator of a file with one column, whose commas are part of the names.
const NoSeparator = '\x1f'

// MaxTitleRows limits the rows that are searched for the header.
const MaxTitleRows = 50

// Header is a row near the top of a text, as one separator splits it.
type Header struct {
	Layout
	Cells  []string
	Above  []string // the FullerRow of those before it
	Offset int64    // of its first byte
}

// FindHeader tries each separator on the first rows of a text, and returns the row with the highest score, or of several
// the first. A line such as "sep=;" counts as a title. If no score is above 0, the result has only the cells that look most
// like a header.
//
// The order of the separators decides how some stored lists are read, so it must not change.
func FindHeader(head []byte, score func(Header) int) (best Header, found bool) {
	if !bytes.ContainsRune(head, '\n') {
		head = bytes.ReplaceAll(head, []byte{'\r'}, []byte{'\n'})
	}

	var likely []string
	highest, mostSplit := 0, -1
	for _, comma := range []rune{NoSeparator, ';', '\t', '|', ','} {
		rows := NewCSVReader(bytes.NewReader(head), comma)
		var fullest []string
		split := 0 // the rows that have this separator
		for skip := range MaxTitleRows {
			offset := rows.InputOffset()
			cells, err := rows.Read()
			if err != nil {
				break
			}

			row := Header{Layout: Layout{Comma: comma, Skip: skip}, Cells: slices.Clone(cells), Above: fullest, Offset: offset}
			if n := score(row); n > highest {
				best, highest = row, n
			}
			fullest = FullerRow(fullest, cells)
			split += min(1, len(cells)-1)
		}
		if split > mostSplit {
			likely, mostSplit = fullest, split
		}
	}

	if highest == 0 {
		return Header{Cells: likely}, false
	}
	return best, true
}

// FirstHeader is FindHeader for a table of several columns whose header is certain once it is seen. It prefers commas.
func FirstHeader(head []byte, isHeader func(Header) bool) (Header, bool) {
	return FindHeader(head, func(row Header) int {
		switch {
		case row.Comma == NoSeparator || !isHeader(row):
			return 0
		case row.Comma == ',':
			return 2
		}
		return 1
	})
}

// FullerRow returns the row with more filled cells, or else the earlier one. A title has fewer than the header below it.
func FullerRow(earlier, later []string) []string {
	if later = slices.DeleteFunc(slices.Clone(later), func(cell string) bool { return Clean(cell) == "" }); len(later) > len(earlier) {
		return later
	}
	return earlier
}

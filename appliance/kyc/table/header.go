package table

import (
	"slices"
)

// NoSeparator is the field separator of a file with one column, whose commas are part of the names.
const NoSeparator = '\x1f'

// MaxTitleRows limits the rows that are searched for the header.
const MaxTitleRows = 50

// FullerRow returns the row with more filled cells, or else the earlier one. A title has fewer than the header below it.
func FullerRow(earlier, later []string) []string {
	if later = slices.DeleteFunc(slices.Clone(later), func(cell string) bool { return Clean(cell) == "" }); len(later) > len(earlier) {
		return later
	}
	return earlier
}

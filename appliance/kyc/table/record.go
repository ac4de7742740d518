package table

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// Record is the current row of a table, with the names of its columns.
type Record struct {
	Header  []string       // nil if columns are identified by position
	Columns map[string]int // column indexes, keyed by lower-case name
	Used    map[int]bool   // columns that Get has returned; nil if nobody asks
	Row     []string

	sorted []int
}

// SortColumns orders the first columns by name for HashRow, so that reordering them in a file changes no hash.
func (t *Record) SortColumns(width int) {
	for i := range width {
		t.sorted = append(t.sorted, i)
	}
	slices.SortFunc(t.sorted, func(a, b int) int { return cmp.Compare(t.name(a), t.name(b)) })
}

func (t *Record) name(column int) string {
	if t.Header == nil {
		return fmt.Sprintf("%03d", column)
	}
	return t.Header[column]
}

// Get returns a field by column name, or "" if there is no such column.
func (t *Record) Get(column string) string {
	i, there := t.Columns[column]
	if !there {
		return ""
	}
	if t.Used != nil {
		t.Used[i] = true
	}
	return Clean(t.Row[i])
}

// HashRow extends an entry's hash with this row, omitting the column that changes with each publication.
func (t *Record) HashRow(before [sha256.Size]byte, without string) [sha256.Size]byte {
	h := sha256.New()
	h.Write(before[:])
	for _, i := range t.sorted {
		if value := Clean(t.Row[i]); value != "" && t.name(i) != without {
			fmt.Fprintf(h, "%s\x00%s\x00", t.name(i), value)
		}
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Clean collapses white space, and maps OFAC's placeholder "-0-" to "".
func Clean(s string) string {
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

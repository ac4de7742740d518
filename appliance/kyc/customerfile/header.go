package customerfile

import (
	"bytes"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// findHeader returns the layout of a text, and its header as it is written.
func (r *customerReader) findHeader(head []byte) (table.Layout, []string, error) {
	if !bytes.ContainsRune(head, '\n') {
		head = bytes.ReplaceAll(head, []byte{'\r'}, []byte{'\n'})
	}
	for {
		l, err := party.FindHeader(r.fieldOf, head)
		if err != nil {
			return l, nil, err
		}
		c := table.NewCSVReader(bytes.NewReader(head), l.Comma)
		var above []string
		for range l.Skip {
			row, _ := c.Read() // the layout was found in these rows
			above = table.FullerRow(above, row)
		}
		start := c.InputOffset()
		row, _ := c.Read()
		if !r.History || !isBelowHeader(row, above) {
			return l, row, nil
		}
		head = head[:start]
	}
}

// isBelowHeader reports whether a row is data, given the fullest one above it. Under a header in unknown words, a customer of the type
// "Company" would otherwise pass for the header.
func isBelowHeader(cells, above []string) bool {
	isNumber := func(cell string) bool {
		return strings.ContainsFunc(cell, unicode.IsDigit) && !strings.ContainsFunc(cell, unicode.IsLetter)
	}
	return len(above) >= len(table.FullerRow(nil, cells)) && slices.ContainsFunc(cells, isNumber)
}

package customerfile

import (
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// findHeader returns the header of a text. It looks further up if the best row proves to be a customer's.
func (r *customerReader) findHeader(head []byte) (table.Header, error) {
	for {
		header, err := party.FindHeader(r.fieldOf, head)
		if err != nil || !r.History || !isBelowHeader(header.Cells, header.Above) {
			return header, err
		}
		head = head[:header.Offset]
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

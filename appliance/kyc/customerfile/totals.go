package customerfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// amountPattern matches a sum or a count, with its unit.
const amountPattern = `(?:\PL|customers|clients|records|rows|kunden|datensätze|clientes|(?:de )?registros|eur|usd|gbp|chf)*$`

var (
	totalLabel = regexp.MustCompile(`(?i)^[\s*]*(?:(?:grand |sub-?)?totals?|total général|sum|count|anzahl|(?:gesamt|zwischen)?summe|gesamt(?:ergebnis)?)` +
		amountPattern)
	// rowCount matches the last line of a database's spool.
	rowCount = regexp.MustCompile(`(?i)^\s*\(?\d+ rows?(?: selected| affected)?[.)]?\s*$`)
	amount   = regexp.MustCompile(`(?i)^` + amountPattern)
)

// totalLabelAt returns the column of a word such as Total if the row begins with it and has only amounts after it, or -1.
func totalLabelAt(cells []string) int {
	i := slices.IndexFunc(cells, func(cell string) bool { return table.Clean(cell) != "" })
	if i < 0 || !(totalLabel.MatchString(cells[i]) || rowCount.MatchString(cells[i])) {
		return -1
	}
	if slices.ContainsFunc(cells[i+1:], func(cell string) bool { return !amount.MatchString(cell) }) {
		return -1
	}
	return i
}

// hasOnlySums reports whether a row has nothing but numbers in ignored columns.
func (r *customerReader) hasOnlySums(cells []string) bool {
	for i, cell := range cells {
		if (r.fields[i] != "" && table.Clean(cell) != "") || strings.ContainsFunc(cell, unicode.IsLetter) {
			return false
		}
	}
	return true
}

// addRow reads a row that fits the header.
func (r *customerReader) addRow(line int, cells []string) error {
	if r.columns[0].Header == ProblemColumn {
		restoreCells(cells)
	}
	if r.Cells != nil {
		r.Cells(line, cells)
		return nil
	}
	err := r.addUnlessTotal(line, cells)
	if all := r.own.Findings; r.History && len(all) > 0 && all[len(all)-1].Line == line {
		r.noteBadRow(line, r.cells[:len(r.columns)])
	}
	return err
}

// addUnlessTotal adds a customer, unless the row sums up others. Total and Sum are names too, so a row with such a name is
// skipped only if it cannot be read as a customer.
func (r *customerReader) addUnlessTotal(line int, cells []string) error {
	switch label := totalLabelAt(cells); {
	case label < 0 && !r.hasOnlySums(cells):
		return r.addCustomer(line, cells)
	case r.History && r.hasOnlySums(slices.Concat(make([]string, label+1), cells[label+1:])): // it has no reference and no picture
	case label >= 0 && (r.fields[label] == "name" || r.fields[label] == "company" || party.IsNamePart(r.fields[label])):
		before, n := *r.own, len(r.all)
		if err := r.addCustomer(line, cells); err != nil || r.own.Found == before.Found {
			return err
		}
		*r.own, r.all = before, r.all[:n]
		if reference := norm.NFC.String(r.cell("reference")); r.first[reference] == n {
			delete(r.first, reference)
		}
	}
	r.totals = append(r.totals, line)
	return nil
}

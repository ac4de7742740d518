package list

import (
	"bytes"
	"context"
	"encoding/csv"
	"slices"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// EntryFields returns the cells that an entry of a bank's own list has, in the order of a Table's rows.
func EntryFields() []string { return append(party.OwnColumns(), "reason") }

// Table is a bank's own list as rows of EntryFields, each with its id. Its CSV gives the entries of the file that it
// was read from, with the same hashes, so that changing one row leaves the judgements on all others valid.
type Table [][]string

// ReadTable reads a stored list of the bank's own. m is the Mapping that it was stored with, or nil.
func ReadTable(ctx context.Context, m *Mapping, f File) (Table, error) {
	l, err := readList(ctx, &builder{compactor: newCompactor(nil), mapping: m, keepRows: true}, []File{f})
	if err != nil {
		return nil, err
	}
	if l.Reading == nil {
		return nil, &table.Error{File: f.Name, Err: table.Errorf("the file is a published list")}
	}
	return l.Reading.rows, nil
}

// keepRow adds the current row to the Table.
func (r *ownReader) keepRow() {
	var row []string
	for _, field := range EntryFields() {
		row = append(row, r.Record.Get(field))
	}
	r.rows = append(r.rows, row)
}

// Find returns the index of an entry's row, or -1.
func (t Table) Find(id string) int {
	return slices.IndexFunc(t, func(row []string) bool { return CleanID(row[0]) == id })
}

// CSV returns the table as a file.
func (t Table) CSV() []byte {
	var b bytes.Buffer
	_ = csv.NewWriter(&b).WriteAll(slices.Concat(Table{EntryFields()}, t)) // a buffer takes everything
	return b.Bytes()
}

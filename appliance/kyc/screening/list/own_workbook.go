package list

import (
	"context"
	"errors"
	"strings"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// readWorkbook reads the one sheet of a workbook that has a list's header. Errors give the row as their line.
func (r *ownReader) readWorkbook(ctx context.Context, f File) error {
	err := r.readSheets(ctx, f)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, table.ErrFormat) || errors.Is(err, table.ErrTooLarge) {
		return &table.Error{File: f.Name, Line: r.Line, Err: err}
	}
	return err
}

func (r *ownReader) readSheets(ctx context.Context, f File) error {
	w, err := table.OpenWorkbook(ctx, f)
	if err != nil {
		return err
	}
	fieldOf := r.Mapping.Over(party.FieldOfOwnHeader)
	isMappedHeader := func(cells []string) bool { return r.mapping != nil && party.CountFields(fieldOf, cells) > 0 }
	for _, isHeader := range []func([]string) bool{isUsualHeader, isMappedHeader} {
		r.IgnoredSheets = nil
		for _, s := range w.Sheets {
			if err := r.readSheet(ctx, w, s, isHeader); err != nil && !errors.Is(err, table.ErrNoHeader) {
				return err
			}
			r.Line = 0
			if r.Sheet != s.Name {
				r.IgnoredSheets = append(r.IgnoredSheets, s.Name)
			}
		}
		if r.Sheet != "" {
			return nil
		}
		r.Mapped = true
	}
	return table.NewColumnsError(party.ErrNoNameColumn, r.likely, fieldOf)
}

func (r *ownReader) readSheet(ctx context.Context, w *table.Workbook, s table.Sheet, isHeader func([]string) bool) error {
	header, titles := 0, 0
	return w.EachRow(ctx, s, func(row int, cells []string) error {
		if header > 0 {
			r.Line = row
			if len(cells) > len(r.Columns) {
				return r.Refuse(table.ErrHeadless(cells))
			}
			return r.addRow(row, cells)
		}
		if !isHeader(cells) {
			r.likely = table.FullerRow(r.likely, cells)
			if titles++; titles == table.MaxTitleRows {
				return table.ErrNoHeader
			}
			return nil
		}
		if r.Sheet != "" {
			return table.Errorf("the sheets %.40q and %.40q both hold a list: put the rows on one sheet, or import each as a file of its own", r.Sheet, s.Name)
		}
		header = row
		r.Line = row
		r.Sheet = s.Name
		for i := range cells {
			cells[i] = strings.ToLower(table.Clean(cells[i]))
		}
		return r.SetHeader(cells)
	}, func(first, last int) error {
		if header == 0 || first <= header || first == last {
			return nil
		}
		r.Line = first
		return r.Refuse(table.ErrMerged)
	})
}

package customerfile

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

func (r *customerReader) readWorkbook(ctx context.Context, f table.File) error {
	w, err := table.OpenWorkbook(ctx, f)
	if err != nil {
		return err
	}
	if name := r.Meanings.Sheet; name != "" {
		if w.Sheets = slices.DeleteFunc(w.Sheets, func(s table.Sheet) bool { return s.Name != name }); len(w.Sheets) == 0 {
			return table.Errorf("the workbook has no sheet %.40q: correct the sheet in the mapping", name)
		}
	}
	for _, s := range w.Sheets {
		if err := r.readSheet(ctx, w, s); err != nil && !errors.Is(err, table.ErrNoHeader) {
			return err
		}
		r.own.Line = 0
	}
	if r.own.Sheet == "" {
		return table.NewColumnsError(party.ErrNoNameColumn, r.likely, r.fieldOf)
	}
	return nil
}

func (r *customerReader) readSheet(ctx context.Context, w *table.Workbook, s table.Sheet) error {
	header, titles := 0, 0
	var above []string // the fullest row before the header
	return w.EachRow(ctx, s, func(row int, cells []string) error {
		switch r.own.Line = row; {
		case header > 0 && len(cells) > len(r.fields):
			r.showReferences(w, cells)
			r.refuseRow(row, cells, table.ErrHeadless(cells))
			return nil
		case header > 0:
			r.showReferences(w, cells)
			return r.addRow(row, cells)
		case party.CountFields(r.fieldOf, cells) == 0 || (r.History && isBelowHeader(cells, above)):
			above = table.FullerRow(above, cells)
			if len(above) > len(r.likely) && r.own.Sheet == "" && len(w.Sheets) > 1 {
				r.Survey.Sheet = s.Name
			}
			r.likely = table.FullerRow(r.likely, cells)
			if titles++; titles == table.MaxTitleRows {
				return table.ErrNoHeader
			}
			return nil
		case r.own.Sheet != "":
			return table.Errorf("the sheets %.40q and %.40q both hold names: put the rows on one sheet, or send each as a file of its own", r.own.Sheet, s.Name)
		}
		header, r.own.Sheet = row, s.Name
		r.Survey.Header = cells
		if len(w.Sheets) > 1 {
			r.Survey.Sheet = s.Name
		}
		return r.setHeader(cells)
	}, func(first, last int) error {
		if header == 0 || first <= header || first == last {
			return nil
		}
		r.own.Line = first
		if r.History { // the rows below the first lack the value, and would pass
			return table.ErrMerged
		}
		return r.own.Refuse(table.ErrMerged)
	})
}

// showReferences replaces the references in a row of a workbook by what their cells show.
func (r *customerReader) showReferences(w *table.Workbook, cells []string) {
	r.earlier = ""
	for i, field := range r.fields[:min(len(r.fields), len(cells))] {
		if field != "reference" && field != "other_reference" {
			continue
		}
		shown, format := w.Shown(i, cells[i])
		if format != "" {
			r.own.Report("the reference %.40q has the number format %.40q, so what it shows is unclear: format the column as text", cells[i], format)
		}
		if field == "reference" && trimmed(shown) != trimmed(cells[i]) {
			r.earlier = trimmed(cells[i])
		}
		cells[i] = shown
	}
}

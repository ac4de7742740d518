package list

import (
	"context"
	"errors"
	"strings"
)

// errNoHeader stops the reading of a sheet that holds no list.
var errNoHeader = errors.New("the sheet has no header")

const errMerged = formatError("a cell is merged with the rows below it, which leaves theirs empty: unmerge it and fill in each row")

// errHeadless reports a row that is longer than the header.
func errHeadless(cells []string) error {
	return formatErrorf("the cell %.40q is in a column without a header: give the column one", cells[len(cells)-1])
}

// readWorkbook reads the one sheet of a workbook that has a list's header. Errors give the row as their line.
func (r *ownReader) readWorkbook(ctx context.Context, f File) error {
	err := r.readSheets(ctx, f)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, ErrFormat) || errors.Is(err, ErrTooLarge) {
		return &Error{f.Name, r.line, err}
	}
	return err
}

func (r *ownReader) readSheets(ctx context.Context, f File) error {
	w, err := openWorkbook(ctx, f)
	if err != nil {
		return err
	}
	fieldOf := r.mapping.over(fieldOfOwnHeader)
	for _, isHeader := range []func([]string) bool{isUsualHeader, func(cells []string) bool { return r.mapping != nil && fieldOf.count(cells) > 0 }} {
		r.IgnoredSheets = nil
		for _, s := range w.sheets {
			if err := r.readSheet(ctx, w, s, isHeader); err != nil && !errors.Is(err, errNoHeader) {
				return err
			}
			if r.line = 0; r.Sheet != s.Name {
				r.IgnoredSheets = append(r.IgnoredSheets, s.Name)
			}
		}
		if r.Sheet != "" {
			return nil
		}
		r.list.Mapped = true
	}
	return newColumnsError(errNoNameColumn, r.likely, fieldOf)
}

func (r *ownReader) readSheet(ctx context.Context, w *workbook, s sheet, isHeader func([]string) bool) error {
	header, titles := 0, 0
	return w.eachRow(ctx, s, func(row int, cells []string) error {
		if header > 0 {
			if r.line = row; len(cells) > len(r.Columns) {
				return r.refuse(errHeadless(cells))
			}
			return r.addRow(row, cells)
		}
		if !isHeader(cells) {
			r.likely = fullerRow(r.likely, cells)
			if titles++; titles == maxOwnTitleRows {
				return errNoHeader
			}
			return nil
		}
		if r.Sheet != "" {
			return formatErrorf("the sheets %.40q and %.40q both hold a list: put the rows on one sheet, or import each as a file of its own", r.Sheet, s.Name)
		}
		header, r.line, r.Sheet = row, row, s.Name
		for i := range cells {
			cells[i] = strings.ToLower(clean(cells[i]))
		}
		return r.setHeader(cells)
	}, func(first, last int) error {
		if header == 0 || first <= header || first == last {
			return nil
		}
		r.line = first
		return r.refuse(errMerged)
	})
}

package table

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

const (
	// maxWorkbook limits a workbook, which is held in memory. A full sheet of a million rows has about 60 MB.
	maxWorkbook = 128 << 20
	// A workbook may unpack to maxUnpackRatio times its size and minUnpacked more, but not beyond maxUnpacked.
	maxUnpackRatio = 200
	minUnpacked    = 16 << 20
	maxUnpacked    = 2 << 30
	// maxSharedBytes limits the memory of a workbook's shared strings.
	maxSharedBytes = 512 << 20
	// maxWorkbookDepth limits the nesting of elements, and maxWorkbookItems the formats.
	maxWorkbookDepth = 64
	maxWorkbookItems = 100_000
	// maxSheetColumns is Excel's limit.
	maxSheetColumns = 16_384
	// stringOverhead is the memory that an empty string takes.
	stringOverhead = 16
)

// Workbook reads the values of an Office Open XML workbook (.xlsx). It evaluates no formula and follows no link.
type Workbook struct {
	parts   map[string]*zip.File
	left    int64 // bytes that may still be unpacked or copied into cells
	Sheets  []Sheet
	shared  []string
	formats []numberFormat // by a cell's style
	row     []cell         // of the row that eachRow is at, by column, up to its last value
	is1904  bool           // days count from 1904, as on old Macs
}

// Sheet is a sheet of a workbook.
type Sheet struct {
	Name     string `xml:"name,attr"`
	Relation string `xml:"id,attr"`
	part     string
}

// OpenWorkbook reads a workbook into memory, and parses all but the cells of its sheets.
func OpenWorkbook(ctx context.Context, f File) (*Workbook, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b, err := io.ReadAll(io.LimitReader(r, maxWorkbook+1))
	if err != nil {
		return nil, err
	}
	if len(b) > maxWorkbook {
		return nil, fmt.Errorf("%w: save a workbook of more than %d MB as CSV UTF-8", ErrTooLarge, maxWorkbook>>20)
	}
	z, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		return nil, damagedWorkbook(err)
	}
	w := &Workbook{parts: map[string]*zip.File{}, left: min(maxUnpacked, minUnpacked+maxUnpackRatio*int64(len(b)))}
	for _, part := range z.File {
		w.parts[strings.ToLower(part.Name)] = part
	}
	if w.parts["xl/workbook.xml"] == nil {
		return nil, Errorf("the file is an archive, or a workbook that is not .xlsx: unpack it, or save it as .xlsx")
	}
	return w, w.readIndex(ctx)
}

func damagedWorkbook(cause error) error {
	return Errorf("the workbook is damaged or truncated (%.100v): save it again", cause)
}

// spend counts n bytes against the workbook's limit.
func (w *Workbook) spend(n uint64) error {
	if n > uint64(w.left) {
		return fmt.Errorf("%w: the workbook unpacks to too much data; save it as CSV UTF-8", ErrTooLarge)
	}
	w.left -= int64(n)
	return nil
}

// readIndex reads everything but the sheets' cells.
func (w *Workbook) readIndex(ctx context.Context) error {
	var relations struct {
		All []struct {
			ID     string `xml:"Id,attr"`
			Type   string `xml:"Type,attr"`
			Target string `xml:"Target,attr"`
		} `xml:"Relationship"`
	}
	var book struct {
		Properties struct {
			Is1904 bool `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []Sheet `xml:"sheets>sheet"`
	}
	err := w.walk(ctx, "xl/_rels/workbook.xml.rels", func(_ string, decode func(any) error) error { return decode(&relations) })
	if err != nil {
		return err
	}
	if err := w.walk(ctx, "xl/workbook.xml", func(_ string, decode func(any) error) error { return decode(&book) }); err != nil {
		return err
	}
	targets := map[string]string{}
	for _, r := range relations.All {
		target, absolute := strings.CutPrefix(r.Target, "/")
		if !absolute {
			target = path.Join("xl", target)
		}
		targets[r.ID] = target
		switch path.Base(r.Type) {
		case "sharedStrings":
			err = w.readShared(ctx, target)
		case "styles":
			err = w.readStyles(ctx, target)
		}
		if err != nil {
			return err
		}
	}
	w.Sheets, w.is1904 = book.Sheets, book.Properties.Is1904
	for i, s := range w.Sheets {
		if s.Name == "" {
			return damagedWorkbook(errors.New("a sheet has no name"))
		}
		w.Sheets[i].part = targets[s.Relation]
	}
	return nil
}

func (w *Workbook) readShared(ctx context.Context, part string) error {
	w.shared = nil
	size := 0
	return w.walk(ctx, part, func(element string, decode func(any) error) error {
		if element != "si" {
			return nil
		}
		var item richText
		if err := decode(&item); err != nil {
			return err
		}
		text := item.String()
		if size += len(text) + stringOverhead; size > maxSharedBytes {
			return fmt.Errorf("%w: the workbook has more than %d MB of text; save it as CSV UTF-8", ErrTooLarge, maxSharedBytes>>20)
		}
		w.shared = append(w.shared, text)
		return nil
	})
}

func (w *Workbook) readStyles(ctx context.Context, part string) error {
	type format struct {
		ID   int    `xml:"numFmtId,attr"`
		Code string `xml:"formatCode,attr"`
	}
	var custom struct {
		All []format `xml:"numFmt"`
	}
	var styles struct {
		All []format `xml:"xf"`
	}
	err := w.walk(ctx, part, func(element string, decode func(any) error) error {
		switch {
		case len(custom.All)+len(styles.All) > maxWorkbookItems:
			return fmt.Errorf("%w: the workbook has more than %d formats", ErrTooLarge, maxWorkbookItems)
		case element == "numFmts":
			return decode(&custom)
		case element == "cellXfs":
			return decode(&styles)
		}
		return nil
	})
	byID := map[int]numberFormat{}
	for _, f := range custom.All {
		parsed := parseNumberFormat(f.Code)
		parsed.code = f.Code
		byID[f.ID] = parsed
	}
	w.formats = nil
	for _, s := range styles.All {
		f, there := byID[s.ID]
		if !there {
			f = builtInFormat(s.ID)
		}
		w.formats = append(w.formats, f)
	}
	return err
}

// walk calls do for each element of a part. If do calls decode, the element's children are skipped.
func (w *Workbook) walk(ctx context.Context, name string, do func(element string, decode func(any) error) error) error {
	part := w.parts[strings.ToLower(name)]
	if part == nil {
		return damagedWorkbook(fmt.Errorf("%q is missing", name))
	}
	// Package zip fails if a part is longer than it claims. Opening one costs a buffer.
	if err := errors.Join(w.spend(part.UncompressedSize64), w.spend(SniffLen)); err != nil {
		return err
	}
	s, err := Open(ctx, File{Name: name, Open: func(context.Context) (io.ReadCloser, error) { return part.Open() }})
	if err != nil {
		return damagedWorkbook(err)
	}
	defer s.Close()
	d, depth := xml.NewDecoder(s), 0
	for {
		s.limiter.reset()
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return damagedWorkbook(err)
		}
		switch t := token.(type) {
		case xml.Directive:
			return damagedWorkbook(errors.New("it declares a document type"))
		case xml.EndElement:
			depth--
		case xml.StartElement:
			if depth++; depth > maxWorkbookDepth {
				return damagedWorkbook(errors.New("its elements are nested too deeply"))
			}
			err := do(t.Name.Local, func(into any) error {
				depth--
				if err := d.DecodeElement(into, &t); err != nil {
					return damagedWorkbook(err)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
}

// EachRow calls do with the number and the cells of each row that is not empty, up to its last value. It then
// calls merged with the first and last row of each merged range.
func (w *Workbook) EachRow(ctx context.Context, s Sheet, do func(row int, cells []string) error, merged func(first, last int) error) error {
	number := 0
	return w.walk(ctx, s.part, func(element string, decode func(any) error) error {
		if element != "row" && element != "mergeCell" {
			return nil
		}
		var row struct {
			Number int    `xml:"r,attr"`
			Range  string `xml:"ref,attr"`
			Cells  []cell `xml:"c"`
		}
		if err := decode(&row); err != nil {
			return err
		}
		if from, to, isRange := strings.Cut(row.Range, ":"); isRange {
			_, first := splitReference(from)
			_, last := splitReference(to)
			return merged(first, last)
		}
		number = max(number+1, row.Number)
		cells, err := w.texts(row.Cells)
		if err != nil || len(cells) == 0 {
			return err
		}
		return do(number, cells)
	})
}

// texts returns the values of a row's cells by column.
func (w *Workbook) texts(cells []cell) (all []string, err error) {
	column := 0
	w.row = w.row[:0]
	for _, c := range cells {
		if column++; c.Reference != "" {
			column, _ = splitReference(c.Reference)
		}
		if column <= len(all) || column > maxSheetColumns {
			return nil, damagedWorkbook(fmt.Errorf("the cell %.20q is out of place", c.Reference))
		}
		text, err := w.text(c)
		if err != nil {
			return nil, err
		}
		if err := w.spend(uint64(len(text))); err != nil {
			return nil, err
		}
		if strings.TrimSpace(text) == "" {
			continue
		}
		gap := column - 1 - len(all)
		if err := w.spend(uint64(gap * stringOverhead)); err != nil {
			return nil, err
		}
		all = append(append(all, make([]string, gap)...), text)
		w.row = append(append(w.row, make([]cell, gap)...), c)
	}
	return all, nil
}

// ErrNoHeader stops the reading of a sheet that holds no table.
var ErrNoHeader = errors.New("the sheet has no header")

// ErrMerged reports a range of merged cells among the rows.
const ErrMerged = FormatError("a cell is merged with the rows below it, which leaves theirs empty: unmerge it and fill in each row")

// ErrHeadless reports a row that is longer than the header.
func ErrHeadless(cells []string) error {
	return Errorf("the cell %.40q is in a column without a header: give the column one", cells[len(cells)-1])
}

package evaluation

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
	"gatehouse/store/textfile/charset"
)

const maxLabelsSize = 256 << 20 // a million rows of 250 bytes

// labelByFile labels the pictures by a CSV file, and skips those that it does not list.
func (d *Dataset) labelByFile(name, encoding string, files []string) error {
	info, err := os.Stat(name)
	if err == nil && (!info.Mode().IsRegular() || info.Size() > maxLabelsSize) {
		return fmt.Errorf("not a file of at most %d MiB", maxLabelsSize>>20)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return errors.Unwrap(err)
	}
	if d.Pictures, err = parseLabels(text, encoding); err != nil {
		return err
	}
	// Labels that were written on Windows or macOS may differ from a name in case or Unicode form.
	fold := func(file string) string { return strings.ToLower(norm.NFC.String(file)) }
	listed, folded := map[string]bool{}, map[string]string{}
	for _, f := range files {
		listed[f], folded[fold(f)] = false, f
	}
	for i := range d.Pictures {
		p := &d.Pictures[i]
		if _, exists := listed[p.File]; !exists {
			p.File = cmp.Or(folded[fold(p.File)], p.File)
		}
		listed[p.File] = true
	}
	for _, f := range files {
		if !listed[f] {
			d.Skipped = append(d.Skipped, Skipped{f, "not listed in the labels"})
		}
	}
	return nil
}

// parseLabels reads a table with the columns file and person, and optionally group and sex, as a spreadsheet
// saves it.
func parseLabels(file []byte, encoding string) ([]Picture, error) {
	text, err := charset.Decode(file, encoding)
	if undecodable, ok := errors.AsType[*charset.Error](err); ok {
		return nil, fmt.Errorf("line %d: %w; %s", undecodable.Line, err, undecodable.Advice())
	}
	if err != nil {
		return nil, err
	}

	t, err := openLabels(textfile.Decode(text))
	if err != nil {
		return nil, err
	}
	var pictures []Picture
	people := map[string]Picture{}
	rounded := regexp.MustCompile(`^\d([.,]\d+)?E\+\d+$`)
	for {
		row, err := t.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%w; put quotes around the field, and double any quotes inside it", err)
		}
		line, _ := t.FieldPos(0)
		p := Picture{File: t.cell(row, "file"), Person: t.cell(row, "person"), Group: t.cell(row, "group")}
		sex, isSex := ParseSex(t.cell(row, "sex"))
		known := people[p.Person]
		switch {
		case isBlank(row) || t.isHeader(row):
			continue
		case !isBlank(row[min(len(row), t.width):]):
			return nil, fmt.Errorf("line %d has more fields than the header; put quotes around a value that contains %q", line, t.Comma)
		case p.File == "" || p.Person == "":
			return nil, fmt.Errorf("line %d needs a file and a person; complete or remove it", line)
		case rounded.MatchString(p.Person):
			return nil, fmt.Errorf("line %d: a spreadsheet has rounded the person's number to %s; format the column as text and fill it again", line, p.Person)
		case !isSex:
			return nil, fmt.Errorf("line %d: the sex %.40q is unknown; write female, male or other, or leave it empty", line, t.cell(row, "sex"))
		case conflict(known.Group, p.Group) || conflict(known.Sex, sex):
			return nil, fmt.Errorf("line %d: the person %.60q has another group or sex on an earlier line; correct one of them", line, p.Person)
		}
		people[p.Person] = Picture{Group: cmp.Or(known.Group, p.Group), Sex: cmp.Or(known.Sex, sex)}
		p.File = path.Clean(strings.ReplaceAll(p.File, `\`, "/"))
		pictures = append(pictures, p)
	}
	for i, p := range pictures {
		pictures[i].Group, pictures[i].Sex = people[p.Person].Group, people[p.Person].Sex
	}
	return pictures, nil
}

func conflict(a, b string) bool { return a != "" && b != "" && !strings.EqualFold(a, b) }

func isBlank(row []string) bool {
	return !slices.ContainsFunc(row, func(cell string) bool { return cleanCell(cell) != "" })
}

// cleanCell removes surrounding white space, padding, and the Ctrl-Z with which old programs end a file. It
// composes accents, so that one name is one person.
func cleanCell(cell string) string {
	return norm.NFC.String(strings.TrimSpace(strings.Trim(textfile.DropMarks(cell), "\x00\x1a")))
}

// ParseSex returns Female, Male or "" for a cell of a table, and whether the cell names a sex or says that it is unknown.
func ParseSex(cell string) (sex string, ok bool) {
	switch strings.ToLower(cell) {
	case Female, "f", "w", "woman", "women":
		return Female, true
	case Male, "m", "man", "men":
		return Male, true
	case "", "x", "other", "diverse", "unknown", "unspecified", "n/a", "na", "-":
		return "", true
	}
	return "", false
}

// labelTable is a CSV reader that stands after the header.
type labelTable struct {
	*csv.Reader
	width   int
	columns map[string]int
}

// openLabels reads a text up to its header.
func openLabels(text []byte) (*labelTable, error) {
	header, found := table.FirstHeader(text[:min(len(text), table.SniffLen)], func(row table.Header) bool {
		columns := columnsOf(row.Cells)
		_, hasFile := columns["file"]
		_, hasPerson := columns["person"]
		return hasFile && hasPerson
	})
	if !found {
		return nil, errors.New("no header with the columns file and person was found; save the table as CSV, with the header file,person,group,sex")
	}

	rows := table.NewCSVReader(bytes.NewReader(text), header.Comma)
	for range header.Skip + 1 {
		if _, err := rows.Read(); err != nil {
			return nil, err
		}
	}
	rows.LazyQuotes = false
	rows.TrimLeadingSpace = header.Comma != '\t'
	return &labelTable{Reader: rows, columns: columnsOf(header.Cells), width: len(header.Cells)}, nil
}

// columnsOf returns the index of the first column with each name.
func columnsOf(header []string) map[string]int {
	columns := map[string]int{}
	for i, cell := range slices.Backward(header) {
		columns[columnName(cell)] = i
	}
	return columns
}

// isHeader reports whether a row repeats the header, as in files that were joined.
func (t *labelTable) isHeader(row []string) bool {
	return columnName(t.cell(row, "file")) == "file" && columnName(t.cell(row, "person")) == "person"
}

// columnName maps the usual synonyms to a column's name.
func columnName(cell string) string {
	switch name := strings.NewReplacer(" ", "", "_", "", "-", "", `"`, "").Replace(strings.ToLower(cleanCell(cell))); name {
	case "filename", "path", "picture", "image":
		return "file"
	case "personid", "subject", "subjectid", "identity":
		return "person"
	case "gender":
		return "sex"
	default:
		return name
	}
}

func (t *labelTable) cell(row []string, column string) string {
	if i, exists := t.columns[column]; exists && i < len(row) {
		return cleanCell(row[i])
	}
	return ""
}

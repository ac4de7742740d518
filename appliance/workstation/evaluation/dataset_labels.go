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
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/store/textfile"
)

const (
	maxLabelsSize = 256 << 20 // a million rows of 250 bytes
	maxTitleRows  = 20        // rows above the header
)

// labelByFile labels the pictures by a CSV file, and skips those that it does not list.
func (d *Dataset) labelByFile(name string, files []string) error {
	info, err := os.Stat(name)
	if err == nil && (!info.Mode().IsRegular() || info.Size() > maxLabelsSize) {
		return fmt.Errorf("not a file of at most %d MiB", maxLabelsSize>>20)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return errors.Unwrap(err)
	}
	if d.Pictures, err = parseLabels(text); err != nil {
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
func parseLabels(text []byte) ([]Picture, error) {
	text = textfile.Decode(text)
	if !utf8.Valid(text) {
		text = textfile.FromWindows1252(text)
	}

	t, err := openTable(text)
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
		case isBlank(row) || slices.Equal(row, t.header):
			continue
		case !isBlank(row[min(len(row), len(t.header)):]):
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

// table is a CSV reader that stands after the header.
type table struct {
	*csv.Reader
	header  []string
	columns map[string]int
}

// openTable finds the separator and the header.
func openTable(text []byte) (*table, error) {
	for _, separator := range ",;\t|" {
		t := &table{Reader: csv.NewReader(bytes.NewReader(text))}
		t.Comma, t.FieldsPerRecord, t.TrimLeadingSpace = separator, -1, separator != '\t'
		for range maxTitleRows {
			t.header, _ = t.Read() // a malformed row is not the header
			t.columns = map[string]int{}
			for i, cell := range slices.Backward(t.header) {
				t.columns[columnName(cell)] = i
			}
			if t.cell(t.header, "file") != "" && t.cell(t.header, "person") != "" {
				return t, nil
			}
		}
	}
	return nil, errors.New("no header with the columns file and person was found; save the table as CSV, with the header file,person,group,sex")
}

// columnName maps the usual synonyms to a column's name.
func columnName(cell string) string {
	switch name := strings.NewReplacer(" ", "", "_", "", "-", "").Replace(strings.ToLower(cleanCell(cell))); name {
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

func (t *table) cell(row []string, column string) string {
	if i, exists := t.columns[column]; exists && i < len(row) {
		return cleanCell(row[i])
	}
	return ""
}

package table

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// cell is a cell of a sheet.
type cell struct {
	Reference string   `xml:"r,attr"`
	Type      string   `xml:"t,attr"`
	Style     int      `xml:"s,attr"`
	Formula   *string  `xml:"f"`
	Value     string   `xml:"v"`
	Inline    richText `xml:"is"`
}

// richText is a string whose parts may have different fonts.
type richText struct {
	Text string   `xml:"t"`
	Runs []string `xml:"r>t"`
}

var (
	escapedCharacter = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)
	// formatLiteral matches the parts of a number format that are no placeholders.
	formatLiteral = regexp.MustCompile(`"[^"]*"|\[[^\]]*\]|[\\_*].|general|am/pm|;.*`)
)

// String returns the plain text.
func (t richText) String() string {
	return escapedCharacter.ReplaceAllStringFunc(t.Text+strings.Join(t.Runs, ""), func(s string) string {
		code, _ := strconv.ParseUint(s[2:6], 16, 16)
		return string(rune(code))
	})
}

// numberFormat is the part of a cell's format that changes what its number means.
type numberFormat struct {
	date   string // the layout for package time; empty if the number is no date
	digits int    // the length to which leading zeros fill the number
	code   string // the whole format, for shown; empty if it shows the value as it is
}

func builtInFormat(id int) numberFormat {
	switch {
	case id == 17: // mmm-yy, which Excel gives to a typed 1974-08
		return numberFormat{date: "2006-01"}
	case 14 <= id && id <= 16, id == 22, 27 <= id && id <= 31, id == 36, 50 <= id && id <= 58:
		return numberFormat{date: time.DateOnly}
	case id == 0, id == 49: // General, and text
		return numberFormat{}
	}
	codes := map[int]string{1: "0", 2: "0.00", 3: "#,##0", 4: "#,##0.00", 9: "0%", 10: "0.00%", 11: "0.00E+00", 37: "#,##0", 38: "#,##0"}
	return numberFormat{code: cmp.Or(codes[id], fmt.Sprintf("[built-in %d]", id))}
}

func parseNumberFormat(code string) numberFormat {
	code = formatLiteral.ReplaceAllString(strings.ToLower(code), "")
	switch {
	case strings.Contains(code, "d"):
		return numberFormat{date: time.DateOnly}
	case strings.Contains(code, "y") && strings.Contains(code, "m"):
		return numberFormat{date: "2006-01"}
	case strings.Contains(code, "y"):
		return numberFormat{date: "2006"}
	case strings.Trim(code, "0- ") == "":
		return numberFormat{digits: min(strings.Count(code, "0"), 64)}
	}
	return numberFormat{}
}

// text returns a cell's value. What the workbook has lost is spelled so that the row's checks refuse it.
func (w *Workbook) text(c cell) (string, error) {
	switch {
	case c.Type == "inlineStr":
		return c.Inline.String(), nil
	case c.Value == "" && c.Formula != nil && c.Type != "str":
		return "#UNCALCULATED!", nil
	case c.Value == "":
		return "", nil
	case c.Type == "s":
		i, err := strconv.Atoi(c.Value)
		if err != nil || i < 0 || i >= len(w.shared) {
			return "", damagedWorkbook(fmt.Errorf("the text of the cell %.20q is missing", c.Reference))
		}
		return w.shared[i], nil
	case c.Type == "d":
		day, _, _ := strings.Cut(c.Value, "T")
		return day, nil
	case c.Type != "" && c.Type != "n":
		return richText{Text: c.Value}.String(), nil
	}
	n, err := strconv.ParseFloat(c.Value, 64)
	if err != nil {
		return "", damagedWorkbook(fmt.Errorf("the cell %.20q holds no number", c.Reference))
	}
	var f numberFormat
	if c.Style >= 0 && c.Style < len(w.formats) {
		f = w.formats[c.Style]
	}
	return w.number(n, f), nil
}

func (w *Workbook) number(n float64, f numberFormat) string {
	const lastDay = 2_958_465 // 9999-12-31
	if math.Abs(n) >= 1e15 {  // spreadsheets keep 15 digits
		return strconv.FormatFloat(n, 'E', -1, 64)
	}
	if f.date == "" || !(n >= 1 && n <= lastDay) {
		text := strconv.FormatFloat(n, 'f', -1, 64)
		return strings.Repeat("0", max(0, f.digits-len(text))) + text
	}
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	if w.is1904 {
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	} else if n < 61 { // Excel counts a 29 February 1900
		epoch = epoch.AddDate(0, 0, 1)
	}
	text := epoch.AddDate(0, 0, int(n)).Format(f.date)
	if n >= 1900 && n <= 2100 { // a year that was typed into a date cell
		return fmt.Sprintf("%s or the year %d", text, int(n))
	}
	return text
}

// splitReference returns the column and row of a reference such as "B7", both from 1.
func splitReference(reference string) (column, row int) {
	digits := strings.TrimLeft(reference, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")
	for _, letter := range reference[:len(reference)-len(digits)] {
		column = min(column*26+int(letter-'A')+1, maxSheetColumns+1)
	}
	row, _ = strconv.Atoi(digits)
	return column, row
}

package client

import (
	"bufio"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
)

// FileScreening holds the options of ScreenFile.
type FileScreening struct {
	Monitor   bool // keep the customers under monitoring
	Semicolon bool // separate the result's columns by semicolons
	// Progress, if set, is called after each row of the result.
	Progress func(done, total int)
}

// maxSummaryCases limits FileSummary.Cases. The result has all.
const maxSummaryCases = 100

// FileSummary counts the rows of a screened file by their result.
type FileSummary struct {
	Rows        int `json:"rows"`
	Clear       int `json:"clear"`
	Alerts      int `json:"alerts"`
	NotScreened int `json:"not_screened"`
	// NameDiffers counts the rows whose name is wholly different from the one on file under their reference.
	NameDiffers int `json:"name_differs"`
	// Cases holds the open cases of the first 100 rows that have one.
	Cases []string `json:"cases,omitempty"`
	// Columns says how the file's columns were read, and Warnings what suggests that this was not as meant.
	Columns  []api.ListColumn `json:"columns"`
	Warnings []string         `json:"warnings,omitempty"`
}

// ScreenFile screens a file of customers and writes the result to w as CSV. It fails unless the result has a
// row for every customer. Sending the file again is safe, and resumes an enrolment that was interrupted.
func (c *Client) ScreenFile(ctx context.Context, file *File, o FileScreening, w io.Writer) (*FileSummary, error) {
	separator, comma := "comma", ','
	if o.Semicolon {
		separator, comma = "semicolon", ';'
	}
	parts := append([]formPart{{name: "monitor", text: strconv.FormatBool(o.Monitor)}, {name: "separator", text: separator}}, file.parts()...)
	r := newPost("v1", "screenings", "file").withForm(parts...)
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	total, err := strconv.Atoi(resp.Header.Get("Gatehouse-Rows"))
	if err != nil {
		return nil, fmt.Errorf("%w: the header Gatehouse-Rows is missing", ErrAnswer)
	}
	body := &errTrackingReader{r: resp.Body}
	rows := csv.NewReader(bufio.NewReaderSize(io.TeeReader(body, w), 64<<10))
	rows.Comma, rows.ReuseRecord = comma, true
	sum, err := summarise(rows, total, o.Progress)
	sum.Columns, sum.Warnings = parseColumns(resp.Header.Get("Gatehouse-Columns")), resp.Header.Values("Gatehouse-Warning")
	switch {
	case body.err != nil:
		err = c.explainTransportError(ctx, body.err)
	case errors.As(err, new(*csv.ParseError)), err == nil && sum.Rows != total:
		err = ErrAnswer
	default:
		return sum, err
	}
	return sum, fmt.Errorf("the result stops after %d of %d rows; send the file again: %w", sum.Rows, total, err)
}

// parseColumns reads the header Gatehouse-Columns. url.ParseQuery would lose the order.
func parseColumns(text string) (all []api.ListColumn) {
	for pair := range strings.SplitSeq(text, "&") {
		escaped, field, found := strings.Cut(pair, "=")
		header, err := url.QueryUnescape(escaped)
		if !found || err != nil {
			continue
		}
		c := api.ListColumn{Header: header}
		if field != "" {
			c.Field = &field
		}
		all = append(all, c)
	}
	return all
}

// summarise reads a result to its end and counts its rows.
func summarise(rows *csv.Reader, total int, progress func(done, total int)) (*FileSummary, error) {
	sum := &FileSummary{}
	row, err := rows.Read()
	column, differs := slices.Index(row, "result"), slices.Index(row, "name_differs")
	opened := slices.Index(row, "case")
	for err == nil && column >= 0 {
		if row, err = rows.Read(); err != nil {
			break
		}
		switch sum.Rows++; row[column] {
		case "clear":
			sum.Clear++
		case "alert":
			sum.Alerts++
		default:
			sum.NotScreened++
		}
		if differs >= 0 && row[differs] != "" {
			sum.NameDiffers++
		}
		if opened >= 0 && row[opened] != "" && len(sum.Cases) < maxSummaryCases && !slices.Contains(sum.Cases, row[opened]) {
			sum.Cases = append(sum.Cases, row[opened])
		}
		if progress != nil {
			progress(sum.Rows, total)
		}
	}
	if err == io.EOF {
		err = nil
	}
	return sum, err
}

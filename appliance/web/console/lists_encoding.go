package console

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/textfile/charset"
	"gatehouse/ui"
)

const (
	encodingTitle = "Choose the encoding"
	// A preview has up to previewCells cells of previewLength characters, which is enough to recognise names.
	previewCells  = 5
	previewLength = 60
)

// offeredEncodings returns those in which Windows, DOS and old Macs save CSV. The API takes any other by its name.
func offeredEncodings() []ui.EncodingChoice {
	return []ui.EncodingChoice{
		{Name: "Windows-1252", Script: "Western European"},
		{Name: "Windows-1250", Script: "Central European"},
		{Name: "Windows-1251", Script: "Cyrillic"},
		{Name: "Windows-1253", Script: "Greek"},
		{Name: "Windows-1254", Script: "Turkish"},
		{Name: "Windows-1255", Script: "Hebrew"},
		{Name: "Windows-1256", Script: "Arabic"},
		{Name: "Windows-1257", Script: "Baltic"},
		{Name: "Windows-1258", Script: "Vietnamese"},
		{Name: "Windows-874", Script: "Thai"},
		{Name: "Shift_JIS", Script: "Japanese"},
		{Name: "EUC-KR", Script: "Korean"},
		{Name: "GB18030", Script: "Simplified Chinese"},
		{Name: "Big5", Script: "Traditional Chinese"},
		{Name: "ISO-8859-2", Script: "Central European, Unix"},
		{Name: "CP850", Script: "Western European, DOS"},
		{Name: "CP866", Script: "Cyrillic, DOS"},
		{Name: "Macintosh", Script: "Western European, Mac"},
	}
}

// refusedFile is an upload that can be tried again.
type refusedFile interface {
	Open(context.Context) (io.ReadCloser, error)
	Carry(context.Context) (string, error)
}

// needsEncoding reports whether a refused upload leads to the page that offers encodings.
func needsEncoding(refusal error) bool {
	undecodable, ok := errors.AsType[*charset.Error](refusal)
	return ok && !undecodable.IsMarked
}

// askForEncoding shows cells of a refused file in each encoding that can decode them. It selects none, because only a
// person can tell which is right.
func (v *requestContext) askForEncoding(step ui.UploadStep, file refusedFile, refusal error) error {
	r, err := file.Open(v.ctx())
	if err != nil {
		return err
	}
	defer r.Close()
	cells := undecodableCells(r)

	page := &ui.Encodings{UploadStep: step}
	for _, choice := range offeredEncodings() {
		if choice.Preview = previewIn(choice.Name, cells); choice.Preview != nil {
			page.Choices = append(page.Choices, choice)
		}
	}
	advice := "save the file as .xlsx or CSV UTF-8, and choose it again"
	if len(page.Choices) > 0 {
		advice = "choose the encoding in which the cells below are spelled correctly, or " + advice
		if page.Carried, err = file.Carry(v.ctx()); err != nil {
			return err
		}
	}

	if shown, ok := errors.AsType[*problem.Problem](refusal); ok {
		shown.Next = advice // in place of the advice for programs
	}
	return v.renderStep(encodingTitle, page, refusal)
}

// undecodableCells returns the first different cells of a table that are not UTF-8. It splits only at bytes that are no
// part of a character in any of offeredEncodings.
func undecodableCells(r io.Reader) (cells []string) {
	scanner := bufio.NewScanner(r)
	scanner.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if end := bytes.IndexAny(data, ",;\t\r\n"); end >= 0 {
			return end + 1, data[:end], nil
		}
		return bufio.ScanLines(data, atEOF)
	})

	for len(cells) < previewCells && scanner.Scan() { // an error only shortens the preview
		if !utf8.Valid(scanner.Bytes()) && !slices.Contains(cells, scanner.Text()) {
			cells = append(cells, scanner.Text())
		}
	}
	return cells
}

// previewIn returns cells as an encoding reads them, or nil if they are no text in it.
func previewIn(encoding string, cells []string) (preview []string) {
	for _, cell := range cells {
		text, err := charset.Decode([]byte(cell), encoding)
		if err != nil || bytes.ContainsFunc(text, unicode.IsControl) {
			return nil
		}
		preview = append(preview, fmt.Sprintf("%.*s", previewLength, bytes.Trim(text, `" `)))
	}
	return preview
}

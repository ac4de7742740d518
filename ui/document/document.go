// Package document renders reports for readers outside the bank, as PDF and as one self-contained HTML file.
//
// A Document says what a report contains, not how it looks. Every string in it is plain text: markup has no
// effect, a line feed starts a new line, and control characters and bidi overrides are shown by their code points.
//
// A PDF file is made in steps: layout turns blocks into rows, with texts from shaper and wrap; paginator draws the
// rows on pages; file writes the objects. Shaping is that of go-text/typesetting, and TrueType subsetting that
// of tdewolff/font.
//
// The package writes the objects and CFF subsets itself, because a writer must place shaped glyphs, keep their text
// and embed the CFF fonts that are usual for Chinese, Japanese and Korean. tdewolff/canvas drops the offsets of marks,
// derives a glyph's text from the font's character map, and imports a module without a licence file (srwiley/scanx)
// and one under the LGPL (benoitkugler/textprocessing). go-pdf/fpdf, signintech/gopdf and pdfcpu draw characters
// rather than shaped glyphs, and refuse CFF fonts. PDFium cannot write bookmarks or a title.
package document

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/text/language"
)

// Document is a report.
type Document struct {
	// Title heads the first page and names the file in a viewer. Subtitle stands below it.
	Title, Subtitle string
	// Issuer is the organisation that hands the document over. It stands in the header of every page.
	Issuer string
	// Reference identifies the document in the header of every page, such as the id of a session.
	Reference string
	// Footer stands beside the page number, such as "Confidential: contains personal data".
	Footer string
	// Language is a BCP 47 tag. The default is "en".
	Language string
	// Created is the date in the file's metadata.
	Created time.Time
	// Summary stands between the title and the first section.
	Summary  []Block
	Sections []Section
}

// language returns the document's language as a well-formed tag.
func (d *Document) language() string {
	tag, err := language.Parse(d.Language)
	if err != nil {
		return "en"
	}
	return tag.String()
}

// Section is a numbered part of a document.
type Section struct {
	Title string
	// NewPage starts the section at the top of a page.
	NewPage bool
	Blocks  []Block
}

// Block is a Heading, a Paragraph, a Notice, Facts, a Grid, a Table or Pictures.
type Block interface{ kind() string }

// Tone colours a text by what it means. Colour never stands alone, so the words must say the same.
type Tone string

// The tones. The zero value is ordinary text.
const (
	Muted   Tone = "muted"
	Good    Tone = "good"
	Warning Tone = "warning"
	Bad     Tone = "bad"
)

// Text is a value in a list of facts or in a table.
type Text struct {
	Value string
	// Note stands below the value, small and muted.
	Note string
	Tone Tone
	// Code sets the value in a fixed-width font, for ids, hashes and machine-readable zones.
	Code bool
}

// Plain returns ordinary text.
func Plain(value string) Text { return Text{Value: value} }

// Code returns text in a fixed-width font.
func Code(value string) Text { return Text{Value: value, Code: true} }

// Heading is a title within a section. It stays on the same page as the start of the next block.
type Heading string

// Paragraph is running text.
type Paragraph string

// Notice is a box that draws the eye, such as the outcome of a verification.
type Notice struct {
	Tone        Tone
	Title, Text string
}

// Facts is a list of labelled values.
type Facts []Fact

// Fact is a labelled value.
type Fact struct {
	Label string
	Text  Text
}

// Grid sets facts side by side, each below its label if it has one. It takes less room than Facts.
type Grid struct {
	Columns int // from 1 to 4
	Facts   Facts
	// Fine is small print without rules, for evidence that is looked up rather than read.
	Fine bool
}

// Table is a table whose head is repeated on every page. The widths of its columns follow from their contents.
type Table struct {
	Columns []Column
	Rows    [][]Text
	// Empty is shown instead of a table without rows. The default is "None."
	Empty string
}

func (t Table) emptyText() string { return cmp.Or(t.Empty, "None.") }

// allColumns returns at least one column, and adds untitled ones if a row is too long, so that no text is lost.
func (t Table) allColumns() []Column {
	n := max(len(t.Columns), 1)
	for _, r := range t.Rows {
		n = max(n, len(r))
	}
	return slices.Concat(t.Columns, make([]Column, n-len(t.Columns)))
}

// Column is a column of a table.
type Column struct {
	Title string
	// Numeric aligns the column to the right.
	Numeric bool
}

// Pictures are shown side by side, in as many rows as they need.
type Pictures []Picture

// Picture is a picture with its caption.
type Picture struct {
	// Data is an upright JPEG or PNG file; Exif orientation is not applied. A large picture is scaled down.
	// If Data is empty or damaged, an empty frame is shown, and Note should say why.
	Data          []byte
	Caption, Note string
	// Small pictures stand five in a row, unless one of the others is large.
	Small bool
}

func (Heading) kind() string   { return "heading" }
func (Paragraph) kind() string { return "paragraph" }
func (Notice) kind() string    { return "notice" }
func (Facts) kind() string     { return "facts" }
func (Grid) kind() string      { return "grid" }
func (Table) kind() string     { return "table" }
func (Pictures) kind() string  { return "pictures" }

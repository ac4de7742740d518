package document

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"time"

	"gatehouse/ui/printable"
)

//go:embed document.html
var htmlTemplate string

//go:embed document.css
var htmlStyle string

// HTML writes d as one file that loads nothing and runs no script. It uses the reader's fonts.
func HTML(ctx context.Context, w io.Writer, d *Document) error {
	t, err := template.New("document").Funcs(template.FuncMap{
		// Each block checks the context, so that an abandoned request ends early.
		"kind":    func(b Block) (string, error) { return b.kind(), ctx.Err() },
		"number":  func(i int) int { return i + 1 },
		"oneLine": oneLine, "lines": htmlLines, "photo": newPhoto, "source": dataURL,
		"columns": Table.allColumns, "empty": Table.emptyText, "perRow": Pictures.perRow,
	}).Parse(htmlTemplate)
	if err != nil {
		return err
	}
	css := printable.Style() + htmlStyle
	sum := sha256.Sum256([]byte(css))
	created := ""
	if !d.Created.IsZero() {
		created = d.Created.UTC().Format(time.RFC3339)
	}
	err = t.Execute(w, map[string]any{"D": d, "Language": d.language(), "Created": created, "Style": template.CSS(css),
		"Policy": "default-src 'none'; img-src data:; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"})
	if err != nil {
		return fmt.Errorf("writing the HTML file: %w", err)
	}
	return nil
}

// htmlLine is a paragraph of a text, whose direction does not affect its neighbours.
type htmlLine struct {
	RightToLeft bool
	Parts       []htmlPart
}

type htmlPart struct {
	Text    string
	Flagged bool
}

func htmlLines(text any) (lines []htmlLine) {
	for _, p := range paragraphs(fmt.Sprint(text)) {
		l := htmlLine{RightToLeft: isRightToLeft(p)}
		runes, flagged := reveal(p, anyRune)
		for start, end := 0, 0; start < len(runes); start = end {
			for end < len(runes) && flagged[end] == flagged[start] {
				end++
			}
			l.Parts = append(l.Parts, htmlPart{string(runes[start:end]), flagged[start]})
		}
		lines = append(lines, l)
	}
	return lines
}

func dataURL(p *photo) template.URL {
	return template.URL("data:image/jpeg;base64," + base64.StdEncoding.EncodeToString(p.jpeg))
}

package site

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"html/template"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	tableast "github.com/yuin/goldmark/extension/ast"

	"gatehouse/appliance/base/manual"
)

//go:embed page.html manual.css page.js search.js
var files embed.FS

const (
	searchFile = "search.html"
	// A page gets a contents list from minSections sections and minBytes of source, which is about two screens.
	minSections = 3
	minBytes    = 4000
)

var (
	consoleTokens = regexp.MustCompile(`(?s):root \{.*?\n\}\n`)
	tableStart    = regexp.MustCompile(`<table\b`)
	figure        = regexp.MustCompile(`<p>(<img [^>]*>)</p>`)
)

// view is the data of page.html.
type view struct {
	Title, Version string
	Root           string // the relative URL of the site's root, with its slash
	Source         string
	Groups         []groupView
	Contents       []linkView
	Body           template.HTML
	Moves          []moveView
	IsSearch       bool
}

type groupView struct {
	Title string
	Open  bool
	Links []linkView
}

type linkView struct {
	Label, URL string
	Here       bool
}

// writeAssets adds the style sheet, which starts with the console's colours and sizes, the icon and the scripts.
func (b *builder) writeAssets() error {
	console, err1 := fs.ReadFile(b.Repository, "ui/console.css")
	mark, err2 := fs.ReadFile(b.Repository, "ui/mark.svg")
	style, err3 := files.ReadFile("manual.css")
	script, err4 := files.ReadFile("page.js")
	search, err5 := files.ReadFile("search.js")
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		return err
	}
	tokens := consoleTokens.Find(console)
	if tokens == nil {
		return errors.New("ui/console.css has no :root block with its tokens")
	}
	b.addSiteFile("manual.css", slices.Concat(tokens, style))
	b.addSiteFile("mark.svg", mark)
	b.addSiteFile("page.js", script)
	b.addSiteFile("search.js", search)
	return nil
}

func (b *builder) writePages(groups []group) error {
	layout, err := template.ParseFS(files, "page.html")
	if err != nil {
		return err
	}
	write := func(name string, v view) error {
		v.Version, v.Root, v.Groups = b.Version, strings.Repeat("../", strings.Count(name, "/")), groupViews(groups, name)
		var out bytes.Buffer
		err := layout.Execute(&out, v)
		b.addSiteFile(name, out.Bytes())
		return err
	}
	for _, p := range b.pages {
		body, err := p.render()
		if err == nil {
			err = write(manual.SiteFile(p.source), view{Title: p.title, Source: p.source, Contents: p.contents(), Body: body, Moves: b.moveViews(p.source)})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.source, err)
		}
	}
	for _, source := range b.formerPages() {
		if err := write(manual.SiteFile(source), view{Title: "Moved", Body: "<h1>Moved</h1>\n", Moves: b.moveViews(source)}); err != nil {
			return fmt.Errorf("%s: %w", source, err)
		}
	}
	return write(searchFile, view{Title: "Search", IsSearch: true})
}

// groupViews returns the navigation as the site's file here shows it.
func groupViews(groups []group, here string) (all []groupView) {
	for _, g := range groups {
		v := groupView{Title: g.title}
		for _, e := range g.entries {
			to := manual.SiteFile(e.source)
			v.Links, v.Open = append(v.Links, linkView{e.label, relativeURL(here, to, ""), to == here}), v.Open || to == here
		}
		all = append(all, v)
	}
	return all
}

// contents returns the links to the second-level sections of a long page.
func (p *page) contents() (all []linkView) {
	for _, s := range p.sections {
		if s.level == 2 {
			all = append(all, linkView{Label: s.Title, URL: "#" + s.Anchors[0]})
		}
	}
	if len(all) < minSections || len(p.content) < minBytes {
		return nil
	}
	return all
}

// render returns the body of a page. Text is escaped by then, so the tags that it replaces are the renderer's own.
func (p *page) render() (template.HTML, error) {
	body := string(p.content)
	if p.tree != nil {
		for _, n := range descendants(p.tree) {
			if n.Kind() == tableast.KindTable {
				p.labelCells(n)
			}
			if h, ok := n.(*ast.Heading); ok && h.Level > 1 {
				id, _ := h.AttributeString("id")
				h.AppendChild(h, verbatim(`<a class="anchor" href="#`+html.EscapeString(string(id.([]byte)))+`" aria-label="Link to this section"></a>`))
			}
		}
		var b strings.Builder
		if err := newMarkdown().Renderer().Render(&b, p.content, p.tree); err != nil {
			return "", err
		}
		body = b.String()
	}
	// What may scroll sideways must be reachable by keyboard.
	tables := 0
	body = tableStart.ReplaceAllStringFunc(body, func(tag string) string {
		tables++
		return fmt.Sprintf(`<div class="scroll" role="group" aria-label="Table %d" tabindex="0">%s`, tables, tag)
	})
	body = figure.ReplaceAllString(body, `<div class="scroll" role="group" aria-label="Figure" tabindex="0">$1</div>`)
	return template.HTML(strings.NewReplacer("</table>", "</table></div>", "<pre>", `<pre tabindex="0">`, "<th></th>", "<td></td>").Replace(body)), nil
}

// labelCells lets a phone show each row of a wide table with long texts as a block. As columns, the texts would lie
// outside the screen, and make the visible part of their rows tall and blank.
func (p *page) labelCells(table ast.Node) {
	const minColumns, minText = 4, 30
	rows := children(table)
	head := children(rows[0])
	isLong := func(n ast.Node) bool {
		return n.Kind() == tableast.KindTableCell && n.PreviousSibling() != nil && len(p.plainText(n)) >= minText
	}
	if len(head) < minColumns || !slices.ContainsFunc(descendants(table), isLong) {
		return
	}
	table.SetAttributeString("class", []byte("wide"))
	for _, row := range rows[1:] {
		for i, cell := range children(row) {
			if label := p.plainText(head[i]); i > 0 && label != "" {
				cell.SetAttributeString("data-label", []byte(label))
			}
		}
	}
}

// writeSearchIndex adds the text of all sections, as search.ts reads it. It is a script, because a page that was
// opened from a folder may not fetch files.
func (b *builder) writeSearchIndex() error {
	type indexed struct {
		URL   string `json:"url"`
		Page  string `json:"page"`
		Title string `json:"title"`
		Text  string `json:"text"`
	}
	all := []indexed{}
	for _, p := range b.pages {
		for _, s := range p.sections {
			all = append(all, indexed{relativeURL(searchFile, manual.SiteFile(p.source), s.Anchors[0]), p.title, s.Title, s.text})
		}
	}
	list, err := json.Marshal(all)
	b.addSiteFile("search-index.js", fmt.Appendf(nil, "var manualSections = %s;\n", list))
	return err
}

package site

import (
	"bytes"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"

	"gatehouse/appliance/base/manual"
)

var (
	anchorTag   = regexp.MustCompile(`^<a id="([\w.-]+)">$`)
	commentOnly = regexp.MustCompile(`(?s)^\s*<!--.*-->\s*$`)
)

// page is a parsed page of the manual.
type page struct {
	source   string // path in the repository
	title    string
	content  []byte
	tree     ast.Node // nil for the API reference, whose content is HTML
	sections []*section
	anchors  []string
	links    []link
	faults   []string
}

// section is a heading with the plain text up to the next one.
type section struct {
	manual.Section
	level int
	text  string
}

// link is a link or an image.
type link struct {
	node   ast.Node
	label  string
	group  string // the second-level heading above it
	target string // the source that it leads to, once it is resolved
}

func newMarkdown() goldmark.Markdown {
	// The default for a column's alignment is a style attribute, which the Content-Security-Policy forbids.
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	return goldmark.New(goldmark.WithExtensions(tables, extension.Strikethrough))
}

// Anchors returns the explicit anchors of a Markdown page, and those that GitHub derives from its headings.
func Anchors(markdown []byte) []string { return parseMarkdown("", markdown).anchors }

// parseMarkdown parses a page, gives its headings their anchors, and disarms its raw HTML.
func parseMarkdown(source string, content []byte) *page {
	p := &page{source: source, content: content, tree: newMarkdown().Parser().Parse(text.NewReader(content))}
	var (
		group    string
		derived  []string // anchors of headings
		explicit []string // anchors that have no section yet
	)
	for _, block := range children(p.tree) {
		words := p.plainText(block)
		for _, n := range descendants(block) {
			switch n := n.(type) {
			case *ast.Heading:
				title := p.plainText(n)
				anchor := uniqueAnchor(title, derived)
				derived = append(derived, anchor)
				n.SetAttributeString("id", []byte(anchor))
				p.openSection(n, title, anchor)
				if n.Level == 2 {
					group = title
				}
			case *ast.Link, *ast.Image, *ast.AutoLink:
				p.links = append(p.links, link{node: n, label: p.plainText(n), group: group})
			case *ast.RawHTML, *ast.HTMLBlock:
				if anchor := p.replaceHTML(n); anchor != "" {
					explicit = append(explicit, anchor)
				}
			}
		}
		if words == "" || len(p.sections) == 0 { // anchors on a line of their own belong to what follows
			continue
		}
		s := p.sections[len(p.sections)-1]
		s.Anchors, explicit = append(s.Anchors, explicit...), nil
		if block.Kind() != ast.KindHeading {
			s.text += words + " "
		}
	}
	for _, s := range p.sections {
		p.anchors = append(p.anchors, s.Anchors...)
	}
	p.anchors = append(p.anchors, explicit...)
	if len(p.sections) == 0 || p.sections[0].level != 1 {
		p.title, p.faults = source, append(p.faults, "the page does not start with a title")
	} else {
		p.title = p.sections[0].Title
	}
	return p
}

// openSection starts the section of a heading, and ends those that are not above it.
func (p *page) openSection(h *ast.Heading, title, anchor string) {
	start := max(0, h.Pos())
	if h.Lines().Len() > 0 {
		start = bytes.LastIndexByte(p.content[:h.Lines().At(0).Start], '\n') + 1
	}
	for _, s := range p.sections {
		if s.level >= h.Level {
			s.End = min(s.End, start)
		}
	}
	opened := manual.Section{Title: title, Anchors: []string{anchor}, Start: start, End: len(p.content)}
	p.sections = append(p.sections, &section{Section: opened, level: h.Level})
}

// uniqueAnchor derives a heading's anchor as GitHub does: lower case, hyphens for spaces, no other punctuation, and a
// number if the anchor is taken.
func uniqueAnchor(title string, taken []string) string {
	base := strings.Map(func(r rune) rune {
		switch {
		case r == ' ', r == '-':
			return '-'
		case unicode.In(r, unicode.L, unicode.M, unicode.Nd, unicode.Nl, unicode.Pc):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
	anchor := base
	for i := 1; slices.Contains(taken, anchor); i++ {
		anchor = fmt.Sprintf("%s-%d", base, i)
	}
	return anchor
}

// replaceHTML keeps an explicit anchor and returns its name. It drops comments, and turns any other HTML into text.
func (p *page) replaceHTML(n ast.Node) (anchor string) {
	var raw string
	switch n := n.(type) {
	case *ast.RawHTML:
		raw = string(n.Segments.Value(p.content))
	case *ast.HTMLBlock:
		if raw = string(n.Lines().Value(p.content)); n.HasClosure() {
			raw += string(n.ClosureLine.Value(p.content))
		}
	}
	out := ""
	if m := anchorTag.FindStringSubmatch(raw); m != nil {
		anchor, out = m[1], raw+"</a>"
	} else if raw != "</a>" && !commentOnly.MatchString(raw) {
		out = html.EscapeString(raw)
		p.faults = append(p.faults, fmt.Sprintf("raw HTML %.40q: write Markdown, or put it into backquotes", raw))
	}
	n.Parent().ReplaceChild(n.Parent(), n, verbatim(out))
	return anchor
}

// verbatim returns a node that is rendered as the given HTML.
func verbatim(markup string) ast.Node {
	s := ast.NewString([]byte(markup))
	s.SetCode(true)
	return s
}

// plainText returns the text that a reader sees of a node, on one line.
func (p *page) plainText(n ast.Node) string {
	var b bytes.Buffer
	for _, n := range descendants(n) {
		if n.Type() == ast.TypeBlock {
			b.WriteByte(' ')
		}
		switch n := n.(type) {
		case *ast.Text:
			if value := n.Value(p.content); n.IsRaw() {
				b.Write(value)
			} else {
				b.WriteString(html.UnescapeString(string(util.UnescapePunctuations(value))))
			}
			if n.SoftLineBreak() || n.HardLineBreak() {
				b.WriteByte(' ')
			}
		case *ast.AutoLink:
			b.Write(n.Label(p.content))
		case *ast.FencedCodeBlock, *ast.CodeBlock:
			b.Write(n.Lines().Value(p.content))
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// children returns a list, so that the caller may change the tree.
func children(n ast.Node) (all []ast.Node) {
	for c := n.FirstChild(); c != nil; c = c.NextSibling() {
		all = append(all, c)
	}
	return all
}

// descendants returns n and all nodes below it, in the order of the page.
func descendants(n ast.Node) []ast.Node {
	all := []ast.Node{n}
	for _, c := range children(n) {
		all = append(all, descendants(c)...)
	}
	return all
}

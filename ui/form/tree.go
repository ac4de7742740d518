package form

import (
	"bytes"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// node is an element or a text. Unlike the nodes of package html, it keeps its source, so that what is not changed is
// written as the template wrote it.
type node struct {
	tag        string // empty for a text
	attributes []html.Attribute
	text       string
	start, end string // the source of the tags; start is empty once an attribute has changed
	parent     *node
	children   []*node
}

// parse returns a page's root, and all its elements in their order.
func parse(page []byte) (root *node, elements []*node) {
	root = &node{}
	open := root
	for z := html.NewTokenizer(bytes.NewReader(page)); z.Next() != html.ErrorToken; {
		source := string(z.Raw())
		token := z.Token()
		n := &node{start: source, parent: open}
		switch token.Type {
		case html.EndTagToken:
			if closed := open.closest(token.Data); closed != nil {
				closed.end = source
				open = closed.parent
				continue
			}
		case html.StartTagToken, html.SelfClosingTagToken:
			n.tag = token.Data
			n.attributes = token.Attr
			elements = append(elements, n)
		case html.TextToken:
			n.text = token.Data
		}

		open.children = append(open.children, n)
		if token.Type == html.StartTagToken && !slices.Contains([]string{"input", "img", "br", "hr", "meta", "link"}, n.tag) {
			open = n
		}
	}
	return root, elements
}

func (n *node) write(b *bytes.Buffer) {
	b.WriteString(n.start)
	if n.start == "" && n.tag != "" {
		b.WriteString("<" + n.tag)
		for _, a := range n.attributes {
			b.WriteString(" " + a.Key)
			if a.Val != "" || a.Key == "value" {
				b.WriteString(`="` + html.EscapeString(a.Val) + `"`)
			}
		}
		b.WriteString(">")
	}
	for _, child := range n.children {
		child.write(b)
	}
	b.WriteString(n.end)
}

// markup returns a node that is written as format, with each %s replaced by a text, escaped.
func markup(format string, texts ...string) *node {
	var b strings.Builder
	for i, part := range strings.Split(format, "%s") {
		if i > 0 {
			b.WriteString(html.EscapeString(texts[i-1]))
		}
		b.WriteString(part)
	}
	return &node{start: b.String()}
}

func (n *node) index(attribute string) int {
	return slices.IndexFunc(n.attributes, func(a html.Attribute) bool { return a.Key == attribute })
}

func (n *node) has(attribute string) bool { return n.index(attribute) >= 0 }

func (n *node) get(attribute string) string {
	if i := n.index(attribute); i >= 0 {
		return n.attributes[i].Val
	}
	return ""
}

func (n *node) set(attribute, value string) {
	n.start = ""
	if i := n.index(attribute); i >= 0 {
		n.attributes[i].Val = value
		return
	}
	n.attributes = append(n.attributes, html.Attribute{Key: attribute, Val: value})
}

// toggle adds or removes an attribute that has no value.
func (n *node) toggle(attribute string, on bool) {
	i := n.index(attribute)
	if on && i < 0 {
		n.set(attribute, "")
	}
	if !on && i >= 0 {
		n.start = ""
		n.attributes = slices.Delete(n.attributes, i, i+1)
	}
}

// closest returns the node or its nearest ancestor with a tag, or nil.
func (n *node) closest(tag string) *node {
	for n != nil && n.tag != tag {
		n = n.parent
	}
	return n
}

// below returns the node's descendants with a tag.
func (n *node) below(tag string) (all []*node) {
	for _, child := range n.children {
		if child.tag == tag {
			all = append(all, child)
		}
		all = append(all, child.below(tag)...)
	}
	return all
}

func (n *node) insertAfter(next *node) {
	siblings := n.parent.children
	n.parent.children = slices.Insert(siblings, slices.Index(siblings, n)+1, next)
}

// reveal opens the details around a node.
func (n *node) reveal() {
	for d := n.closest("details"); d != nil; d = d.parent.closest("details") {
		d.toggle("open", true)
	}
}

// words returns the text of a label, without its controls, keys and styled remarks.
func (n *node) words() string {
	text := n.text
	for _, child := range n.children {
		isPlain := slices.Contains([]string{"", "span", "bdi", "b"}, child.tag) && !child.has("class")
		if isPlain {
			text += " " + child.words()
		}
	}
	return strings.Join(strings.Fields(text), " ")
}

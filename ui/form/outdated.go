package form

import (
	"slices"
	"strings"
)

// This file has what happens to input whose page has changed since it was entered.

// entriesKey names the entry of shownField that has the digests of the page's elements with data-entry.
const entriesKey = ownPrefix + "entries"

// digests returns the digest of each value, so that hasDigest can tell whether one was among them.
func digests(values []string) string {
	var b strings.Builder
	for _, value := range values {
		b.WriteString(digest([]string{value}))
	}
	return b.String()
}

func hasDigest(all, value string) bool {
	for rest := all; len(rest) >= digestSize; rest = rest[digestSize:] {
		if strings.HasPrefix(rest, digest([]string{value})) {
			return true
		}
	}
	return false
}

// merge returns the values of a group of boxes. Only a box that the user has changed is taken from the input.
func (c *control) merge(in *Input) (values []string) {
	shown := in.shown.Get(c.name)
	if c.elements[0].get("type") != "checkbox" || len(shown) <= digestSize {
		return in.Values[c.name]
	}
	for _, n := range c.elements {
		isTicked := slices.Contains(in.Values[c.name], valueOf(n))
		if isTicked == hasDigest(shown[1+digestSize:], valueOf(n)) {
			isTicked = n.has("checked")
		}
		if isTicked {
			values = append(values, valueOf(n))
		}
	}
	return values
}

// isAnswer reports whether a control is a choice that the page had left open. Unlike a setting, it is about what was seen.
func (in *Input) isAnswer(c *control) bool {
	return strings.HasPrefix(in.shown.Get(c.name), choiceKind+digest(nil))
}

// askAgain leaves a control as it is, and says what the user had chosen.
func (d *document) askAgain(c *control, values []string) {
	var chosen []string
	for _, n := range c.elements {
		for _, option := range n.below("option") {
			if slices.Contains(values, valueOf(option)) {
				chosen = append(chosen, option.words())
			}
		}
		if isBox(n) && slices.Contains(values, valueOf(n)) {
			chosen = append(chosen, d.label(&control{name: valueOf(n), elements: []*node{n}}))
		}
	}
	if len(chosen) > 0 {
		c.annotate(markup(`<span class="error">You had chosen “<bdi>%s</bdi>”. Choose again if it still applies.</span>`, strings.Join(chosen, "”, “")))
	}
}

// showChanges says which controls of a form have another value than the user saw. It must run before the form is filled.
func (d *document) showChanges(f *pageForm, in *Input) {
	for _, c := range f.controls {
		shown, kind := in.shown.Get(c.name), c.kind()
		if (kind != textKind && kind != choiceKind) || shown == "" || strings.HasPrefix(shown, kind+digest(c.values())) {
			continue
		}
		remark := markup(`<span class="hint">This has changed.</span>`)
		if kind == textKind && in.Edited(c.name) {
			remark = markup(`<span class="hint">This has changed. Your input would replace “<bdi>%s</bdi>”.</span>`, strings.Join(c.values(), ", "))
		}
		c.annotate(remark)
		d.mistakes.children = append(d.mistakes.children, markup(`<li>Changed: %s</li>`, d.label(c)))
	}
}

// showNewEntries lists the entries of the page's history that the user has not seen.
func (d *document) showNewEntries(in *Input) {
	for _, entry := range d.entries {
		if in.shown.Has(entriesKey) && !hasDigest(strings.TrimPrefix(in.shown.Get(entriesKey), entriesKind), entry) {
			d.mistakes.children = append(d.mistakes.children, markup(`<li>New: <bdi>%s</bdi></li>`, entry))
		}
	}
}

// content returns all text below a node, with a space around each part that is set apart from its line.
func (n *node) content() string {
	text := n.text
	for _, child := range n.children {
		text += child.content()
	}
	if n.has("class") || slices.Contains([]string{"p", "blockquote", "time"}, n.tag) {
		return " " + text + " "
	}
	return text
}

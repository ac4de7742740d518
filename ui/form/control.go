package form

import (
	"cmp"
	"slices"
	"strings"
)

// control holds the elements of a form that share a name.
type control struct {
	name     string
	elements []*node
}

// kind returns how the control's input is kept. That of a file is "file", and that of a hidden field "hidden".
func (c *control) kind() string {
	first := c.elements[0]
	switch kind := first.get("type"); {
	case kind == "file" || kind == "hidden":
		return kind
	case first.has("hidden") || first.has("readonly") || first.has("disabled"): // the page has set it, not the user
		return "hidden"
	case kind == "password" || first.get("autocomplete") == "one-time-code":
		return secretKind
	case first.tag == "select" || isBox(first):
		return choiceKind
	}
	return textKind
}

func isBox(n *node) bool { return n.get("type") == "checkbox" || n.get("type") == "radio" }

// valueOf returns what an element sends if it is filled in, ticked or selected.
func valueOf(n *node) string {
	switch {
	case n.tag == "textarea" && len(n.children) > 0:
		return strings.TrimPrefix(n.children[0].text, "\n") // HTML ignores a first line break
	case n.has("value"):
		return n.get("value")
	case isBox(n):
		return "on"
	}
	return n.words()
}

// values returns what the control sends if the user leaves it alone.
func (c *control) values() (all []string) {
	for _, n := range c.elements {
		if options := n.below("option"); len(options) > 0 {
			n = options[max(0, slices.IndexFunc(options, func(o *node) bool { return o.has("selected") }))]
		}
		if !isBox(n) || n.has("checked") {
			all = append(all, valueOf(n))
		}
	}
	return all
}

// fill sets the control to submitted values.
func (c *control) fill(values []string) {
	for i, n := range c.elements {
		switch {
		case isBox(n):
			n.toggle("checked", slices.Contains(values, valueOf(n)))
		case i >= len(values):
		case n.tag == "select":
			options := n.below("option")
			if chosen := slices.IndexFunc(options, func(o *node) bool { return valueOf(o) == values[i] }); chosen >= 0 {
				for k, o := range options {
					o.toggle("selected", k == chosen)
				}
			}
		case n.tag == "textarea":
			n.children = []*node{markup("\n%s", values[i])}
		default:
			n.set("value", values[i])
		}
	}
}

// annotate shows a remark below the control.
func (c *control) annotate(remark *node) {
	last := c.elements[len(c.elements)-1]
	last.reveal()
	label := last.closest("label")
	switch {
	case isBox(last) && len(c.elements) > 1 && last.closest("fieldset") != nil:
		group := last.closest("fieldset")
		group.children = append(group.children, remark)
	case label == nil:
		last.insertAfter(remark)
	case isBox(last) || last.get("type") == "file":
		label.insertAfter(remark)
	default:
		label.children = append(label.children, remark)
	}
}

// label returns what the page calls a control.
func (d *document) label(c *control) string {
	first := c.elements[0]
	group := first.closest("fieldset")
	if isBox(first) && len(c.elements) > 1 && group != nil && len(group.below("legend")) > 0 {
		return group.below("legend")[0].words()
	}
	if label := cmp.Or(d.labels[first.get("id")], d.ids[first.get("aria-labelledby")], first.closest("label")); label != nil {
		return label.words()
	}
	return cmp.Or(first.get("aria-label"), c.name)
}

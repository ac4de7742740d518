package console_test

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
)

// shownForm is a POST form as a browser without scripts would send it with one of its buttons.
type shownForm struct {
	action, id  string
	button      string // its name and value
	isMultipart bool
	values      url.Values              // with those of the button; a file is its content
	controls    map[string][]*html.Node // that the user can change, by name
}

func attribute(n *html.Node, name string) (string, bool) {
	if i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name }); i >= 0 {
		return n.Attr[i].Val, true
	}
	return "", false
}

func valueOf(n *html.Node, name string) string {
	value, _ := attribute(n, name)
	return value
}

func hasAttribute(n *html.Node, name string) bool {
	_, has := attribute(n, name)
	return has
}

func textOf(n *html.Node) string {
	if n.FirstChild == nil {
		return ""
	}
	return n.FirstChild.Data
}

// optionsOf returns the values of a menu's options, and the selected one.
func optionsOf(menu *html.Node) (all []string, selected string) {
	for o := range menu.Descendants() {
		if o.Type != html.ElementNode || o.Data != "option" {
			continue
		}
		value, has := attribute(o, "value")
		if !has {
			value = textOf(o)
		}
		if len(all) == 0 || hasAttribute(o, "selected") {
			selected = value
		}
		all = append(all, value)
	}
	return all, selected
}

// forms returns a form for each button of a page that sends one by POST.
func (a *response) forms(t testing.TB) (all []*shownForm) {
	t.Helper()
	root, err := html.Parse(strings.NewReader(a.page))
	require.NoError(t, err)
	elements := slices.DeleteFunc(slices.Collect(root.Descendants()), func(n *html.Node) bool { return n.Type != html.ElementNode })
	for _, f := range elements {
		if f.Data != "form" || valueOf(f, "method") != "post" {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(elements), func(n *html.Node) bool {
			if owner, named := attribute(n, "form"); named {
				return owner != valueOf(f, "id")
			}
			return !slices.Contains(slices.Collect(n.Ancestors()), f)
		})
		for _, button := range own {
			if button.Data == "button" && valueOf(button, "type") != "button" && !hasAttribute(button, "hidden") {
				all = append(all, readForm(f, button, own))
			}
		}
	}
	return all
}

func readForm(f, button *html.Node, elements []*html.Node) *shownForm {
	shown := &shownForm{
		action:      cmp.Or(valueOf(button, "formaction"), valueOf(f, "action")),
		id:          valueOf(f, "id"),
		button:      valueOf(button, "name") + "=" + valueOf(button, "value"),
		isMultipart: hasAttribute(f, "enctype"),
		values:      url.Values{},
		controls:    map[string][]*html.Node{},
	}
	for _, n := range elements {
		name, kind := valueOf(n, "name"), valueOf(n, "type")
		if name == "" || (n.Data == "button" && n != button) {
			continue
		}
		if n != button && kind != "hidden" && !hasAttribute(n, "hidden") && !hasAttribute(n, "readonly") {
			shown.controls[name] = append(shown.controls[name], n)
		}

		value, hasValue := attribute(n, "value")
		switch {
		case n.Data == "textarea":
			value = textOf(n)
		case n.Data == "select":
			_, value = optionsOf(n)
		case kind == "file", (kind == "checkbox" || kind == "radio") && !hasAttribute(n, "checked"):
			continue
		case kind == "checkbox" && !hasValue:
			value = "on"
		}
		shown.values.Add(name, value)
	}
	return shown
}

// form returns the page's first form that goes to an address with a given end, and has the given names and values.
func (a *response) form(t testing.TB, action string, pairs ...string) *shownForm {
	t.Helper()
	for _, f := range a.forms(t) {
		isOther := slices.ContainsFunc(slices.Collect(slices.Chunk(pairs, 2)), func(pair []string) bool { return f.values.Get(pair[0]) != pair[1] })
		if strings.HasSuffix(f.action, action) && !isOther {
			return f
		}
	}
	t.Fatalf("no form goes to %s with %v in\n%s", action, pairs, a.page)
	return nil
}

// with fills in fields, given as alternating names and values.
func (f *shownForm) with(pairs ...string) *shownForm {
	for pair := range slices.Chunk(pairs, 2) {
		f.values.Set(pair[0], pair[1])
	}
	return f
}

// submit sends a form. As on the pages, its files come last, and a new file comes before a kept one.
func (p *person) submit(t testing.TB, f *shownForm) *response {
	t.Helper()
	if !f.isMultipart {
		return p.send(t, "POST", f.action, f.values)
	}
	var texts, files, kept []string
	for _, name := range slices.Sorted(maps.Keys(f.values)) {
		for _, value := range f.values[name] {
			switch {
			case isFileField(name):
				files = append(files, name, value)
			case strings.HasPrefix(name, "form.kept."):
				kept = append(kept, name, value)
			default:
				texts = append(texts, name, value)
			}
		}
	}
	return p.upload(t, "POST", f.action, formOf(t, slices.Concat(texts, files, kept)...))
}

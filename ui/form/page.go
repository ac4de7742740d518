package form

import (
	"bytes"
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Mistake says what is wrong with a field. The field is a control's name, one of the words of its attribute
// data-field, or the part of its name before a dot.
type Mistake struct{ Field, Text string }

// Page says what Complete adds to a page.
//
// The page's element with the attribute data-mistakes gets a list item for each mistake, and the one with data-unplaced a
// term for each input that has no control any more. A form with data-carries is never filled, and one that is filled gets
// data-unsent. Elements with data-entry are the page's history.
type Page struct {
	Address string
	// Hidden returns the fields for the POST form with an action. One that the form has already, or that has no value, is left out.
	Hidden func(action string) []Field
	// Inputs are put back into their forms. The mistakes are in the first.
	Inputs   []*Input
	Mistakes []Mistake
	// IsOutdated is set if the page has changed since the inputs were entered. It then says what is new, and asks for their
	// answers again.
	IsOutdated bool
	// Seal encrypts a file for Options.Open. It returns "" if the file must be chosen again.
	Seal func(*File) string
}

// document is a parsed page.
type document struct {
	forms              []*pageForm
	ids, labels        map[string]*node // by their ID, and by that of their control
	mistakes, unplaced *node
	entries            []string
}

// pageForm is a form with its controls, wherever they stand.
type pageForm struct {
	*node
	actions  []string // its own path, and those of its buttons
	controls []*control
}

// Complete returns the HTML of a page with its hidden fields, input and mistakes.
func (p *Page) Complete(page []byte) []byte {
	root, elements := parse(page)
	d := newDocument(elements, pathOf(p.Address))
	for _, f := range d.forms {
		if f.get("method") == "post" {
			p.addHidden(d, f)
		}
	}

	refused := &pageForm{}
	for i, in := range p.Inputs {
		f := d.formOf(in, p.Address)
		if p.IsOutdated {
			d.showChanges(f, in)
		}
		d.fill(f, in, p.IsOutdated)
		if i == 0 {
			refused = f
			p.keepFiles(d, f, in, p.Mistakes)
		} else {
			p.keepFiles(d, f, in, nil)
		}
	}
	if p.IsOutdated && len(p.Inputs) > 0 {
		d.showNewEntries(p.Inputs[0])
	}
	for _, m := range p.Mistakes {
		d.mark(refused, m)
	}

	var b bytes.Buffer
	root.write(&b)
	return b.Bytes()
}

func pathOf(address string) string {
	path, _, _ := strings.Cut(address, "?")
	return path
}

func newDocument(elements []*node, path string) *document {
	d := &document{
		ids:      map[string]*node{},
		labels:   map[string]*node{},
		mistakes: &node{},
		unplaced: &node{},
	}
	forms := map[*node]*pageForm{}
	for _, n := range elements {
		d.ids[n.get("id")] = n
		d.labels[n.get("for")] = n
		switch {
		case n.tag == "form" && n.get("method") != "dialog":
			forms[n] = &pageForm{node: n, actions: []string{cmp.Or(pathOf(n.get("action")), path)}}
			d.forms = append(d.forms, forms[n])
		case n.has("data-mistakes"):
			d.mistakes = n
		case n.has("data-unplaced"):
			d.unplaced = n
		case n.has("data-entry"):
			d.entries = append(d.entries, strings.Join(strings.Fields(n.content()), " "))
		}
	}
	delete(d.ids, "")
	delete(d.labels, "")

	for _, n := range elements {
		if f := forms[cmp.Or(d.ids[n.get("form")], n.closest("form"))]; f != nil {
			f.add(n)
		}
	}
	return d
}

func (f *pageForm) add(n *node) {
	if n.has("formaction") {
		f.actions = append(f.actions, pathOf(n.get("formaction")))
	}
	name := n.get("name")
	if name == "" || !slices.Contains([]string{"input", "select", "textarea"}, n.tag) {
		return
	}
	if f.control(name) == nil {
		f.controls = append(f.controls, &control{name: name})
	}
	c := f.control(name)
	c.elements = append(c.elements, n)
}

func (f *pageForm) control(name string) *control {
	if i := slices.IndexFunc(f.controls, func(c *control) bool { return c.name == name }); i >= 0 {
		return f.controls[i]
	}
	return nil
}

func (f *pageForm) identity() string {
	if f.has("id") {
		return "#" + f.get("id")
	}
	return f.actions[0]
}

// addHidden puts the hidden fields first, so that they precede any file.
func (p *Page) addHidden(d *document, f *pageForm) {
	shown := url.Values{}
	for _, c := range f.controls {
		switch kind := c.kind(); kind {
		case textKind:
			shown.Set(c.name, kind+digest(c.values())+d.label(c))
		case choiceKind:
			shown.Set(c.name, kind+digest(c.values())+digests(c.values()))
		case secretKind:
			shown.Set(c.name, kind+digest(nil))
		}
	}

	if len(d.entries) > 0 {
		shown.Set(entriesKey, entriesKind+digests(d.entries))
	}

	var added []*node
	own := []Field{{PageField, p.Address}, {idField, f.identity()}, {shownField, shown.Encode()}}
	for _, field := range append(p.Hidden(f.get("action")), own...) {
		if field.Value != "" && f.control(field.Name) == nil {
			added = append(added, markup(`<input type="hidden" name="%s" value="%s">`, field.Name, field.Value))
		}
	}
	f.children = append(added, f.children...)
}

// formOf returns the form from which an input came, or one without controls. Forms without an ID that share an action, as
// in the rows of a table, differ in their hidden fields.
func (d *document) formOf(in *Input, address string) *pageForm {
	if from := cmp.Or(in.Values.Get(ShowField), in.Values.Get(PageField), address); pathOf(from) != pathOf(address) {
		return &pageForm{}
	}
	isOfAnother := func(c *control) bool {
		return c.kind() == "hidden" && in.Values.Has(c.name) && !slices.Equal(c.values(), in.Values[c.name])
	}
	for _, f := range d.forms {
		isNamed := f.identity() == in.Values.Get(idField)
		if !in.Values.Has(idField) {
			isNamed = slices.Contains(f.actions, in.Action)
		}
		if !isNamed || f.has("data-carries") || (f.get("method") == "post") == in.IsQuery {
			continue
		}
		if f.has("id") || !slices.ContainsFunc(f.controls, isOfAnother) {
			return f
		}
	}
	return &pageForm{}
}

// fill puts an input into its form. What the user has left alone keeps the page's value, which may be newer.
func (d *document) fill(f *pageForm, in *Input, isOutdated bool) {
	for _, c := range f.controls {
		values := c.merge(in)
		isUnknown := len(in.shown) == 0 && (in.Values.Has(c.name) || !in.Partial)
		if !in.Edited(c.name) && !isUnknown {
			continue
		}
		switch c.kind() {
		case secretKind:
			if in.Edited(c.name) && c.values()[0] == "" {
				c.annotate(markup(`<span class="hint">For your safety, enter this again.</span>`))
			}
		case textKind, choiceKind:
			if isOutdated && in.isAnswer(c) {
				d.askAgain(c, values)
				continue
			}
			if digest(values) != digest(c.values()) {
				c.elements[0].reveal()
				f.toggle("data-unsent", true)
			}
			c.fill(values)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(in.shown)) {
		shown, typed := in.shown.Get(name), strings.Join(in.Values[name], "\n")
		isText := strings.HasPrefix(shown, textKind) && len(shown) > digestSize
		if isText && typed != "" && in.Edited(name) && f.control(name) == nil {
			d.listUnplaced(shown[1+digestSize:], typed)
		}
	}
}

func (d *document) listUnplaced(label, text string) {
	d.unplaced.children = append(d.unplaced.children, markup(`<div><dt>%s</dt><dd><bdi>%s</bdi></dd></div>`, label, text))
	for n := d.unplaced; n != nil; n = n.parent {
		n.toggle("hidden", false)
	}
}

// keepFiles puts the files of an input beside their controls, except those that are at fault. A file is kept in a ticked
// box, so that the user can take it out again.
func (p *Page) keepFiles(d *document, f *pageForm, in *Input, mistakes []Mistake) {
	for _, file := range slices.Backward(in.Files) {
		c := f.control(file.Field)
		if c == nil {
			d.listUnplaced("File", file.Name)
			continue
		}
		if slices.ContainsFunc(mistakes, func(m Mistake) bool { return f.blamed(m.Field) == c }) {
			continue
		}

		sealed := p.Seal(file)
		if sealed == "" {
			c.annotate(markup(`<span class="error">Choose <bdi>%s</bdi> again: it could not be kept.</span>`, file.Name))
			continue
		}
		c.elements[0].toggle("required", false)
		f.toggle("data-unsent", true)
		c.annotate(markup(`<label class="check kept"><input type="checkbox" form="%s" name="%s" value="%s" checked><span>Kept: <bdi>%s</bdi></span></label>`,
			idOf(f.node, "form-"+file.Field), keptPrefix+file.Field, sealed, file.Name))
	}
}

// idOf returns an element's ID, and gives it one if it has none.
func idOf(n *node, fallback string) string {
	if !n.has("id") {
		n.set("id", fallback)
	}
	return n.get("id")
}

// blamed returns the control that a mistake's field names, or nil.
func (f *pageForm) blamed(field string) *control {
	for _, matches := range []func(*control) bool{
		func(c *control) bool { return c.name == field },
		func(c *control) bool { return slices.Contains(strings.Fields(c.elements[0].get("data-field")), field) },
		func(c *control) bool { return strings.HasPrefix(c.name, field+".") },
	} {
		if i := slices.IndexFunc(f.controls, func(c *control) bool { return c.kind() != "hidden" && matches(c) }); i >= 0 {
			return f.controls[i]
		}
	}
	return nil
}

// mark shows a mistake beside its control, and in the summary.
func (d *document) mark(f *pageForm, m Mistake) {
	c := f.blamed(m.Field)
	if c == nil {
		d.mistakes.children = append(d.mistakes.children, markup(`<li>%s</li>`, m.Text))
		return
	}

	label := d.label(c)
	text := withLabel(m, label)
	first, id := c.elements[0], "error-"+c.name
	first.set("aria-invalid", "true")
	first.set("aria-describedby", strings.TrimSpace(id+" "+first.get("aria-describedby")))
	c.annotate(markup(`<span class="error" id="%s">%s</span>`, id, text))
	d.mistakes.children = append(d.mistakes.children, markup(`<li><a href="#%s">%s</a>: %s</li>`, idOf(first, "field-"+c.name), label, text))
}

// withLabel returns a mistake's text with the label in place of the field's name. A name that is also a word is replaced only
// where it is the subject.
func withLabel(m Mistake, label string) string {
	pattern := `\b(` + regexp.QuoteMeta(strings.ToValidUTF8(m.Field, "?")) + `)\b`
	if !strings.ContainsAny(m.Field, "_.") {
		pattern = `^` + pattern + ` (must|is|has|needs|may|cannot)\b`
	}
	at := regexp.MustCompile("(?i)" + pattern).FindStringSubmatchIndex(m.Text)
	if at == nil {
		return m.Text
	}
	return m.Text[:at[2]] + "“" + label + "”" + m.Text[at[3]:]
}

package manual

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// book holds the Markdown pages of the manual.
type book struct {
	pages []manual.Page
	texts map[string]string // keyed by path
}

func openBook(built fs.FS) (*book, error) {
	contents, err := fs.ReadFile(built, manual.ContentsFile)
	if err != nil {
		return nil, err
	}
	b := &book{texts: map[string]string{}}
	if err := json.Unmarshal(contents, &b.pages); err != nil {
		return nil, err
	}
	for _, p := range b.pages {
		text, err := fs.ReadFile(built, p.Path)
		if err != nil {
			return nil, err
		}
		b.texts[p.Path] = string(text)
	}
	return b, nil
}

// listing is a list of pages or sections.
type listing struct {
	Entries []entry `json:"entries"`
}

type entry struct {
	Path  string `json:"path"`
	Title string `json:"title"`
	Group string `json:"group,omitempty"`
}

func (l *listing) describe() string {
	var w strings.Builder
	width, group := 0, ""
	for _, e := range l.Entries {
		width = min(max(width, len(e.Path)), 50) // one long anchor must not push all titles off the screen
	}
	for _, e := range l.Entries {
		if e.Group != group {
			group = e.Group
			fmt.Fprintf(&w, "%s:\n", group)
		}
		fmt.Fprintf(&w, "  %-*s  %s\n", width, e.Path, e.Title)
	}
	return w.String() + "\n'gatehouse manual PATH' prints one of them.\n"
}

func (b *book) list() *listing {
	l := &listing{}
	for _, p := range b.pages {
		l.Entries = append(l.Entries, entry{p.Path, p.Title, cmp.Or(p.Group, "Other pages")})
	}
	return l
}

// search lists the sections that contain all words, which are in lower case. Those with the words in their heading
// come first.
func (b *book) search(words []string) *listing {
	hasAll := func(text string) bool {
		text = strings.ToLower(text)
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
	}
	inTitle, inText := []entry{}, []entry{}
	for _, p := range b.pages {
		for i, s := range p.Sections {
			if i+1 < len(p.Sections) {
				s.End = p.Sections[i+1].Start // subsections are listed on their own
			}
			if e := (entry{Path: p.Path + "#" + s.Anchors[0], Title: s.Title}); hasAll(s.Title) {
				inTitle = append(inTitle, e)
			} else if hasAll(b.texts[p.Path][s.Start:s.End]) {
				inText = append(inText, e)
			}
		}
	}
	return &listing{append(inTitle, inText...)}
}

// excerpt is a page or a section.
type excerpt struct {
	Path string `json:"path"`
	Text string `json:"text"`
}

// read returns the page or section that ref names.
func (b *book) read(ref string) (*excerpt, error) {
	name, anchor, _ := strings.Cut(ref, "#")
	p, err := b.find(name)
	if err != nil {
		return nil, err
	}
	text := b.texts[p.Path]
	if anchor == "" {
		return &excerpt{p.Path, spellOutLinks(text, p.Path)}, nil
	}
	for _, s := range p.Sections {
		if slices.Contains(s.Anchors, anchor) {
			return &excerpt{p.Path + "#" + anchor, spellOutLinks(text[s.Start:s.End], p.Path)}, nil
		}
	}
	return nil, fmt.Errorf("%w: %s has no section %.80q; 'gatehouse manual %s' prints the whole page", cli.ErrUsage, p.Path, anchor, p.Path)
}

// find returns the page with the given path or URL, or the only one whose path ends in name.
func (b *book) find(name string) (*manual.Page, error) {
	stem := strings.TrimSuffix(strings.TrimSuffix(name, ".md"), ".html")
	var ending []*manual.Page
	for i := range b.pages {
		p := &b.pages[i]
		switch {
		case p.Path == stem+".md", p.Path == "docs/"+stem+".md", strings.HasSuffix(name, manual.URL(p.Path)):
			return p, nil
		case strings.HasSuffix(p.Path, "/"+stem+".md"):
			ending = append(ending, p)
		}
	}
	switch {
	case len(ending) == 1:
		return ending[0], nil
	case len(ending) > 1:
		var paths []string
		for _, p := range ending {
			paths = append(paths, p.Path)
		}
		return nil, fmt.Errorf("%w: %q names several pages; choose %s", cli.ErrUsage, name, strings.Join(paths, " or "))
	}
	return nil, fmt.Errorf("%w: the manual has no Markdown page %.80q; without an argument, the command lists the pages", cli.ErrUsage, name)
}

// markup matches code, which must stay as it is, and what a terminal cannot follow: links, anchors and comments.
var markup = regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`]*`" +
	"|!?\\[((?:[^][`]|`[^`]*`)*)\\]\\(([^)\\s]+)\\)" +
	`|^<a id="[^"]*"></a>\n+|<a id="[^"]*"></a>|<!--.*?-->\n*`)

// spellOutLinks replaces each link in a text of the page from by its label and the path that 'gatehouse manual' accepts.
func spellOutLinks(text, from string) string {
	text = markup.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '<' {
			return ""
		}
		m := markup.FindStringSubmatch(found)
		label, target := m[1], m[2]
		switch {
		case target == "":
			return found
		case target[0] == '#':
			target = from + target
		case !strings.Contains(target, ":"):
			target = path.Join(path.Dir(from), target)
		}
		return label + " (" + target + ")"
	})
	return strings.TrimRight(text, "\n") + "\n"
}

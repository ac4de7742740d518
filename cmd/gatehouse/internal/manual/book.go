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
)

// book holds the Markdown pages of the manual, and the files that they link to.
type book struct {
	pages []manual.Page
	texts map[string]string // keyed by path; empty for what only a browser can show
	moves map[string]string // today's reference, by the one that an earlier release had
}

func openBook(built fs.FS) (*book, error) {
	b := &book{texts: map[string]string{}}
	for name, to := range map[string]any{manual.ContentsFile: &b.pages, manual.MovesFile: &b.moves} {
		text, err := fs.ReadFile(built, name)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(text, to); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return b, fs.WalkDir(built, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == manual.ContentsFile || name == manual.MovesFile:
			return err
		case name == manual.SiteDir:
			return fs.SkipDir
		case d.IsDir():
			return nil
		}
		var text []byte
		if isText(name) {
			text, err = fs.ReadFile(built, name)
		}
		b.texts[name] = string(text)
		return err
	})
}

// isText reports whether a terminal can show the file.
func isText(name string) bool { return slices.Contains([]string{".md", ".txt", ""}, path.Ext(name)) }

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

// list returns the pages in a folder, or all of them if folder is empty. A page of the same name hides the folder.
func (b *book) list(folder string) *listing {
	l := &listing{}
	if len(matches(b.texts, folder)) > 0 {
		return l
	}
	inside := "/" + strings.ToLower(strings.TrimSuffix(folder, "/")) + "/"
	for _, p := range b.pages {
		if folder == "" || strings.Contains("/"+p.Path, inside) {
			l.Entries = append(l.Entries, entry{p.Path, p.Title, cmp.Or(p.Group, "Other pages")})
		}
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

package manual

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
)

const searchHint = "'gatehouse manual --search WORDS' finds sections"

// excerpt is a page, a section or a text file.
type excerpt struct {
	Path string `json:"path"`
	Text string `json:"text"`
}

// read returns the page, section or text file that ref names.
func (b *book) read(ref string) (*excerpt, error) {
	name, anchor, _ := strings.Cut(b.follow(ref), "#")
	file, err := b.find(name)
	if err != nil {
		return nil, err
	}
	text, i := b.texts[file], slices.IndexFunc(b.pages, func(p manual.Page) bool { return p.Path == file })
	switch {
	case text == "":
		return nil, cli.Usagef("%s needs a browser: open %s on a node, or write the manual to a folder with --out DIR", file, manual.URL(file))
	case i < 0:
		return &excerpt{file, text}, nil
	case anchor == "":
		return &excerpt{file, spellOutLinks(text, file)}, nil
	}
	s, anchor, err := findSection(&b.pages[i], anchor)
	if err != nil {
		return nil, err
	}
	return &excerpt{file + "#" + anchor, spellOutLinks(text[s.Start:s.End], file)}, nil
}

// follow returns today's reference for a page or section of an earlier release, and any other reference as it is.
func (b *book) follow(ref string) string {
	name, anchor, _ := strings.Cut(ref, "#")
	former := map[string]string{} // keyed by page; empty if only some of its sections have moved
	for from := range b.moves {
		page, _, _ := strings.Cut(from, "#")
		former[page] = b.moves[page]
	}
	pages := matches(former, name)
	if len(pages) != 1 {
		return ref
	}
	if to := b.moves[pages[0]+"#"+asAnchor(anchor)]; to != "" {
		return to
	}
	if len(matches(b.texts, name)) > 0 {
		return ref
	}
	return former[pages[0]]
}

// asAnchor turns the words of a heading into its anchor.
func asAnchor(words string) string { return strings.Join(strings.Fields(strings.ToLower(words)), "-") }

// matches returns the key of files with the given path or URL, or else all that end in name. Case and extension are optional.
func matches(files map[string]string, name string) (ending []string) {
	name = strings.ToLower(name)
	stem := strings.TrimSuffix(strings.TrimSuffix(name, ".md"), ".html")
	for _, file := range slices.Sorted(maps.Keys(files)) {
		short := strings.ToLower(strings.TrimSuffix(file, path.Ext(file)))
		isPicture := !isText(file) && path.Ext(file) != ".html" // it may have the name of its page
		switch {
		case short == stem && !isPicture, short == "docs/"+stem && !isPicture, strings.HasSuffix(name, strings.ToLower(manual.URL(file))):
			return []string{file}
		case strings.HasSuffix("/"+strings.ToLower(file), "/"+name), !isPicture && strings.HasSuffix(short, "/"+stem):
			ending = append(ending, file)
		}
	}
	return ending
}

// find returns the path of the only file that name matches.
func (b *book) find(name string) (string, error) {
	switch found := matches(b.texts, name); {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", cli.Usagef("%q names several pages; choose %s", name, strings.Join(found, " or "))
	}
	stem := func(file string) string { return strings.ToLower(strings.TrimSuffix(path.Base(file), path.Ext(file))) }
	known := map[string]string{}
	for _, p := range b.pages {
		known[p.Path] = stem(p.Path)
	}
	return "", cli.Usagef("the manual has no page %.80q; %s%s, and 'gatehouse manual' lists the pages", name, suggest(stem(name), known), searchHint)
}

// findSection returns the section with the given anchor or heading, or the only one whose anchor contains it.
func findSection(p *manual.Page, asked string) (s manual.Section, anchor string, err error) {
	want := asAnchor(asked)
	var partial []string
	known := map[string]string{}
	for _, one := range p.Sections {
		ref := p.Path + "#" + one.Anchors[0]
		known[ref] = one.Anchors[0]
		switch {
		case slices.Contains(one.Anchors, want):
			return one, want, nil
		case strings.EqualFold(one.Title, asked):
			return one, one.Anchors[0], nil
		case strings.Contains(one.Anchors[0], want):
			s, partial = one, append(partial, ref)
		}
	}
	switch {
	case len(partial) == 1:
		return s, s.Anchors[0], nil
	case len(partial) > 1:
		return s, "", cli.Usagef("%.80q names several sections; choose one:\n  %s", asked, strings.Join(partial, "\n  "))
	}
	return s, "", cli.Usagef("%s has no section %.80q; %s%s", p.Path, asked, suggest(want, known), searchHint)
}

// suggest proposes the reference whose name is closest to wrong, if they differ by no more than a typing error.
func suggest(wrong string, names map[string]string) string {
	distance := func(ref string) int { return levenshtein.ComputeDistance(wrong, names[ref]) }
	best := slices.MinFunc(slices.Sorted(maps.Keys(names)), func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
	if distance(best) > len(wrong)/3 {
		return ""
	}
	return "did you mean " + best + "? "
}

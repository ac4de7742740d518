package site

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gatehouse/appliance/base/manual"
)

// movesSource lists the addresses of earlier releases that no longer exist, each with its replacement.
const movesSource = "docs/moved.txt"

// moveView is a note that leads from a former address to today's. page.ts follows it.
type moveView struct {
	Anchor string // empty if the whole page has moved
	linkView
}

// readMoves reads the former addresses. It reports those that still exist, or that lead nowhere.
func (b *builder) readMoves() error {
	text, err := fs.ReadFile(b.Repository, movesSource)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	b.moves = map[string]string{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || line[0] == '#' {
			continue
		}
		if len(fields) != 2 {
			b.fault(movesSource, "%q is not a former address and its replacement", strings.TrimSpace(line))
			continue
		}
		switch from, to := "docs/"+fields[0], "docs/"+fields[1]; {
		case b.titleOf(from) != "":
			b.fault(movesSource, "%s still exists", from)
		case b.titleOf(to) == "":
			b.fault(movesSource, "%s leads to %s, which does not exist", from, to)
		default:
			b.moves[from] = to
		}
	}
	for _, from := range slices.Sorted(maps.Keys(b.moves)) {
		if source, _, _ := strings.Cut(from, "#"); b.byPath[source] == nil && b.moves[source] == "" {
			b.fault(movesSource, "%s is gone, and needs a line of its own", source)
		}
	}
	b.Files[manual.MovesFile], err = json.Marshal(b.moves)
	return err
}

// titleOf returns the title of the page or section that ref names, or "" if there is none.
func (b *builder) titleOf(ref string) string {
	source, anchor, _ := strings.Cut(ref, "#")
	p := b.byPath[source]
	if p == nil {
		return ""
	}
	if anchor == "" {
		return p.title
	}
	if i := slices.IndexFunc(p.sections, func(s *section) bool { return slices.Contains(s.Anchors, anchor) }); i >= 0 {
		return p.sections[i].Title
	}
	return ""
}

// formerPages returns the sources of the pages that have moved as a whole.
func (b *builder) formerPages() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.moves)), func(from string) bool { return path.Ext(from) != ".md" })
}

// moveViews returns the notes for the former addresses on a page.
func (b *builder) moveViews(source string) (all []moveView) {
	for _, from := range slices.Sorted(maps.Keys(b.moves)) {
		if former, anchor, _ := strings.Cut(from, "#"); former == source {
			to := b.moves[from]
			target, fragment, _ := strings.Cut(to, "#")
			url := relativeURL(manual.SiteFile(source), manual.SiteFile(target), fragment)
			all = append(all, moveView{anchor, linkView{Label: b.titleOf(to), URL: url}})
		}
	}
	return all
}

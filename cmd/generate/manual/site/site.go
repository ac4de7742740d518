// Package site renders the manual's Markdown as a static site. All links are relative and only the search needs a
// script, so that the site works from a folder as it does from a node.
package site

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"gatehouse/appliance/base/manual"
)

const (
	indexSource = "docs/README.md"
	apiSource   = "docs/api.html"
	// figuresSource holds the project's own goals beside the figures, so it is no part of the manual.
	figuresSource = "docs/reference/figures.txt"
)

// Config holds the input of Build.
type Config struct {
	Repository fs.FS
	Version    string
	Verifier   []byte // the page that verifies audit bundles; optional
}

// Manual is the built manual.
type Manual struct {
	// Files holds the sources under their paths in the repository, the site in manual.SiteDir, manual.ContentsFile and
	// manual.MovesFile.
	Files map[string][]byte
	// Faults lists what the authors must correct: links that are broken or leave the manual, raw HTML, and pages that
	// the index does not lead to. Such links and HTML are rendered as text.
	Faults []error
}

// builder holds the state of one Build.
type builder struct {
	Config
	Manual
	sources map[string][]byte
	pages   []*page // in the order of their paths
	byPath  map[string]*page
	moves   map[string]string // today's reference, by the former one
}

// Build renders the manual. Faults in the pages are part of the result, and not an error.
func Build(c Config) (*Manual, error) {
	b := &builder{Config: c, sources: map[string][]byte{}, byPath: map[string]*page{}}
	if err := b.readSources(); err != nil {
		return nil, err
	}
	b.Files = maps.Clone(b.sources)
	for _, name := range slices.Sorted(maps.Keys(b.sources)) {
		var p *page
		switch {
		case path.Ext(name) == ".md":
			p = parseMarkdown(name, b.sources[name])
		case name == apiSource:
			p = parseAPI(b.sources[name])
		default:
			b.addSiteFile(manual.SiteFile(name), b.sources[name])
			continue
		}
		b.pages, b.byPath[name] = append(b.pages, p), p
		for _, fault := range p.faults {
			b.fault(name, "%s", fault)
		}
	}
	if c.Verifier != nil {
		b.addSiteFile(manual.VerifierFile, c.Verifier)
	}
	for _, p := range b.pages {
		b.resolveLinks(p)
	}
	b.checkReached()
	if err := b.readMoves(); err != nil {
		return nil, err
	}
	groups := b.navigation()
	if err := errors.Join(b.writeAssets(), b.writePages(groups), b.writeSearchIndex(), b.writeContents(groups)); err != nil {
		return nil, err
	}
	return &b.Manual, nil
}

// readSources reads docs, following symbolic links to files, and those files of the root that pages may link to.
func (b *builder) readSources() error {
	for _, name := range []string{"README.md", "SECURITY.md", "LICENSE", "NOTICE"} {
		content, err := fs.ReadFile(b.Repository, name)
		if err != nil {
			b.fault(name, "%v", err)
			continue
		}
		b.sources[name] = content
	}
	return fs.WalkDir(b.Repository, "docs", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && d.Name()[0] != '.' && name != movesSource && name != figuresSource {
			b.sources[name], err = fs.ReadFile(b.Repository, name)
		}
		return err
	})
}

func (b *builder) fault(source, format string, args ...any) {
	b.Faults = append(b.Faults, fmt.Errorf("%s: %s", source, fmt.Sprintf(format, args...)))
}

func (b *builder) addSiteFile(name string, content []byte) {
	name = path.Join(manual.SiteDir, name)
	if _, taken := b.Files[name]; taken {
		b.fault(name, "two files of the site have this name")
	}
	b.Files[name] = content
}

// writeContents lists the Markdown pages for 'gatehouse manual': those of the navigation in its order, then the others.
func (b *builder) writeContents(groups []group) error {
	var all []manual.Page
	listed := map[*page]bool{}
	add := func(p *page, group string) {
		if p == nil || p.tree == nil || listed[p] {
			return
		}
		listed[p] = true
		one := manual.Page{Path: p.source, Title: p.title, Group: group}
		for _, s := range p.sections {
			one.Sections = append(one.Sections, s.Section)
		}
		all = append(all, one)
	}
	for _, g := range groups {
		for _, e := range g.entries {
			add(b.byPath[e.source], g.title)
		}
	}
	for _, p := range b.pages {
		add(p, "")
	}
	var err error
	b.Files[manual.ContentsFile], err = json.Marshal(all)
	return err
}

package site

import (
	"errors"
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"

	"gatehouse/appliance/base/manual"
)

// verifierSource stands for the verifier's page, which has no source in docs.
const verifierSource = "docs/" + manual.VerifierFile

// errSourceCode marks a link to a file that is in the repository, but not in the manual.
var errSourceCode = errors.New("it leaves the manual")

// resolveLinks points the links and images of a page at the site's files. One that leads nowhere becomes text.
func (b *builder) resolveLinks(p *page) {
	for i := range p.links {
		l := &p.links[i]
		var destination *[]byte
		switch n := l.node.(type) {
		case *ast.Link:
			destination = &n.Destination
		case *ast.Image:
			destination = &n.Destination
		default:
			destination = new([]byte(l.label))
		}
		if address := string(*destination); strings.HasPrefix(address, "https://") && l.node.Kind() != ast.KindImage {
			// The manual is read offline, so a cited source is shown as its address.
			if l.label != address {
				address = l.label + " (" + address + ")"
			}
			replaceWithText(l.node, address)
			continue
		}
		target, anchor, err := b.resolve(p, string(*destination))
		if err == nil {
			l.target, *destination = target, []byte(relativeURL(manual.SiteFile(p.source), manual.SiteFile(target), anchor))
			continue
		}
		// The pages of the root also address people who have the source code.
		if !errors.Is(err, errSourceCode) || strings.HasPrefix(p.source, "docs/") {
			b.fault(p.source, "link to %s: %v", *destination, err)
		}
		replaceWithText(l.node, l.label)
	}
}

func replaceWithText(n ast.Node, text string) {
	n.Parent().ReplaceChild(n.Parent(), n, verbatim(html.EscapeString(text)))
}

// resolve returns the source and the anchor that a link of a page names.
func (b *builder) resolve(from *page, destination string) (target, anchor string, err error) {
	u, err := url.Parse(destination)
	if err != nil {
		return "", "", err
	}
	if u.Scheme != "" || u.Host != "" || path.IsAbs(u.Path) {
		return "", "", errors.New("it leaves the manual, which is read offline")
	}
	if target = from.source; u.Path != "" {
		target = path.Join(path.Dir(from.source), u.Path)
	}
	if index := path.Join(target, "README.md"); b.byPath[index] != nil {
		target = index
	}
	if _, found := b.sources[target]; !found {
		if _, err := fs.Stat(b.Repository, target); err == nil {
			return "", "", errSourceCode
		}
		return "", "", errors.New("there is no such file")
	}
	if p := b.byPath[target]; u.Fragment != "" && (p == nil || !slices.Contains(p.anchors, u.Fragment)) {
		return "", "", fmt.Errorf("%s has no such anchor", target)
	}
	return target, u.Fragment, nil
}

// relativeURL returns the link from one file of the site to another.
func relativeURL(from, to, anchor string) string {
	u := url.URL{Fragment: anchor}
	if from != to || anchor == "" {
		up, down := strings.Split(from, "/"), strings.Split(to, "/")
		for len(up) > 1 && len(down) > 1 && up[0] == down[0] {
			up, down = up[1:], down[1:]
		}
		u.Path = strings.Repeat("../", len(up)-1) + path.Join(down...)
	}
	return u.String()
}

// checkReached reports the pages in docs to which no chain of links leads from the index.
func (b *builder) checkReached() {
	if b.byPath[indexSource] == nil {
		b.fault(indexSource, "the index is missing")
		return
	}
	reached := map[string]bool{indexSource: true}
	for queue := []*page{b.byPath[indexSource]}; len(queue) > 0; queue = queue[1:] {
		for _, l := range queue[0].links {
			if next := b.byPath[l.target]; next != nil && !reached[l.target] {
				reached[l.target], queue = true, append(queue, next)
			}
		}
	}
	for _, p := range b.pages {
		if !reached[p.source] && p.source != "README.md" { // every footer links to the README
			b.fault(p.source, "the index does not lead to this page: add it to %s", indexSource)
		}
	}
}

// group is a section of the index, and so of the navigation.
type group struct {
	title   string
	entries []entry
}

type entry struct{ label, source string }

// navigation returns the pages that each section of the index links to from a list or a table. The verifier follows
// the first page of its folder.
func (b *builder) navigation() (all []group) {
	index := b.byPath[indexSource]
	if index == nil {
		return nil
	}
	placeVerifier := b.Verifier != nil
	for _, l := range index.links {
		if l.group == "" || b.byPath[l.target] == nil || l.target == indexSource || l.node.Parent().Parent() == index.tree {
			continue
		}
		if len(all) == 0 || all[len(all)-1].title != l.group {
			all = append(all, group{title: l.group})
		}
		g := &all[len(all)-1]
		if !slices.ContainsFunc(g.entries, func(e entry) bool { return e.source == l.target }) {
			g.entries = append(g.entries, entry{l.label, l.target})
		}
		if placeVerifier && path.Dir(l.target) == path.Dir(verifierSource) {
			g.entries, placeVerifier = append(g.entries, entry{"Verify a bundle in the browser", verifierSource}), false
		}
	}
	return all
}

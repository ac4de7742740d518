// Package manual names and serves the pages of the manual. Code refers to a section by its path in the repository, as
// in "docs/runbook.md#no-majority", because a test checks every such reference and 'gatehouse manual' accepts it.
package manual

import (
	"io/fs"
	"path"
	"strings"
)

const (
	// Path is the URL path below which a node serves the site.
	Path = "/manual/"
	// SiteDir is the folder of the built manual that holds the site. The Markdown lies beside it, under its paths in
	// the repository.
	SiteDir = "manual"
	// ContentsFile is the file of the built manual that lists its pages, as a JSON array of Page.
	ContentsFile = "contents.json"
	// MovesFile is the file of the built manual that maps each former page or section to its place today, as a JSON
	// object of references.
	MovesFile = "moves.json"
	// VerifierFile is the site's page that verifies audit bundles in the browser.
	VerifierFile = "audit/verifier.html"
)

// Page describes a Markdown page of the built manual.
type Page struct {
	Path     string    `json:"path"` // in the repository
	Title    string    `json:"title"`
	Group    string    `json:"group,omitempty"` // the index's heading above its link
	Sections []Section `json:"sections"`
}

// Section describes a heading and its text.
type Section struct {
	Title   string   `json:"title"`
	Anchors []string `json:"anchors"` // the heading's own, then the explicit ones
	// Start and End are byte offsets into the page. The range includes the subsections.
	Start int `json:"start"`
	End   int `json:"end"`
}

// SiteFile returns the name in the site of a file of the repository.
func SiteFile(source string) string {
	name, inDocs := strings.CutPrefix(source, "docs/")
	switch {
	case source == "README.md": // index.html is the manual's own index
		return "about.html"
	case path.Base(name) == "README.md":
		return path.Join(path.Dir(name), "index.html")
	case path.Ext(name) == ".md":
		return strings.TrimSuffix(name, ".md") + ".html"
	case !inDocs && path.Ext(name) == "":
		return name + ".txt"
	}
	return name
}

// URL returns the path and fragment at which a node serves the section that ref names, or "" if ref is empty.
func URL(ref string) string {
	if ref == "" {
		return ""
	}
	source, anchor, found := strings.Cut(ref, "#")
	if !found {
		return Path + SiteFile(source)
	}
	return Path + SiteFile(source) + "#" + anchor
}

// Cite returns advice, followed by a sentence with the command that prints the section ref.
func Cite(advice, ref string) string {
	return strings.TrimSuffix(advice, ".") + ". See 'gatehouse manual " + ref + "'."
}

// APIFile is the API's reference in the built manual, as a page that needs no other file.
const APIFile = "docs/api.html"

// APIPage returns APIFile from a built manual, which may be nil.
func APIPage(built fs.FS) ([]byte, error) {
	if built == nil {
		return nil, fs.ErrNotExist
	}
	return fs.ReadFile(built, APIFile)
}

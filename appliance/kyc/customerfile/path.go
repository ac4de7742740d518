package customerfile

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
)

const (
	// maxPath limits the bytes of a picture's path, as macOS does.
	maxPath = 1024
	// A Survey has up to pathsPerRoot paths from each of maxRoots folders inside that of the pictures, and as many outside it.
	// Several, because a file may be missing.
	pathsPerRoot = 3
	maxRoots     = 30
)

// driveOrScheme matches the start of a Windows path or a URL.
var driveOrScheme = regexp.MustCompile(`^([A-Za-z]:|[A-Za-z][A-Za-z0-9]+:/)`)

// CleanPath returns the shortest form of a path, with forward slashes.
func CleanPath(text string) string { return path.Clean(strings.ReplaceAll(text, `\`, "/")) }

// IsInside reports whether a clean path stays inside the folder at which it starts.
func IsInside(name string) bool { return fs.ValidPath(name) && !driveOrScheme.MatchString(name) }

func (r *customerReader) readPath(field string) string {
	text := r.cell(field)
	if text != "0" && party.IsPlaceholder(text, field) {
		return ""
	}
	if text = strings.Trim(text, `"`); text == "" { // Windows copies a path with quotes
		return ""
	}
	name := CleanPath(text)
	if len(name) > maxPath || strings.ContainsFunc(name, unicode.IsControl) || party.IsFormulaError(name) {
		r.own.Report("the %s %.60q is no path of a file", field, text)
		return ""
	}
	name, isReplaced := r.replacePrefix(name)
	if !isReplaced {
		r.notePath(text, name)
	}
	if !IsInside(name) {
		r.own.Report("the %s %.60q is outside the folder of pictures: give its prefix in the mapping, or write a path like pictures/K-1.jpg", field, text)
	}
	return strings.Clone(name)
}

// replacePrefix applies the longest of Meanings.Paths that a clean path begins with, in any case.
func (r *customerReader) replacePrefix(name string) (string, bool) {
	if len(r.prefixes) == 0 {
		return name, false
	}
	for end := len(name) - 1; end >= 0; end-- {
		if name[end] != '/' {
			continue
		}
		if folder, found := r.prefixes[strings.ToLower(name[:end])]; found {
			return path.Join(folder, name[end+1:]), true
		}
	}
	return name, false
}

// cleanPrefixes returns Meanings.Paths as replacePrefix looks them up.
func cleanPrefixes(paths map[string]string) map[string]string {
	all := map[string]string{}
	for prefix, folder := range paths {
		all[strings.ToLower(strings.TrimSuffix(CleanPath(prefix), "/"))] = CleanPath(folder)
	}
	return all
}

// notePath keeps a path for the Survey, unless that has enough which begin like it.
func (r *customerReader) notePath(text, name string) {
	roots, depth := r.innerRoots, 1
	if !IsInside(name) {
		roots, depth = r.outerRoots, 3
	}
	parts := strings.SplitN(path.Dir(name), "/", depth+1)
	root := strings.Join(parts[:min(depth, len(parts))], "/")
	if depth > 1 && len(roots) >= maxRoots { // each customer has a folder, so only another drive or host is news
		root = strings.Join(parts[:min(2, len(parts))], "/")
	}
	if n, known := roots[root]; n < pathsPerRoot && (known || len(roots) < depth*maxRoots) {
		roots[strings.Clone(root)]++
		r.Survey.Paths = append(r.Survey.Paths, strings.Clone(text))
	}
}

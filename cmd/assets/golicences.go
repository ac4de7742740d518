package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// licenceFile matches the names of the module files that must be redistributed.
var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([.-].*)?$`)

// These are the programs whose modules must be listed. Tools and tests use more.
const (
	linked       = "./cmd/gatehouse"
	linkedReader = "./cmd/gatehouse-reader"
)

// goLicences returns the licence texts of Go, whose runtime and library are in the binary, and of every
// linked module, by path. Offline, a module that is not in Go's cache is an error.
func goLicences(ctx context.Context, root string, offline bool) ([]part, error) {
	goroot, err := goTool(ctx, root, offline, "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	b, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "LICENSE"))
	if err != nil {
		return nil, fmt.Errorf("the licence of Go: %w; use the Go distribution of its authors", err)
	}
	parts := []part{inlinePart("Go, its runtime and library: LICENSE", b)}

	// -e: the files that the program embeds are not there yet.
	const format = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}"
	out, err := goTool(ctx, root, offline, "list", "-e", "-deps", "-f", format, linked, linkedReader)
	if err != nil {
		return nil, err
	}
	modules := strings.Split(strings.TrimSpace(string(out)), "\n")
	slices.Sort(modules)
	for _, m := range slices.Compact(modules) {
		if m == "" { // a standard library package
			continue
		}
		path, rest, _ := strings.Cut(m, " ")
		version, dir, found := strings.Cut(rest, " ")
		if !found || dir == "" {
			return nil, fmt.Errorf("go module %s %s is not in Go's cache; run go mod download", path, version)
		}
		texts, err := moduleLicences(dir, "Go module "+path+" "+version)
		if err != nil {
			return nil, err
		}
		parts = append(parts, texts...)
	}
	return parts, nil
}

// moduleLicences finds every licence in a module, including those of third-party code in subfolders.
func moduleLicences(dir, module string) ([]part, error) {
	var parts []part
	atRoot := false
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			if n := e.Name(); path != dir && (n == "testdata" || strings.HasPrefix(n, ".")) {
				return fs.SkipDir
			}
			return nil
		}
		if !e.Type().IsRegular() || !licenceFile.MatchString(e.Name()) || strings.HasSuffix(e.Name(), ".go") {
			return nil
		}
		b, err := readAtMost(path, 1<<20)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		atRoot = atRoot || rel == e.Name()
		parts = append(parts, inlinePart(module+": "+filepath.ToSlash(rel), b))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", module, err)
	}
	if !atRoot {
		return nil, fmt.Errorf("%s has no licence file; do not ship it", module)
	}
	return parts, nil
}

func goTool(ctx context.Context, root string, offline bool, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	if offline {
		cmd.Env = append(os.Environ(), "GOPROXY=off")
	}
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return nil, fmt.Errorf("go %s: %w: %s%s; run go mod download", strings.Join(args, " "), err, out, exit.Stderr)
	}
	return out, err
}

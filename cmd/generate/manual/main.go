// Command manual builds the manual into the archive that the program embeds. `make manual` runs it in the root of the
// repository. Its output depends only on its input, and an archive that is up to date is left untouched.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"

	"gatehouse/cmd/generate/manual/site"
)

const (
	archiveFile = "cmd/gatehouse/internal/manual/archive/built/manual.zip"
	mainFile    = "cmd/gatehouse/main.go"
)

func main() {
	version := flag.String("version", "", "the release that the pages name (default: that of "+mainFile+")")
	verifier := flag.String("verifier", "", "the `FILE` that cmd/generate/verifier has written")
	lax := flag.Bool("lax", false, "build the manual despite faults such as broken links, which become plain text")
	flag.Parse()
	if err := run(*version, *verifier, *lax); err != nil {
		fmt.Fprintln(os.Stderr, "generate manual:", err)
		os.Exit(1)
	}
}

func run(version, verifier string, lax bool) (err error) {
	c := site.Config{Repository: os.DirFS("."), Version: version}
	if version == "" {
		if c.Version, err = readVersion(); err != nil {
			return err
		}
	}
	if verifier != "" {
		if c.Verifier, err = os.ReadFile(verifier); err != nil {
			return err
		}
	}
	m, err := site.Build(c)
	switch {
	case err != nil:
		return err
	case len(m.Faults) > 0 && !lax:
		return errors.Join(m.Faults...)
	case len(m.Faults) > 0:
		fmt.Fprintf(os.Stderr, "generate manual: warning: %d faults; 'go run ./cmd/generate/manual' lists them\n", len(m.Faults))
	}
	archive, err := pack(m.Files)
	if err != nil {
		return err
	}
	if old, err := os.ReadFile(archiveFile); err == nil && bytes.Equal(old, archive) {
		return nil
	}
	if err := os.WriteFile(archiveFile+".new", archive, 0o644); err != nil {
		return err
	}
	return os.Rename(archiveFile+".new", archiveFile)
}

func readVersion() (string, error) {
	source, err := os.ReadFile(mainFile)
	if err != nil {
		return "", err
	}
	m := regexp.MustCompile(`\bversion += "([^"]+)"`).FindSubmatch(source)
	if m == nil {
		return "", fmt.Errorf("%s sets no version", mainFile)
	}
	return string(m[1]), nil
}

// pack returns a compressed zip archive without times, in the order of the names.
func pack(files map[string][]byte) ([]byte, error) {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := archive.Create(name)
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return b.Bytes(), err
}

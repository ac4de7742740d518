package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// clientArchive is the name of the Go module for integrators.
const clientArchive = "gatehouse-go.zip"

// relayLibrary is needed only by the package relay. The module does not require it, so that other programs still build without a network.
const relayLibrary = "github.com/coder/websocket/"

// writeClientModule archives the Go client of the sources in root as a module of its own, with what it imports and an example.
// The module keeps the name gatehouse, so that programs which were written against a checkout keep their imports.
func writeClientModule(root, archive string) error {
	const listing = `{{if not .Standard}}{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{range .EmbedFiles}}{{$.ImportPath}}/{{.}} {{end}}{{end}}`
	listed, err := output("go", "list", "-C", root, "-deps", "-f", listing, "./appliance/client/example", "./appliance/client/relay")
	if err != nil {
		return err
	}
	files := map[string][]byte{}
	if files["go.mod"], err = output("go", "list", "-C", root, "-m", "-f", "module {{.Path}}\n\ngo {{.GoVersion}}"); err != nil {
		return err
	}
	for _, path := range append(strings.Fields(string(listed)), "gatehouse/LICENSE") {
		name, isOwn := strings.CutPrefix(path, "gatehouse/")
		if strings.HasPrefix(path, relayLibrary) {
			continue
		}
		if !isOwn {
			return fmt.Errorf("the Go client needs %s; let it import only the standard library", path)
		}
		if files[name], err = os.ReadFile(filepath.Join(root, name)); err != nil {
			return err
		}
	}
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := z.Create("gatehouse-go/" + name) // without a time, so that a release can be reproduced
		if err != nil {
			return err
		}
		if _, err := w.Write(files[name]); err != nil {
			return err
		}
	}
	if err := z.Close(); err != nil {
		return err
	}
	return os.WriteFile(archive, b.Bytes(), 0o644)
}

package main

import (
	"debug/buildinfo"
	"os"
	"path/filepath"

	"gatehouse/cmd/internal/assets"
)

const (
	// readerProgram is the program for a counter's chip reader. Every file of it in a release begins with this name.
	readerProgram = "gatehouse-reader"
	linuxReader   = readerProgram
	windowsReader = readerProgram + ".exe"
)

// writeReaders builds the program for chip readers from the sources in root into a folder, for Linux and Windows, each with its list of
// components. It needs no C compiler, because it loads the system's PC/SC library when it starts.
func writeReaders(root, folder, version string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	for system, name := range map[string]string{"linux": linuxReader, "windows": windowsReader} {
		program := filepath.Join(folder, name)
		env := []string{"GOFLAGS=-trimpath", "CGO_ENABLED=0", "GOOS=" + system, "GOARCH=amd64"}
		link := "-ldflags=-s -w -buildid= -X main.version=" + version
		if err := call(env, "go", "build", "-C", root, "-buildvcs=false", link, "-o", program, "./cmd/"+readerProgram); err != nil {
			return err
		}

		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return err
		}
		sbom, err := assets.ModulesSBOM(info, readerProgram, version)
		if err != nil {
			return err
		}
		if err := os.WriteFile(program+".cdx.json", sbom, 0o644); err != nil {
			return err
		}
	}
	return nil
}

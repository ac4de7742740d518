// Package archive embeds the manual, which `make manual` builds. Only package main imports it, so that editing a page
// recompiles nothing else.
package archive

import (
	"archive/zip"
	"embed"
	"io"
	"io/fs"
)

// The folder always holds its .gitignore, so the package compiles before the first build of the manual.
//
//go:embed all:built
var built embed.FS

// Open returns the built manual, or nil if the program was built without it. Files are decompressed as they are read.
func Open() fs.FS {
	f, err := built.Open("built/manual.zip")
	if err != nil {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	r, err := zip.NewReader(f.(io.ReaderAt), info.Size())
	if err != nil {
		return nil
	}
	return r
}

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"time"
)

// tree holds the members of a tar archive by their paths.
type tree map[string]member

// member is a file, a directory or a symbolic link.
type member struct {
	kind byte // a type flag of package tar
	mode int64
	data []byte // for a link, its target
}

func plainFile(data []byte) member { return member{tar.TypeReg, 0o644, data} }
func directory(mode int64) member  { return member{tar.TypeDir, mode, nil} }
func symlink(target string) member { return member{tar.TypeSymlink, 0o777, []byte(target)} }

// copyFile adds the contents of a file.
func (t tree) copyFile(name, source string, mode int64) error {
	data, err := os.ReadFile(source)
	t[name] = member{tar.TypeReg, mode, data}
	return err
}

// copyDir adds the contents of all files in and below a folder.
func (t tree) copyDir(name, source string) error {
	dir := os.DirFS(source)
	return fs.WalkDir(dir, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return t.copyFile(path.Join(name, file), path.Join(source, file), 0o644)
	})
}

// write writes the archive, with the directories above its members. It depends on nothing but the tree: members are sorted,
// belong to root and have no time.
func (t tree) write(to io.Writer) error {
	all := maps.Clone(t)
	for name := range t {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if _, isListed := all[dir]; !isListed {
				all[dir] = directory(0o755)
			}
		}
	}

	w := tar.NewWriter(to)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		m := all[name]
		header := tar.Header{Typeflag: m.kind, Name: name, Mode: m.mode, ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR}
		switch m.kind {
		case tar.TypeDir:
			header.Name += "/"
		case tar.TypeSymlink:
			header.Linkname = string(m.data)
		default:
			header.Size = int64(len(m.data))
		}
		if err := w.WriteHeader(&header); err != nil {
			return err
		}
		if _, err := w.Write(m.data[:header.Size]); err != nil {
			return err
		}
	}
	return w.Close()
}

// compress returns the archive in gzip format, and also writes it uncompressed to plain.
func (t tree) compress(plain io.Writer) ([]byte, error) {
	var compressed bytes.Buffer
	z := gzip.NewWriter(&compressed)
	err := errors.Join(t.write(io.MultiWriter(z, plain)), z.Close())
	return compressed.Bytes(), err
}

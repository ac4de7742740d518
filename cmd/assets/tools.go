package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// unpackTools unpacks each tool into a folder of its name. It skips a tool whose folder has a marker file for
// the same package.
func (l *lock) unpackTools(ctx context.Context, c cache, dir string) error {
	for i := range l.Tools {
		a := &l.Tools[i]
		to := filepath.Join(dir, a.Package)
		mark := filepath.Join(to, ".sha256")
		if have, err := os.ReadFile(mark); err == nil && string(have) == a.SHA256 {
			continue
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := os.RemoveAll(to); err != nil {
			return err
		}
		b, path, err := c.get(ctx, a)
		if err != nil {
			return err
		}
		if err := unpack(ctx, a, b, path, to); err != nil {
			return fmt.Errorf("%s: %w", a.name(), err)
		}
		if err := os.WriteFile(mark, []byte(a.SHA256), 0o644); err != nil {
			return err
		}
		c.log("%s: %s", to, a.name())
	}
	return nil
}

// unpack extracts a package's files. All are made executable, since one of them is the tool.
func unpack(ctx context.Context, a *artefact, b []byte, file, to string) error {
	write := func(name string, _ int64, open func() (io.ReadCloser, error)) error {
		name = filepath.Clean(name)
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%q lies outside of the package", name)
		}
		path := filepath.Join(to, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		r, err := open()
		if err != nil {
			return err
		}
		defer r.Close()
		out, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
		if err != nil {
			return err
		}
		_, err = io.Copy(out, r)
		return errors.Join(err, out.Close())
	}
	switch {
	case a.Kind == "deb":
		return walkDeb(ctx, file, write)
	case strings.HasSuffix(a.File, ".whl"):
		return walkZip(b, write)
	}
	return walkTarGz(b, write)
}

// unpackFiles writes the files that the lock names in some packages into a directory, for the CUDA pack or the image.
func unpackFiles(ctx context.Context, c cache, sources []artefact, dir string) error {
	for i := range sources {
		a := &sources[i]
		b, path, err := c.get(ctx, a)
		if err != nil {
			return err
		}
		found, err := extract(ctx, a, b, path)
		if err != nil {
			return err
		}
		for k, f := range a.Files {
			if err := rejectTelemetry(found[k]); err != nil {
				return fmt.Errorf("%s: %s: %w", a.name(), f.Path, err)
			}
			for _, name := range f.Becomes {
				if err := writeFile(filepath.Join(dir, name), found[k]); err != nil {
					return err
				}
			}
		}
		c.log("%s: %s", dir, a.name())
	}
	return nil
}

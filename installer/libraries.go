package installer

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/installer/bundle"
	"gatehouse/store/disk"
)

const (
	libraries = "lib"
	// CUDALibraries holds the unpacked files of CUDAPack. They are part of the release, because the data disk may be mounted
	// noexec, and because fapolicyd should trust no file that the service can write.
	CUDALibraries = current + "/" + libraries
	// libraryList names the files beside it as the pack's manifest does. It is written last.
	libraryList = "files.json"
)

func (l Layout) librariesOf(version string) string {
	return filepath.Join(l.Release(version), libraries)
}

// listedLibraries returns the files that were unpacked into a release, or nothing if that has not been completed.
func (l Layout) listedLibraries(version string) (files []bundle.File) {
	b, err := os.ReadFile(filepath.Join(l.librariesOf(version), libraryList))
	if err != nil || json.Unmarshal(b, &files) != nil {
		return nil
	}
	return files
}

func (l Layout) hasLibraries(version string) bool {
	files := l.listedLibraries(version)
	return len(files) > 0 && len(MissingLibraries(files, l.librariesOf(version))) == 0
}

// InstallLibraries unpacks a release's CUDA pack, whose manifest has the given SHA-256, into the release. Files that the current
// release has too are linked, which saves 2 GB.
func (l Layout) InstallLibraries(version, sum string) error {
	if l.hasLibraries(version) {
		return nil
	}
	dir := l.librariesOf(version)
	return ReadCUDAPack(l.CUDAPackOf(version), sum, func(b *bundle.Bundle) error {
		if err := makeDir(dir, 0o755); err != nil {
			return err
		}
		for _, f := range b.Files {
			_ = os.Link(filepath.Join(l.path(CUDALibraries), f.Name), filepath.Join(dir, f.Name)) // a missing or different file is unpacked below
		}
		if err := UnpackLibraries(b, MissingLibraries(b.Files, dir), dir); err != nil {
			return fmt.Errorf("cannot unpack the CUDA pack, which takes about 2 GB: %w", err)
		}
		list, err := json.Marshal(b.Files)
		if err != nil {
			return err
		}
		return disk.WriteFile(filepath.Join(dir, libraryList), list, 0o644)
	})
}

// ReadCUDAPack verifies a whole CUDA pack, whose manifest must have the given SHA-256, and passes it to use.
func ReadCUDAPack(file, sum string, use func(*bundle.Bundle) error) error {
	st, err := os.Stat(file)
	if err != nil {
		return err
	}
	if !st.Mode().IsRegular() { // opening a pipe would block
		return bundle.ErrFormat
	}
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	b, err := bundle.OpenWithManifestSum(f, st.Size(), sum)
	if err != nil {
		return err
	}
	return use(b)
}

// MissingLibraries returns those of a pack's files that dir lacks, or has with other contents.
func MissingLibraries(files []bundle.File, dir string) []bundle.File {
	return slices.DeleteFunc(slices.Clone(files), func(want bundle.File) bool {
		found, err := describeFile(filepath.Join(dir, want.Name))
		return err == nil && found == want
	})
}

// describeFile returns a file's entry in a manifest.
func describeFile(path string) (bundle.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return bundle.File{}, err
	}
	defer f.Close()
	h := sha256.New()
	size, err := io.Copy(h, f)
	return bundle.File{Name: filepath.Base(path), Bytes: size, SHA256: hex.EncodeToString(h.Sum(nil))}, err
}

// UnpackLibraries extracts the missing files of a CUDA pack into dir.
func UnpackLibraries(b *bundle.Bundle, missing []bundle.File, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := removeOtherLibraries(b, dir); err != nil {
		return err
	}
	for _, want := range missing {
		from, err := b.File(want.Name)
		if err == nil {
			err = unpackTo(filepath.Join(dir, want.Name), from)
		}
		if err != nil {
			return err
		}
	}
	for _, want := range b.Files { // some libraries are loaded by their unversioned name
		if name, _, ok := strings.Cut(want.Name, ".so."); ok {
			if err := os.Symlink(want.Name, filepath.Join(dir, name+".so")); err != nil && !errors.Is(err, os.ErrExist) {
				return err
			}
		}
	}
	return nil
}

// removeOtherLibraries deletes the libraries that another release has unpacked into dir, and their links.
// After an upgrade or a rollback, a link would otherwise load the wrong version.
func removeOtherLibraries(b *bundle.Bundle, dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		path, name := filepath.Join(dir, e.Name()), e.Name()
		if target, err := os.Readlink(path); err == nil {
			name = target
		}
		if strings.HasPrefix(e.Name(), "lib") && !slices.ContainsFunc(b.Files, func(f bundle.File) bool { return f.Name == name }) {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// unpackTo writes from to path atomically.
func unpackTo(path string, from io.Reader) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".cuda-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = io.Copy(f, from)
	if err = errors.Join(err, f.Chmod(0o555), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

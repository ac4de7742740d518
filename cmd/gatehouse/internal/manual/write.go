package manual

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/appliance/base/manual"
)

// sumsFile lists what writeAll has written, so that the next release can tell these files from the user's. It starts
// with sumsHeader.
const (
	sumsFile   = manual.SiteDir + "/written.sha256"
	sumsHeader = "# Written by 'gatehouse manual --out', which replaces only these files.\n"
)

// writeAll copies the site and its sources into dir. It writes nothing if that would destroy a file which is not
// the unchanged output of an earlier run.
func writeAll(built fs.FS, dir string) error {
	type file struct {
		name    string
		content []byte
	}
	var files []file
	sum := func(name string, content []byte) string { return fmt.Sprintf("%x  %s\n", sha256.Sum256(content), name) }
	sums := sumsHeader
	err := fs.WalkDir(built, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || name == manual.ContentsFile || name == manual.MovesFile {
			return err
		}
		content, err := fs.ReadFile(built, name)
		files, sums = append(files, file{name, content}), sums+sum(name, content)
		return err
	})
	if err != nil {
		return err
	}
	files = append(files, file{sumsFile, []byte(sums)}) // last, so that an interrupted run can be repeated

	earlier, _ := os.ReadFile(filepath.Join(dir, sumsFile)) // without it, only identical files are replaced
	for _, f := range files {
		to := filepath.Join(dir, f.name)
		info, err := os.Lstat(to)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		if info.Mode().IsRegular() {
			old, err := os.ReadFile(to)
			if err != nil {
				return err
			}
			if bytes.Equal(old, f.content) || bytes.Contains(earlier, []byte(sum(f.name, old))) ||
				f.name == sumsFile && strings.HasPrefix(string(old), sumsHeader) {
				continue
			}
		}
		return fmt.Errorf("%s was not written by this command, or has been edited; name a new folder, or move the file away", to)
	}
	for _, f := range files {
		to := filepath.Join(dir, f.name)
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(to, f.content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

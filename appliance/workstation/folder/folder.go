// Package folder reads the pictures that a file of customers names. Others write that file, so no path or symbolic
// link may lead out of the folder.
package folder

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/text/unicode/norm"

	"gatehouse/engine/picture"
)

// ErrMissing reports a path that names no file.
var ErrMissing = errors.New("there is no such file")

// Folder is a folder of pictures. It is safe for concurrent use.
type Folder struct {
	root *os.Root
	name string // the folder's own, folded

	searchOnce sync.Once
	searched   []string // see subfolders

	mu sync.Mutex
	// listings maps the folded names of a subfolder to the real ones, or to "" if there are several. A subfolder is
	// listed once, and only after a path was not found as it is written.
	listings map[string]map[string]string
}

// Beside returns the folder at which the paths in a file of customers start: the chosen one, or else the file's own.
func Beside(file, chosen string) string { return cmp.Or(chosen, filepath.Dir(file)) }

// Open opens a folder. The caller must close it.
func Open(dir string) (*Folder, error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot open the folder of pictures: %w", err)
	}
	return &Folder{root: root, name: fold(filepath.Base(absolute)), listings: map[string]map[string]string{}}, nil
}

// Close releases the folder.
func (f *Folder) Close() error { return f.root.Close() }

// Read returns a file that is no larger than a node accepts. The path has forward slashes. It may begin with the
// folder's own name, and differ in case and Unicode normalisation, as on Windows and macOS.
func (f *Folder) Read(name string) ([]byte, error) {
	content, err := f.read(name)
	if first, rest, nested := strings.Cut(name, "/"); errors.Is(err, ErrMissing) && nested && fold(first) == f.name {
		content, err = f.read(rest)
	}
	if failed := (*fs.PathError)(nil); errors.As(err, &failed) {
		err = failed.Err
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %.200q in the folder %q: %w", name, f.root.Name(), err)
	}
	return content, nil
}

func (f *Folder) read(name string) ([]byte, error) {
	file, err := f.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		file, err = f.openFolded(name)
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	switch limit := int64(picture.DefaultLimits().Bytes); {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a regular file")
	case info.Size() == 0:
		return nil, errors.New("the file is empty")
	case info.Size() > limit:
		return nil, fmt.Errorf("the file is larger than %d MiB: save the picture smaller", limit>>20)
	}
	content := make([]byte, info.Size())
	_, err = io.ReadFull(file, content)
	return content, err
}

// open does not wait for the writer of a named pipe.
func (f *Folder) open(name string) (*os.File, error) {
	return f.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// openFolded opens the only file whose path equals name if both are folded.
func (f *Folder) openFolded(name string) (*os.File, error) {
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		if _, err := f.root.Lstat(path.Join(found, part)); err == nil {
			found = path.Join(found, part)
			continue
		}
		names, err := f.list(found)
		spelled, exists := names[fold(part)]
		switch {
		case err != nil:
			return nil, err
		case !exists:
			return nil, ErrMissing
		case spelled == "":
			return nil, errors.New("several names differ from it only in case or accents: write it exactly")
		}
		found = path.Join(found, spelled)
	}
	return f.open(found)
}

func (f *Folder) list(dir string) (map[string]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if names, listed := f.listings[dir]; listed {
		return names, nil
	}
	file, err := f.open(dir)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	all, err := file.Readdirnames(0)
	if err != nil {
		return nil, err
	}
	names := make(map[string]string, len(all))
	for _, name := range all {
		key := fold(name)
		if _, taken := names[key]; taken {
			name = ""
		}
		names[key] = name
	}
	f.listings[dir] = names
	return names, nil
}

func fold(name string) string { return strings.ToLower(norm.NFC.String(name)) }

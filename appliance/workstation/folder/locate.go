package folder

import (
	"io/fs"
	"path"
	"strings"
)

// maxSearched limits the subfolders in which Locate looks. A folder with more has one for each customer.
const maxSearched = 50

// Locate finds the picture that a path of another machine means. It returns the beginning of that path, and the subfolder for which
// it stands. The prefix is empty if the path can be read as it is.
func (f *Folder) Locate(name string) (prefix, subfolder string, found bool) {
	slashed := strings.ReplaceAll(name, `\`, "/")
	exists := func(name string) bool {
		if !fs.ValidPath(name) {
			return false
		}
		_, err := f.Read(name)
		return err == nil
	}
	if exists(path.Clean(slashed)) {
		return "", "", true
	}
	for _, subfolder := range f.subfolders() {
		for i, c := range slashed {
			if c == '/' && i > 0 && slashed[i-1] != '/' && exists(path.Join(subfolder, slashed[i+1:])) {
				return name[:i], subfolder, true
			}
		}
	}
	return "", "", false
}

// subfolders returns the folder itself, and then those in it.
func (f *Folder) subfolders() []string {
	f.searchOnce.Do(func() {
		f.searched = []string{"."}
		entries, _ := fs.ReadDir(f.root.FS(), ".") // without them, less is suggested
		for _, e := range entries {
			if e.IsDir() && len(f.searched) <= maxSearched {
				f.searched = append(f.searched, e.Name())
			}
		}
	})
	return f.searched
}

package folder

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ErrUnclear reports a subfolder whose pictures cannot be told apart.
var ErrUnclear = errors.New("keep one of each, and call them like document.jpg, back.jpg and selfie.jpg")

// Person is a subfolder with pictures.
type Person struct {
	Reference           string // the subfolder's name
	Front, Back, Selfie string // paths for Folder.Read; any may be empty
	Err                 error  // ErrUnclear, or why the subfolder cannot be listed
}

var (
	pictureName = regexp.MustCompile(`(?i)^[^.].*\.(jpe?g|jfif|png|hei[cf]|avif|webp|tiff?|bmp|gif|jp2|pdf)$`)
	selfieName  = regexp.MustCompile(`(?i)selfie`)
	backName    = regexp.MustCompile(`(?i)(^|\PL|id|document)(back|rear|verso)\PL`)
	frontName   = regexp.MustCompile(`(?i)front|document|passport|licen[cs]e|(^|\PL)(id|doc|scan|card|recto)\PL`)
	photoName   = regexp.MustCompile(`(?i)photo|portrait|(^|\PL)(face|foto)\PL`)
)

// People returns the subfolders that have pictures, in the order of their names.
func People(dir string) (all []Person, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	entries, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") || (!e.IsDir() && e.Type() != fs.ModeSymlink) {
			continue
		}
		files, err := fs.ReadDir(root.FS(), e.Name())
		files = slices.DeleteFunc(files, func(f fs.DirEntry) bool { return !pictureName.MatchString(f.Name()) })
		if err == nil && len(files) == 0 {
			continue
		}
		p := Person{Reference: e.Name(), Err: err}
		p.assignPictures(files)
		all = append(all, p)
	}
	if len(all) == 0 {
		return nil, errors.New("no subfolder has pictures; give each person one, with document.jpg and selfie.jpg, or name a file of customers")
	}
	return all, nil
}

// assignPictures tells a person's pictures apart by their names. It does not guess, because a wrong guess would count as a retake.
func (p *Person) assignPictures(files []fs.DirEntry) {
	var isAmbiguous, hasUnknown bool
	for _, f := range files {
		slot := &p.Selfie
		switch name := f.Name(); {
		case selfieName.MatchString(name):
		case backName.MatchString(name):
			slot = &p.Back
		case frontName.MatchString(name):
			slot = &p.Front
		case !photoName.MatchString(name):
			hasUnknown = true
			continue
		}
		isAmbiguous = isAmbiguous || *slot != ""
		*slot = path.Join(p.Reference, f.Name())
	}
	if isAmbiguous || (hasUnknown && (p.Front == "" || p.Selfie == "")) {
		p.Err = ErrUnclear
	}
}

package evaluation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// LabelsFile is the name of the file that, if it exists, labels the pictures of its folder.
const LabelsFile = "labels.csv"

// maxGroups is far above any demographic breakdown. More groups mean that something else was read as one.
const maxGroups = 100

// The values of Picture.Sex, besides "" for any other or an unknown sex.
const (
	Female = "female"
	Male   = "male"
)

// Picture is a file and its labels.
type Picture struct {
	// File is relative to the data set's folder, unless the labels give an absolute path.
	File       string
	Person     string
	Group, Sex string
}

// Skipped is a file or folder that is not used, and why.
type Skipped struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

// Dataset is a data set. Its pictures are sorted by file and have not been opened.
type Dataset struct {
	Dir      string
	Pictures []Picture
	Skipped  []Skipped
	// Read, if set, returns the content of a file, in place of reading it from Dir.
	Read func(file string) ([]byte, error)
}

// NewDataset returns the data set of pictures that the caller has labelled.
func NewDataset(pictures []Picture, read func(file string) ([]byte, error)) (*Dataset, error) {
	d := &Dataset{Pictures: pictures, Read: read}
	slices.SortStableFunc(d.Pictures, func(a, b Picture) int { return cmp.Compare(a.File, b.File) })
	return d, d.unifyGroups()
}

func (d *Dataset) read(file string) ([]byte, error) {
	switch {
	case d.Read != nil:
		return d.Read(file)
	case filepath.IsAbs(file):
		return readPicture(file)
	}
	return readPicture(filepath.Join(d.Dir, file))
}

// ReadDataset lists the pictures in dir. Their labels come from the CSV file labels, or else from LabelsFile, or else
// from their folders.
func ReadDataset(ctx context.Context, dir, labels, encoding string) (*Dataset, error) {
	root, err := os.Stat(dir)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w; name the folder that holds the pictures", errors.Unwrap(err))
	case !root.IsDir():
		return nil, errors.New("not a folder; name the folder that holds the pictures")
	}
	s := &Dataset{Dir: dir}
	files, err := s.listFiles(ctx, "", []fs.FileInfo{root})
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(files, func(f string) bool { return strings.EqualFold(f, LabelsFile) }); i >= 0 {
		labels = cmp.Or(labels, filepath.Join(dir, files[i]))
		files = slices.Delete(files, i, i+1)
	}
	if labels == "" {
		for _, f := range files {
			s.Pictures = append(s.Pictures, labelByFolders(f))
		}
	} else if err := s.labelByFile(labels, encoding, files); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(labels), err)
	}
	slices.SortStableFunc(s.Pictures, func(a, b Picture) int { return cmp.Compare(a.File, b.File) })
	return s, s.unifyGroups()
}

// listFiles returns the files below a folder. It follows links, except those to a folder above.
func (d *Dataset) listFiles(ctx context.Context, folder string, above []fs.FileInfo) ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(d.Dir, folder))
	if err != nil && folder == "" {
		return nil, errors.Unwrap(err)
	}
	if err != nil {
		d.Skipped = append(d.Skipped, Skipped{folder, "the folder cannot be read: " + errors.Unwrap(err).Error()})
	}
	var files []string
	for _, entry := range entries {
		if isSystemFile(entry.Name()) {
			continue
		}
		name := path.Join(folder, entry.Name())
		info, err := os.Stat(filepath.Join(d.Dir, name))
		switch {
		case err != nil || !info.IsDir():
			files = append(files, name) // reading it will tell what is wrong
		case !slices.ContainsFunc(above, func(a fs.FileInfo) bool { return os.SameFile(a, info) }):
			below, err := d.listFiles(ctx, name, append(above, info))
			if err != nil {
				return nil, err
			}
			files = append(files, below...)
		}
	}
	return files, ctx.Err()
}

// isSystemFile reports whether a file manager or an archiver made the file.
func isSystemFile(name string) bool {
	return strings.HasPrefix(name, ".") || slices.Contains([]string{"thumbs.db", "desktop.ini", "__macosx"}, strings.ToLower(name))
}

// labelByFolders reads a path of the form [GROUP/][SEX/]PERSON/FILE. A file that lies directly in the data
// set's folder, or in the folder of a sex, is the only picture of its person.
func labelByFolders(file string) Picture {
	p := Picture{File: file, Person: file}
	folders := strings.Split(file, "/")
	folders = folders[:len(folders)-1]
	if n := len(folders); n > 0 {
		if _, sex := splitFolderName(folders[n-1]); sex == "" {
			p.Person, folders = path.Dir(file), folders[:n-1]
		}
	}
	for _, folder := range folders {
		group, sex := splitFolderName(folder)
		p.Group, p.Sex = path.Join(p.Group, group), cmp.Or(sex, p.Sex)
	}
	return p
}

// splitFolderName reads a name of the form GROUP, SEX or GROUP_SEX.
func splitFolderName(name string) (group, sex string) {
	at := strings.LastIndexAny(name, "_- ")
	switch word := strings.ToLower(name[at+1:]); {
	case word == Female || word == "women" || word == "f" && at < 0:
		return name[:max(0, at)], Female
	case word == Male || word == "men" || word == "m" && at < 0:
		return name[:max(0, at)], Male
	}
	return name, ""
}

// unifyGroups gives groups that differ only in case one spelling.
func (d *Dataset) unifyGroups() error {
	spellings := map[string]string{}
	for i := range d.Pictures {
		p := &d.Pictures[i]
		key := strings.ToLower(p.Group)
		spellings[key] = cmp.Or(spellings[key], p.Group)
		p.Group = spellings[key]
		if len(spellings) > maxGroups {
			return fmt.Errorf("the labels name more than %d groups, such as %.60q for %.100q; "+
				"arrange the files as [GROUP/][SEX/]PERSON/FILE, or give fewer groups in %s or --by", maxGroups, p.Group, p.File, LabelsFile)
		}
	}
	return nil
}

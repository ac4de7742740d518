package pilot

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/screening/list"
)

// These are the causes for which a row is not judged.
const (
	badRow       = "the row has a mistake"
	noDocument   = "it has no picture of a document"
	noSelfie     = "it has no selfie"
	unopened     = "a picture is missing or cannot be opened"
	undecodable  = "a picture cannot be decoded"
	unclearFiles = "it is unclear which picture is which"
)

// Input holds the onboardings of one run.
type Input struct {
	rows    []row
	groupBy []list.Column
}

// row is an onboarding, with what the pilot has found out about it.
type row struct {
	line      int
	reference string
	expected  measurement.ExpectedIdentity
	past      *list.History
	// skipped is the cause for which the row is not judged. detail may quote it, and so must stay off the page.
	skipped, detail string

	verdict
	at       int64 // of its record in the working file
	sameFace sameFace
}

// FromFile returns the rows of a file that was read with a History. Like the caller of a node, the
// pilot expects the file's name and date of birth on the document.
func FromFile(f *list.CustomerFile, now time.Time) (*Input, error) {
	for _, field := range []string{"document_front", "selfie"} {
		if !slices.ContainsFunc(f.Columns, func(c list.Column) bool { return c.Field == field }) {
			return nil, &list.ColumnsError{Err: fmt.Errorf("no header is known to mean %s", field), Columns: f.Columns}
		}
	}
	in := &Input{rows: make([]row, 0, len(f.Customers)+len(f.Bad)), groupBy: f.Groups}
	for _, c := range f.Customers {
		r := row{line: c.Line, reference: c.Reference, past: c.History}
		if c.Kind != list.Organisation && measurement.CheckExpectedName(c.Names[0]) == nil {
			r.expected.Name = c.Names[0]
		}
		if len(c.Births) == 1 && measurement.CheckExpectedBirth(c.Births[0].String(), now) == nil {
			r.expected.Birth = c.Births[0].String()
		}
		in.rows = append(in.rows, r)
	}
	none := &list.History{Groups: make([]string, len(f.Groups))}
	for _, b := range f.Bad {
		in.rows = append(in.rows, row{line: b.Line, past: none, skipped: badRow, detail: b.Problem})
	}
	slices.SortFunc(in.rows, func(a, b row) int { return a.line - b.line })
	return in, nil
}

var (
	pictureName = regexp.MustCompile(`(?i)^[^.].*\.(jpe?g|jfif|png|hei[cf]|avif|webp|tiff?|bmp|gif|jp2|pdf)$`)
	selfieName  = regexp.MustCompile(`(?i)selfie`)
	backName    = regexp.MustCompile(`(?i)(^|\PL|id|document)(back|rear|verso)\PL`)
	frontName   = regexp.MustCompile(`(?i)front|document|passport|licen[cs]e|(^|\PL)(id|doc|scan|card|recto)\PL`)
	photoName   = regexp.MustCompile(`(?i)photo|portrait|(^|\PL)(face|foto)\PL`)
)

// FromFolder returns a row for each subfolder that has pictures, in the order of their names.
func FromFolder(dir string) (*Input, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	people, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return nil, err
	}
	in := &Input{}
	for _, person := range people {
		if strings.HasPrefix(person.Name(), ".") || !person.IsDir() && person.Type() != fs.ModeSymlink {
			continue
		}
		r := row{line: len(in.rows) + 1, reference: person.Name(), past: &list.History{}}
		files, err := fs.ReadDir(root.FS(), person.Name())
		files = slices.DeleteFunc(files, func(f fs.DirEntry) bool { return !pictureName.MatchString(f.Name()) })
		if err != nil {
			r.skipped, r.detail = unopened, err.Error()
		} else if len(files) == 0 {
			continue
		}
		r.assignPictures(files)
		in.rows = append(in.rows, r)
	}
	if len(in.rows) == 0 {
		return nil, errors.New("no subfolder has pictures; give each person one, with document.jpg and selfie.jpg, or name a file of customers")
	}
	return in, nil
}

// assignPictures tells a person's pictures apart by their names. It does not guess, because a wrong guess would count as a retake.
func (r *row) assignPictures(files []fs.DirEntry) {
	var isAmbiguous, hasUnknown bool
	for _, f := range files {
		slot := &r.past.Selfie
		switch name := f.Name(); {
		case selfieName.MatchString(name):
		case backName.MatchString(name):
			slot = &r.past.Back
		case frontName.MatchString(name):
			slot = &r.past.Front
		case !photoName.MatchString(name):
			hasUnknown = true
			continue
		}
		isAmbiguous = isAmbiguous || *slot != ""
		*slot = path.Join(r.reference, f.Name())
	}
	if isAmbiguous || hasUnknown && (r.past.Front == "" || r.past.Selfie == "") {
		r.skipped, r.detail = unclearFiles, "keep one of each, and call them like document.jpg, back.jpg and selfie.jpg"
	}
}

// person returns what tells a row's customer from others.
func (r *row) person() string { return cmp.Or(r.reference, r.expected.Name+r.expected.Birth) }

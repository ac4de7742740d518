package console

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/engine/picture"
	"gatehouse/ui/form"
)

// maxUploadText limits a text field of a form with files. It fits the longest, a reason, in any script.
const maxUploadText = 8 << 10

// upload is a form with files that is in memory. It collects the mistakes in all of its fields, so that the user sees them at once.
type upload struct {
	parts    map[string][]byte
	release  func()
	mistakes *[]form.Mistake // of the request
	failed   error           // a problem that is no field's fault
}

// receiveUpload reads a form with the given text and file fields, and makes v.idem depend on its files. The caller must call release.
func (v *requestContext) receiveUpload(texts, files []string) *upload {
	most := map[string]int{}
	for _, name := range texts {
		most[name] = maxUploadText
	}
	for _, name := range files {
		most[name] = picture.DefaultLimits().Bytes
	}
	u := &upload{mistakes: &v.mistakes}
	var err error
	u.parts, u.release, err = v.ReceiveForm(v.w, v.r, most)
	var p *problem.Problem
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		u.failed = problem.New(problem.TooLarge, "the files together are larger than %d MB", large.Limit>>20).WithAdvice("save them with a lower resolution")
	case errors.As(err, &p) && p.Kind == problem.TooLarge && slices.Contains(files, p.Field):
		u.require(false, p.Field, fmt.Sprintf("The file is larger than %d MB.", most[p.Field]>>20))
	case err != nil:
		u.failed = err
	default:
		var digests strings.Builder
		for _, name := range slices.Sorted(maps.Keys(u.parts)) {
			fmt.Fprintf(&digests, "%s %x\n", name, sha256.Sum256(u.parts[name]))
		}
		v.idem, u.failed = v.stepKey(digests.String())
	}
	return u
}

func (u *upload) text(name string) string {
	return strings.TrimSpace(strings.ToValidUTF8(strings.ReplaceAll(string(u.parts[name]), "\r\n", "\n"), "\uFFFD"))
}

// require notes the mistake in a field unless ok is true.
func (u *upload) require(ok bool, field, mistake string) {
	if !ok && !slices.ContainsFunc(*u.mistakes, func(m form.Mistake) bool { return m.Field == field }) {
		*u.mistakes = append(*u.mistakes, form.Mistake{Field: field, Text: mistake})
	}
}

// blame notes err as a mistake in a field if the input has caused it, and otherwise as the form's failure.
func (u *upload) blame(field string, err error) {
	var p *problem.Problem
	if errors.As(err, &p) && p.Field != "" && p.Kind.Status() < http.StatusInternalServerError {
		u.require(false, field, mistakeText(p))
	} else if u.failed == nil {
		u.failed = err
	}
}

// mistakeText returns a problem as a sentence. For a broken picture, it says what to do in place of the decoder's words.
func mistakeText(p *problem.Problem) string {
	for _, broken := range []error{picture.ErrTruncated, picture.ErrCorrupt} {
		if p.Kind == problem.NotAPicture && strings.Contains(p.Detail, broken.Error()) {
			return toSentence(broken.Error()) + " Copy the file again, or take another picture."
		}
	}
	return toSentence(p.Detail)
}

// err returns why the form is refused so far, or nil.
func (u *upload) err() error {
	if u.failed != nil || len(*u.mistakes) == 0 {
		return u.failed
	}
	return problem.New(problem.BadValue, "nothing was stored").WithAdvice("correct the marked fields")
}

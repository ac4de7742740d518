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
	"gatehouse/appliance/base/proposal"
	"gatehouse/engine/picture"
	"gatehouse/ui"
)

// maxUploadText limits a text field of a form with files. It fits the longest, a reason, in any script.
const maxUploadText = 8 << 10

// upload is a form with files that is in memory. It collects the mistakes in all of its fields, because a browser
// makes the user choose every file again after each refusal.
type upload struct {
	parts    map[string][]byte
	release  func()
	mistakes map[string]string // by field
	failed   error             // a problem that is no field's fault
}

// receiveUpload reads a form with the given text and file fields. The caller must call release.
func (v *requestContext) receiveUpload(texts, files []string) *upload {
	most := map[string]int{"key": maxUploadText}
	for _, name := range texts {
		most[name] = maxUploadText
	}
	for _, name := range files {
		most[name] = picture.DefaultLimits().Bytes
	}
	u := &upload{mistakes: map[string]string{}}
	var err error
	u.parts, u.release, err = v.ReceiveForm(v.w, v.r, most)
	var p *problem.Problem
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		u.failed = problem.New(problem.TooLarge, "the files together are larger than %d MB", large.Limit>>20).WithAdvice("save them with a lower resolution")
	case errors.As(err, &p) && p.Kind == problem.TooLarge && slices.Contains(files, p.Field):
		u.mistakes[p.Field] = fmt.Sprintf("The file is larger than %d MB.", most[p.Field]>>20)
	default:
		u.failed = err
	}
	return u
}

func (u *upload) text(name string) string {
	return strings.TrimSpace(strings.ToValidUTF8(strings.ReplaceAll(string(u.parts[name]), "\r\n", "\n"), "\uFFFD"))
}

// value returns a text field as the form shows it again.
func (u *upload) value(name string) ui.FormValue {
	return ui.FormValue{Name: name, Value: u.text(name), Error: u.mistakes[name]}
}

// file returns a file field as the form shows it again.
func (u *upload) file(name string) ui.FormValue {
	return ui.FormValue{Name: name, Error: u.mistakes[name]}
}

// require notes the mistake in a field unless ok is true.
func (u *upload) require(ok bool, field, mistake string) {
	if !ok && u.mistakes[field] == "" {
		u.mistakes[field] = mistake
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
	if u.failed != nil || len(u.mistakes) == 0 {
		return u.failed
	}
	return problem.New(problem.BadValue, "nothing was stored").WithAdvice("correct the marked fields; the browser does not keep files, so choose them again")
}

// form returns the fields that every form has. It keeps the key, so that sending the form again continues an
// attempt that broke off.
func (u *upload) form() ui.Form {
	if key := u.text("key"); key != "" {
		return ui.Form{Key: key}
	}
	return newForm()
}

// uploadKey returns the value that detects a repeated submission. It depends on the content, so that a form that was
// reached with the Back button and filled in for somebody else counts as a new one.
func (v *requestContext) uploadKey(u *upload) (*proposal.Idempotency, error) {
	if u.text("key") == "" {
		return nil, problem.New(problem.BadValue, "the form has no idempotency key").WithAdvice("send it again")
	}
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(u.parts)) {
		fmt.Fprintf(h, "%s %x\n", name, sha256.Sum256(u.parts[name]))
	}
	sum := [sha256.Size]byte(h.Sum(nil))
	return v.Sessions.NewIdempotency(v.who, new(fmt.Sprintf("%s %x", v.r.URL.Path, sum)), sum)
}

func anyChosen(all []ui.Option) bool {
	return slices.ContainsFunc(all, func(o ui.Option) bool { return o.Chosen && o.Value != "" })
}

// showBlank is like show for a form with files, before anything is typed into it.
func showBlank[P ui.Page](title string, load func(rc, *upload) (P, error)) handler {
	return show(title, func(v rc) (P, error) { return load(v, &upload{}) })
}

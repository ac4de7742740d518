// Package form keeps what a user has entered into the forms of a page, without help from the page's template.
//
// Read takes the input from a request, and Page.Complete puts it back into rendered HTML, with the mistakes beside their
// fields. Complete also adds to each form the hidden fields that make this possible. The package knows HTML, and nothing
// of the application.
package form

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// The fields of this package begin with ownPrefix.
const (
	ownPrefix = "form."
	// PageField holds the address of a form's page.
	PageField = ownPrefix + "page"
	// ShowField is the name of a button that submits nothing, and asks for the page in its value with the same input.
	ShowField = ownPrefix + "show"

	idField    = ownPrefix + "id"    // "#" and the form's ID, or else its action
	shownField = ownPrefix + "shown" // the form's controls as they were rendered
	otherField = ownPrefix + "other" // the fields of another form of the page, which a script has sent along
	keptPrefix = ownPrefix + "kept." // followed by the name of a file's control
)

// A control's entry in shownField is its kind, the digest of its initial values, and its label if it takes text, or else
// the digest of each of those values.
const (
	textKind    = "t"
	choiceKind  = "c"
	secretKind  = "s"
	entriesKind = "e"
	digestSize  = 8
)

// Field is a name with a value.
type Field struct{ Name, Value string }

// File is an uploaded file.
type File struct {
	Field, Name string
	Data        []byte // nil if the file is too large to be kept
}

// Input is what a user has entered into one form.
type Input struct {
	Action string // the path to which it was sent
	Values url.Values
	Files  []*File
	// Partial is set if a missing field says nothing, so that a box without a value is not taken as unticked.
	Partial bool
	// IsQuery is set for the input of a form that is not sent by POST.
	IsQuery bool

	shown url.Values
}

func newInput(action string, values url.Values) *Input {
	in := &Input{Action: action, Values: values}
	in.readShown()
	return in
}

func (in *Input) readShown() {
	in.shown, _ = url.ParseQuery(in.Values.Get(shownField)) // what cannot be read counts as edited
}

// Edited reports whether the user has changed a field. If the form does not say what it showed, any value counts.
func (in *Input) Edited(name string) bool {
	if slices.ContainsFunc(in.Files, func(f *File) bool { return f.Field == name }) {
		return true
	}

	values, isSent := in.Values[name]
	shown := in.shown.Get(name)
	if shown == "" {
		return len(in.shown) == 0 && strings.Join(values, "") != ""
	}
	if !isSent && (in.Partial || !strings.HasPrefix(shown, choiceKind)) {
		return false
	}
	return !strings.HasPrefix(shown[1:], digest(values))
}

// Edits returns the sorted names of the controls that the user has changed.
func (in *Input) Edits() []string {
	names := slices.Collect(maps.Keys(in.shown))
	for _, f := range in.Files {
		names = append(names, f.Field)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !in.Edited(name) })
}

// Drop forgets fields that have had their effect, so that their controls start afresh.
func (in *Input) Drop(names ...string) {
	for _, name := range names {
		in.Values.Del(name)
		in.shown.Del(name)
	}
	in.Files = slices.DeleteFunc(in.Files, func(f *File) bool { return slices.Contains(names, f.Field) })
}

// Content returns the values without those of this package.
func (in *Input) Content() url.Values {
	content := maps.Clone(in.Values)
	maps.DeleteFunc(content, func(name string, _ []string) bool { return strings.HasPrefix(name, ownPrefix) })
	return content
}

// Carry returns the hidden fields with which another form submits this input. seal encrypts a file, or returns "".
func (in *Input) Carry(seal func(*File) string) (all []Field) {
	for _, name := range slices.Sorted(maps.Keys(in.Values)) {
		for _, value := range in.Values[name] {
			all = append(all, Field{name, value})
		}
	}
	for _, f := range in.Files {
		if sealed := seal(f); sealed != "" {
			all = append(all, Field{keptPrefix + f.Field, sealed})
		}
	}
	return all
}

// IsComplete reports whether all of the input is at hand, so that Carry loses nothing.
func (in *Input) IsComplete() bool {
	return !in.Partial && !slices.ContainsFunc(in.Files, func(f *File) bool { return f.Data == nil })
}

// HasSecret reports whether a password or a code was entered.
func (in *Input) HasSecret() bool {
	return slices.ContainsFunc(in.Edits(), func(name string) bool { return strings.HasPrefix(in.shown.Get(name), secretKind) })
}

// digest identifies the values of a control. Browsers change line breaks, and send nothing for an unticked box.
func digest(values []string) string {
	sum := sha256.Sum256([]byte(strings.ReplaceAll(strings.Join(values, "\x00"), "\r\n", "\n")))
	return hex.EncodeToString(sum[:digestSize/2])
}

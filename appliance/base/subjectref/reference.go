// Package subjectref finds subjects by the bank's reference, which is stored only as a blind index.
//
// A reference can have several Unicode forms that look the same. New references are indexed in a normalised
// form; those that an earlier release indexed verbatim are found too.
//
// A reference that was read from a file may begin with a byte order mark. It names the same person as one without, but
// keeps an index of its own: releases up to 0.6.0 look only there, and may have stored a subject under each.
package subjectref

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/textfile"
)

// BlindIndexes returns the blind indexes under which a reference may be stored. A new reference uses the
// first.
func BlindIndexes(v *state.View, t *keys.Tenant, reference string) (all [][]byte, err error) {
	for _, form := range formsOf(reference) {
		b, err := t.BlindIndex("subject_ref", []byte(form))
		if err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	return all, nil
}

// IsAmbiguous reports whether the subjects of one reference are several people, which they are until staff have linked them.
// A session is compared with only one of them, so the rules must not approve it.
func IsAmbiguous(v *state.View, subjects []*command.Subject) bool {
	if len(subjects) < 2 {
		return false
	}
	linked := v.LinkedSubjects(subjects[0].Tenant, subjects[0].Id)
	return slices.ContainsFunc(subjects[1:], func(other *command.Subject) bool { return !slices.Contains(linked, other.Id) })
}

// Text returns a reference without the traces of a file's encoding, or unchanged if it has none.
func Text(reference string) string {
	file := []byte(reference)
	if textfile.EarlierEncoding(file) == textfile.UTF16BE && len(file)%2 != 0 {
		file = append(file, '\n') // the command line has trimmed half of the line end
	}
	decoded := string(textfile.EarlierText(file))

	text := strings.TrimSpace(decoded)
	if decoded == reference || text == "" || strings.ContainsFunc(text, unicode.IsControl) {
		return reference
	}
	return text
}

// formsOf returns the forms of a reference as it was given, and then those that differ from them by a byte order mark.
func formsOf(reference string) []string {

	text := Text(reference)
	plain := unicodeForms(text)
	marked := []string{textfile.Mark + plain[0]}
	if text == reference {
		return slices.Concat(plain, marked)
	}
	return slices.Concat(marked, unicodeForms(reference), plain)
}

// unicodeForms returns the forms of a reference: trimmed and composed (NFC), verbatim, and decomposed (NFD)
// as some systems write it.
func unicodeForms(reference string) []string {
	plain := strings.TrimSpace(norm.NFC.String(reference))
	if plain == "" { // a reference of only white space has always been valid
		return []string{reference}
	}
	var all []string
	for _, form := range []string{plain, reference, norm.NFD.String(plain)} {
		if !slices.Contains(all, form) {
			all = append(all, form)
		}
	}
	return all
}

// Find returns the subjects stored under any of the indexes. There can be several if an earlier release
// treated two forms of a reference as different subjects.
func Find(v *state.View, tenant string, index [][]byte) (all []*command.Subject, err error) {
	for _, b := range index {
		u, err := v.SubjectByReference(tenant, b)
		if errors.Is(err, state.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(all, func(o *command.Subject) bool { return bytes.Equal(o.Reference, u.Reference) }) {
			all = append(all, u)
		}
	}
	return all, nil
}

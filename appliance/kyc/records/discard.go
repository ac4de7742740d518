package records

import (
	"context"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// IsUndecided reports whether a proposal that ended like this may still be applied, so that its blobs must stay. A cancellation stops
// a proposal only before it is sent.
func IsUndecided(answer *command.Answer, err error) bool {
	if answer == nil {
		return !errors.Is(err, context.Canceled)
	}
	return answer.Proposal != "" // it waits for a second person
}

// IsReferenced reports whether the state refers to a blob. A state that cannot be read counts as doing so.
func IsReferenced(s *state.State, name string) bool {
	has, err := state.Read(s, func(v *state.View) (bool, error) { return v.HasBlob(name), nil })
	return has || err != nil
}

// Discard removes from all nodes those of an upload's blobs to which the state does not refer, as after a refusal or a repetition.
// No command that names them may be undecided. It returns cause, to which only a failing disk adds.
func (s *Store) Discard(cause error, names ...string) error {
	unused := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" || IsReferenced(s.State, name) })
	if len(unused) == 0 {
		return cause
	}
	if err := s.Copies.Discard(unused...); err != nil {
		return errors.Join(cause, err)
	}
	return cause
}

// BlobsOf returns the names of the blobs of some evidence.
func BlobsOf(all ...*command.Evidence) (names []string) {
	for _, e := range all {
		names = append(names, e.GetBlob())
	}
	return names
}

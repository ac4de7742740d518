package db

import "errors"

var (
	// ErrUnusable means that the file is damaged, or that a fatal error (an undecodable entry, a failing
	// disk) has stopped the state. No more entries are applied.
	ErrUnusable = errors.New("the state cannot be used")
	// ErrDamaged means that a page or a row of the file is corrupt. It is wrapped with ErrUnusable.
	ErrDamaged = errors.New("the file is damaged")
	// ErrNotFound means that a row does not exist.
	ErrNotFound = errors.New("not found")
	// ErrClosed means that the state has been closed.
	ErrClosed = errors.New("the state is closed")
)

// ErrNoEntryIndex means that a row's key lacks the entry index that it must contain.
var ErrNoEntryIndex = errors.New("the row's key has no entry index")

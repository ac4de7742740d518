package list

import (
	"errors"
	"fmt"

	"gatehouse/appliance/kyc/table"
)

// ErrUnknown means that a file has none of the formats. Read returns it, and the errors of package table, in a *table.Error.
var ErrUnknown = errors.New("unknown list format")

// ErrOwn matches the errors in a bank's own list, which the bank can correct itself.
var ErrOwn = errors.New("a list of your own is faulty")

// ownError makes its cause match ErrOwn.
type ownError struct{ error }

func (e ownError) Unwrap() error { return e.error }

func (ownError) Is(target error) bool { return target == ErrOwn }

// markOwn makes an *Error match ErrOwn, and returns err.
func markOwn(err error) error {
	if placed := (*table.Error)(nil); errors.As(err, &placed) {
		placed.Err = ownError{placed.Err}
	}
	return err
}

// errBirth labels an unparsable date in List.UnreadAt.
var errBirth = errors.New("date of birth")

// errFewerEntries reports a file that is well formed, but has fewer entries than its header announces.
func errFewerEntries(found, announced int) error {
	return fmt.Errorf("only %d of %d entries are there, so %w", found, announced, table.ErrCutOff)
}

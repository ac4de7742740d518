package state

import (
	"bytes"
	"fmt"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// sinceChecksums is the version from which rows have checksums.
const sinceChecksums = 7

// NextChecksumStep returns the payload of the next CHECKSUM_ROWS according to this node's rows, or nil if none is due.
// It may be proposed only if a majority of the voters returns the same.
func (v *View) NextChecksumStep() (*command.ChecksumRows, error) {
	progress, err := db.LoadOptional[command.ChecksumProgress](v, table.Meta, table.MetaChecksums)
	if progress == nil && err == nil && v.Version() >= sinceChecksums && !v.HasChecksums() {
		return &command.ChecksumRows{}, nil
	}
	return progress.GetNext(), err
}

// checksumRows is the rule of CHECKSUM_ROWS. It compares the rows of the previous step with the majority's, and
// ignores a repeated step.
func (a *applier) checksumRows(p *command.ChecksumRows) error {
	own, err := newView(a.Tables, 0).NextChecksumStep()
	if own == nil || own.Step != p.Step {
		return err
	}
	if !bytes.Equal(own.Digest, p.Digest) {
		return fmt.Errorf("%w: %w: rows from an earlier release differ from those of the other nodes", ErrUnusable, ErrDamaged)
	}
	a.afterFlush = func() error { return a.TakeChecksumStep(p.Step + 1) }
	return nil
}

package proposal

import (
	"fmt"
	"io"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// AddCommitments adds to an event cryptographic commitments to the non-empty values, which the log must not
// show. Their openings are encrypted with the subject's key.
func (b *Backend) AddCommitments(e *command.Event, u *keys.Subject, tenant string, values ...audit.Opening) error {
	opened, err := b.AddDetachedCommitments(e, tenant, values...)
	if err != nil {
		return err
	}
	e.Openings, err = b.SealCompact(u, keys.FieldLocation{Table: "openings", Field: e.Action, Row: e.ObjectId, Version: 1}, opened)
	return err
}

// AddDetachedCommitments is like AddCommitments for values that belong to no stored subject. It returns the
// openings instead of storing them.
func (p *Proposer) AddDetachedCommitments(e *command.Event, tenant string, values ...audit.Opening) (opened []audit.Opening, err error) {
	e.Commitments = map[string][]byte{}
	for _, o := range values {
		if o.Value == "" {
			continue
		}
		if _, err := io.ReadFull(p.Rand, o.R[:]); err != nil {
			return nil, err
		}
		sum, err := o.Commit(tenant)
		if err != nil {
			return nil, fmt.Errorf("commitment to %s: %w", o.Field, err)
		}
		e.Commitments[o.Field] = sum[:]
		opened = append(opened, o)
	}
	return opened, nil
}

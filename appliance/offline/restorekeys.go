package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// restoreKeys writes the key-ring of a rebuilt state into dir. A cluster's state records which key-ring it
// uses. A single node's state does not, so each candidate key-ring is tested against the state's encrypted
// keys.
func (o *openedBackup) restoreKeys(ctx context.Context, r *rebuiltState, ring *command.Ring, dir string, slot keys.Method) (*keys.Store, error) {
	if ring != nil {
		k, err := o.restoreKeyRing(ctx, ring.Sum, dir, slot)
		if errors.Is(err, backup.ErrMissing) {
			err = backup.ErrStaleKeys
		}
		return k, withAcceptLossHint(err)
	}
	sums, err := o.keys.CandidateRings(ctx, o.archive, o.branch, r.index)
	if err != nil {
		return nil, withAcceptLossHint(err)
	}
	var first error
	for _, sum := range sums {
		err := o.checkKeyRing(ctx, r.State, sum[:], dir)
		if err == nil {
			return o.restoreKeyRing(ctx, sum[:], dir, slot)
		}
		if !errors.Is(err, backup.ErrStaleKeys) && !errors.Is(err, backup.ErrSecret) && !backup.IsDataLoss(err) {
			return nil, err
		}
		if first == nil || errors.Is(first, backup.ErrMissing) {
			first = err
		}
	}
	return nil, first
}

func (o *openedBackup) restoreKeyRing(ctx context.Context, sum []byte, dir string, slot keys.Method) (*keys.Store, error) {
	return o.keys.Restore(ctx, o.secret, sum, dir, rand.Reader, firstSlot(ctx, slot))
}

// checkKeyRing checks that a key-ring opens the key of every tenant and subject. Error: backup.ErrStaleKeys.
func (o *openedBackup) checkKeyRing(ctx context.Context, s *state.State, sum []byte, dir string) (err error) {
	if dir, err = os.MkdirTemp(dir, "keys-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	k, err := o.restoreKeyRing(ctx, sum, dir, keys.Shares{Threshold: 2, Count: 2}) // the shares are dropped, so no secret reaches the disk
	if err != nil {
		return err
	}
	defer k.Seal()
	return s.View(func(v *state.View) error {
		tenants, err := v.Tenants()
		for _, row := range tenants {
			t, err := k.Tenant(row.Id, row.Key)
			if err == nil {
				err = v.EachSubjectKey(row.Id, func(w keys.WrappedKey) error {
					_, err := t.RestrictedSubject(w.Subject, w.Key) // needs no tenant's key in the HSM
					return errors.Join(err, ctx.Err())
				})
			}
			if err != nil {
				return fmt.Errorf("%w (tenant %s: %v)", backup.ErrStaleKeys, row.Id, err)
			}
		}
		return err
	})
}

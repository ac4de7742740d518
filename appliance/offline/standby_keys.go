package offline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// errSecretChanged means that new key copies are encrypted to a secret that the standby lacks.
var errSecretChanged = errors.New("the backup's recovery secret was changed: stop the standby, and run 'gatehouse standby init' with the new secret")

// stageKeysAt stages the key-ring that the state needs at index, before the state gets there. The standby thus
// never has records that it could not decrypt if the backup were lost.
func (s *Standby) stageKeysAt(ctx context.Context, branch, index uint64) error {
	sum, marked, err := s.backup.archive.RingAt(ctx, branch, index)
	if err != nil || !marked {
		return err
	}
	return s.stageKeys(ctx, sum, index)
}

func (s *Standby) stageKeys(ctx context.Context, sum [32]byte, index uint64) error {
	if sum == s.keys.RingSum() {
		return nil
	}
	if _, err := s.keys.ReadStaged(sum); err == nil && s.file.Staged != nil && [32]byte(s.file.Staged.Sum) == sum {
		return nil
	}
	err := s.backup.keys.Stage(ctx, s.backup.secret, sum, s.keys, func(next *keys.Store) error {
		return s.storeSources(&stagedRing{sum[:], index}, s.keys, next)
	})
	if errors.Is(err, backup.ErrMissing) || errors.Is(err, backup.ErrEmpty) {
		return backup.ErrStaleKeys
	}
	return explainForeignRing(err)
}

// storeSources writes standby.json with the source encrypted by each of the stores.
func (s *Standby) storeSources(staged *stagedRing, stores ...*keys.Store) error {
	next := *s.file
	next.Staged, next.Sources = staged, nil
	for _, k := range stores {
		sealed, err := s.source.seal(k)
		if err != nil {
			return err
		}
		next.Sources = append(next.Sources, sealed)
	}
	if err := next.write(s.Data); err != nil {
		return err
	}
	*s.file = next
	return nil
}

// adoptKeys replaces the key-ring with the one that the state needs. That destroys the erasure keys that the
// cluster has destroyed. A single node's state does not name its key-ring, so the staged one is taken.
func (s *Standby) adoptKeys(ctx context.Context) error {
	var want []byte
	_, index := s.position()
	if s.file.Staged != nil && s.file.Staged.Index <= index {
		want = s.file.Staged.Sum
	}
	err := s.state.View(func(v *state.View) error {
		ring, err := v.KeyRing()
		if err == nil {
			want = ring.Sum
		}
		return ignoreError(err, state.ErrNotFound)
	})
	if err != nil || want == nil || s.file.Untrusted {
		return err
	}
	if sum := [32]byte(want); sum != s.keys.RingSum() {
		if err := s.stageKeys(ctx, sum, index); err != nil {
			return err
		}
		file, err := s.keys.ReadStaged(sum)
		if err == nil {
			err = s.keys.Adopt(file, sum)
		}
		if err != nil {
			return explainForeignRing(err)
		}
	}
	if s.file.Staged == nil || !bytes.Equal(s.file.Staged.Sum, want) {
		return nil
	}
	return s.storeSources(nil, s.keys)
}

// explainForeignRing adds advice to the error for a key-ring that does not descend from the standby's, as
// after a restore that has lost a change of the keys.
func explainForeignRing(err error) error {
	if errors.Is(err, keys.ErrNotNewer) || errors.Is(err, keys.ErrWrongKey) {
		return fmt.Errorf("the cluster has gone back to earlier keys (%w): delete the standby, and run 'gatehouse standby init' again", err)
	}
	return err
}

// wipeErased overwrites the remains of erased subjects in the state's file, once their keys are destroyed.
func (s *Standby) wipeErased(ctx context.Context) error {
	until, err := state.Read(s.state, func(v *state.View) (uint64, error) { return v.LastRotatedErasure(), nil })
	if err != nil {
		return err
	}
	if until <= s.file.WipedUntil || s.file.Staged != nil || s.file.Untrusted || s.keys.HasOldHSMKey(s.HSM.Token) {
		return nil
	}
	if err := s.state.WipeFreePages(ctx.Err); err != nil {
		return err
	}
	s.file.WipedUntil = until
	return s.file.write(s.Data)
}

// checkSecret returns errSecretChanged unless the standby's secret is that of one of the cluster's backups.
func (s *Standby) checkSecret() error {
	receiver, err := s.backup.secret.Receiver()
	if err != nil {
		return err
	}
	return s.state.View(func(v *state.View) error {
		both, err := v.Backups()
		if err != nil || slices.ContainsFunc(both[:], func(b *command.Backup) bool { return bytes.Equal(b.GetReceiver(), receiver.Public()) }) {
			return err
		}
		return errSecretChanged
	})
}

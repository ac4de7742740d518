package offline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"gatehouse/store/backup"
)

// errRival means that the backup has the fence of another standby.
var errRival = errors.New("was promoted first")

// writeFence leaves the signed fence in both targets, because the old site may reach only one of them. The first
// target that can be written decides between two standbys.
func (s *Standby) writeFence(ctx context.Context, p *promotion) error {
	signed, err := p.Fence.Sign(s.keys)
	if err != nil {
		return err
	}
	// A rival may have reached only the target that does not decide here.
	other, keysErr := s.backup.data, s.checkKeysPresent(ctx)
	if p.Detached == "" {
		other = s.backup.ring
	}
	if err := s.checkNoRival(ctx, other, p); errors.Is(err, errRival) {
		return err
	}
	if p.Detached == "" {
		if err := s.claimFence(ctx, s.backup.data, p, signed); err != nil {
			return fmt.Errorf("the standby was not promoted: %w", err)
		}
		p.Fenced = true
	}
	if keysErr == nil {
		keysErr = s.claimFence(ctx, s.backup.ring, p, signed)
	}
	switch {
	case keysErr == nil:
		p.Fenced = true
	case errors.Is(keysErr, errRival) && !p.Fenced:
		return keysErr
	default:
		s.Log.Warn("no fence was left in the folder of the keys", "error", keysErr)
	}
	return nil
}

// checkKeysPresent returns an error unless the key target is the cluster's. A folder that is not mounted may be
// writable too, but no old node would find a fence in it.
func (s *Standby) checkKeysPresent(ctx context.Context) error {
	k, err := backup.OpenKeys(ctx, s.backup.ring)
	if err == nil && k.Cluster != s.file.Cluster {
		return backup.ErrCluster
	}
	return err
}

// checkNoRival returns errRival if t has a valid fence of another standby.
func (s *Standby) checkNoRival(ctx context.Context, t backup.Target, p *promotion) error {
	other, _, err := backup.FindFence(ctx, t, p.Fence.Cluster, p.Branch, s.keys)
	if other != nil && other.Standby != p.Fence.Standby {
		return fmt.Errorf("the standby %s %w, at %s: use that site, or 'gatehouse restore' if it is lost too", other.Standby, errRival,
			other.At.Format(time.RFC3339))
	}
	return ignoreError(err, backup.ErrFence)
}

// claimFence replaces only a forged fence, or one that an interrupted promotion of this standby has left.
func (s *Standby) claimFence(ctx context.Context, t backup.Target, p *promotion, signed []byte) error {
	if err := s.checkNoRival(ctx, t, p); err != nil {
		return err
	}
	err := backup.PutFence(ctx, t, p.Fence.Epoch, signed)
	if errors.Is(err, fs.ErrExist) {
		if err := s.checkNoRival(ctx, t, p); err != nil {
			return err
		}
		err = backup.ReplaceFence(ctx, t, p.Fence.Epoch, signed)
	}
	if err != nil {
		return fmt.Errorf("the fence cannot be written: %w", err)
	}
	return nil
}

package tier

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"gatehouse/cluster/replica"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

// hungPause is how long the backup is asked first after a target has hung, so that it delays one read and not all.
const hungPause = 30 * time.Second

// Fetch returns the verified, still encrypted bytes of a picture in the tier, or nil for any other blob. It asks the
// tier and then the backups, and stores nothing. It returns blob.ErrNotFound only if all of them answered and none has an
// intact copy, and otherwise replica.ErrTier. A forgotten target need not answer.
func (s *Service) Fetch(ctx context.Context, name string) ([]byte, error) {
	var mark *command.TieredBlob
	var t *command.Tier
	err := s.State.View(func(v *state.View) (err error) {
		if mark, err = v.TieredBlob(name); mark != nil {
			t, err = v.Tier()
		}
		return err
	})
	if mark == nil || err != nil {
		return nil, err
	}
	row := tiered.TierTarget(t, mark.Target)
	if row == nil {
		return nil, fmt.Errorf("%w: picture %s is in an unknown target of the storage tier", state.ErrUnusable, name)
	}
	from := s.target(row)
	if time.Since(time.Unix(0, from.hungNs.Load())) < hungPause {
		if data, err := s.readBackup(ctx, name, mark.Stored); err == nil {
			return data, nil
		}
	}
	data, inTier := from.read(ctx, name, mark.Stored)
	if ctx.Err() == nil && !errors.Is(inTier, keys.ErrSealed) && !s.isForgotten(row) && from.seen.noteRead(name, inTier) {
		s.Log.Warn("a picture cannot be read from the storage tier", "blob", name, "error", inTier)
	}
	if inTier == nil {
		return data, nil
	}
	if errors.Is(inTier, errNoAnswer) {
		from.hungNs.Store(time.Now().UnixNano())
	}
	data, inBackup := s.readBackup(ctx, name, mark.Stored)
	switch {
	case inBackup == nil:
		return data, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(inBackup, blob.ErrNotFound) && (isBadCopy(inTier) || s.isForgotten(row)):
		return nil, fmt.Errorf("%w: neither the storage tier nor a backup has an intact copy of %s", blob.ErrNotFound, name)
	}
	return nil, fmt.Errorf("%w (%v; backup: %v)", replica.ErrTier, inTier, inBackup) // the causes must not pass for a lost picture
}

// isForgotten reports whether an administrator has declared a target gone for good. A trial copy's targets are
// detached too, but they still exist.
func (s *Service) isForgotten(row *command.TierTarget) bool {
	return row.Detached && !s.State.IsCopy()
}

// isBadCopy reports whether a target has answered a read, but without an intact copy.
func isBadCopy(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, backup.ErrChecksum)
}

// readBackup returns a backup's copy of a picture. Error: blob.ErrNotFound, if no backup has an intact one.
func (s *Service) readBackup(ctx context.Context, name string, size int64) ([]byte, error) {
	return guarded(ctx, s.backups, size, func(ctx context.Context) (data []byte, err error) {
		err = s.Backups.FetchPicture(ctx, name, func(r io.Reader, _ int64) (err error) {
			if data, err = backup.ReadVerified(r, name, size); errors.Is(err, backup.ErrChecksum) {
				return blob.ErrMismatch
			}
			return err
		})
		return data, err
	})
}

// CheckReadable returns an error if a target that holds pictures cannot be read.
func (s *Service) CheckReadable(ctx context.Context) error {
	t, err := s.config()
	if err != nil {
		return err
	}
	for _, row := range t.Targets {
		u, err := s.usage(row.Number)
		if err == nil && u.Pictures > 0 {
			err = s.target(row).do(ctx, 0, func(ctx context.Context, in *backup.Tier) error {
				found, err := in.ReadClaim(ctx)
				if err == nil && found.ID != row.Id {
					err = errReplaced
				}
				return err
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) usage(target uint32) (*command.TierUsage, error) {
	return state.Read(s.State, func(v *state.View) (*command.TierUsage, error) { return v.TierUsage(target) })
}

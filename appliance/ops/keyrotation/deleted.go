package keyrotation

import (
	"context"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ringKeyRounding is how much later than its creation a ring key's time may be, since it is rounded up to seconds.
const ringKeyRounding = 2 * time.Second

// isDeletedTenant reports whether an entry of a renewal stands for a deleted tenant, which has no shards to rotate.
func isDeletedTenant(s *command.Shards) bool { return len(s.Shards) == 0 }

// liveShards leaves out the tenants that are deleted by now. Their keys cannot be opened, and are destroyed as a whole.
func (r *Rotator) liveShards(all []*command.Shards) ([]*command.Shards, error) {
	return state.Read(r.State, func(v *state.View) ([]*command.Shards, error) {
		return slices.DeleteFunc(slices.Clone(all), func(s *command.Shards) bool { return v.IsTenantDeleted(s.Tenant) }), nil
	})
}

// destroyDeletedTenants destroys the keys of the deleted tenants. A tenant's own key is only wrapped by the ring key,
// and old copies of the state still have it, so the ring key is replaced too. That comes first, because a tenant that
// is still in the key-ring is what tells the next leader that work is left.
func (r *Rotator) destroyDeletedTenants(ctx context.Context) error {
	all, err := state.Read(r.State, (*state.View).TenantRecords)
	if err != nil {
		return err
	}
	var doomed []string
	var latest int64
	for _, t := range all {
		if t.Deletion == nil || t.Deletion.FinalNs != 0 { // an import may be about to bring a finished one back
			continue
		}
		has, err := r.Keys.HasTenant(t.Id)
		if err != nil {
			return err
		}
		if has {
			doomed, latest = append(doomed, t.Id), max(latest, t.Deletion.AtNs)
		}
	}
	if len(doomed) == 0 {
		return nil
	}
	before := time.Unix(0, latest).Add(ringKeyRounding)
	if now := r.Now(); now.Before(before) { // or the new key would be too old as well
		before = now
	}
	for {
		did, err := r.rotateRingKey(ctx, before)
		if err != nil {
			return err
		}
		if !did {
			return r.CommitChange(ctx, func() (*keys.RingChange, error) { return r.Keys.PrepareTenantDestruction(doomed) })
		}
	}
}

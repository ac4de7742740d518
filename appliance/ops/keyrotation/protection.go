package keyrotation

import (
	"context"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// protectSubjects takes one step towards protecting all people of a tenant that has got a key in the HSM. A renewal
// adds the inner layer to their keys, and destroys the erasure keys that open the earlier copies. A new ring key does
// the same for the earlier copies of the tenant's own record. A locked tenant waits.
func (r *Rotator) protectSubjects(ctx context.Context) (did bool, err error) {
	rows, err := state.Read(r.State, (*state.View).Tenants)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(rows, func(t *command.Tenant) bool {
		return t.HsmKey != nil && t.HsmKey.SubjectsNs == 0 && !r.Keys.TenantLocked(t.Id, t.Key)
	})
	if i < 0 {
		return false, nil
	}
	t := rows[i]
	r.lastCheck.until = time.Time{} // the tenant's own key is being rotated too
	owed, err := r.unprotectedShards(ctx, t.Id)
	if err != nil {
		return false, err
	}
	if len(owed.Shards) > 0 {
		now, err := r.beginRenewal(ctx, []*command.Shards{owed})
		if err != nil {
			return true, err
		}
		return true, r.finishRenewal(ctx, now)
	}
	if did, err := r.rotateRingKey(ctx, time.Unix(0, t.HsmKey.SinceNs)); did || err != nil {
		return true, err
	}
	c := access.Caller{Tenant: t.Id}
	e := proposal.Event(c, audit.TenantKey, "tenant", t.Id)
	e.Facts = map[string]string{"change": "subjects_protected"}
	_, err = r.Propose(ctx, c, command.Type_NOTE_PROTECTED, &command.NoteProtected{SinceNs: t.HsmKey.SinceNs}, nil, e)
	return true, err
}

// unprotectedShards returns a tenant's shards that wrap an unprotected key, with the epochs to retire.
func (r *Rotator) unprotectedShards(ctx context.Context, tenant string) (*command.Shards, error) {
	var found [256]uint32
	for after, more := "", true; more; more = after != "" {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := r.State.View(func(v *state.View) (err error) { after, err = v.UnprotectedShards(tenant, after, &found); return err }); err != nil {
			return nil, err
		}
	}
	owed := &command.Shards{Tenant: tenant}
	for shard, epoch := range found {
		if epoch > 0 {
			owed.Shards, owed.Epochs = append(owed.Shards, byte(shard)), append(owed.Epochs, epoch)
		}
	}
	return owed, nil
}

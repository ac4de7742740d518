package keyrotation

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/ops/tier"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
)

// Every key is replaced when it is a year old, or on request: everything that it wraps is rewrapped with its
// successor, and it is destroyed. Pictures are not touched, because they are encrypted with the subjects' own
// keys. Progress can be derived from the keys themselves, so any node can resume at any step.

// recheckInterval is the wait after a check that found no old keys.
const recheckInterval = time.Hour

// Signers rotates the keys that other parties must adopt: the audit log's signing key and the cluster's CA.
// They are replaced yearly. Separate commands replace them sooner.
type Signers interface {
	Renew(ctx context.Context, before time.Time) error
	Status() ([]KeyLevel, error)
}

// KeyLevel describes one level of the key hierarchy.
type KeyLevel struct {
	Name  string
	Since time.Time // creation of the oldest key; zero if there is none
	Keys  int
	Old   int // number of keys due for replacement
}

// rotationCutoff returns the time before which keys are due for replacement: Age ago, or the last rotation
// request if that is later. It also returns the time of that request.
func (r *Rotator) rotationCutoff() (before time.Time, asked int64, err error) {
	asked, err = state.Read(r.State, func(v *state.View) (int64, error) { return v.RotationCutoff(), nil })
	before = r.Now().Add(-r.Age)
	if at := time.Unix(0, asked); at.After(before) {
		before = at
	}
	return before, asked, err
}

// runRotationStep performs one rotation step, if one is due.
func (r *Rotator) runRotationStep(ctx context.Context) error {
	if did, err := r.protectSubjects(ctx); did || err != nil {
		return err
	}
	before, asked, err := r.rotationCutoff()
	if err != nil || asked == r.lastCheck.asked && r.Now().Before(r.lastCheck.until) {
		return err
	}
	for _, step := range []func(context.Context, time.Time) (bool, error){r.rotateRingKey, r.rotateTenantKeys, r.rotateErasureKeys} {
		if did, err := step(ctx, before); did || err != nil {
			return err
		}
	}
	if r.Signers != nil {
		if err := r.Signers.Renew(ctx, r.Now().Add(-r.Age)); err != nil {
			return err
		}
	}
	r.lastCheck.asked, r.lastCheck.until = asked, r.Now().Add(min(recheckInterval, r.Drain))
	return nil
}

// rotateRingKey replaces the key-ring's own key.
func (r *Rotator) rotateRingKey(ctx context.Context, before time.Time) (did bool, err error) {
	since, others, err := r.Keys.RingKeyStatus()
	misdated := since.After(r.Now().Add(clock.MaxStep)) // the time was ahead, so the key would never seem old
	if err != nil || others == 0 && !since.Before(before) && !misdated {
		return false, err
	}
	if others == 0 {
		// Key creation times are stored in whole seconds.
		return true, r.CommitChange(ctx, func() (*keys.RingChange, error) { return r.Keys.PrepareRingKeyRotation(r.Now().Add(time.Second)) })
	}
	for pause := range 2 { // check again after a pause, by which time writes in flight have been committed
		n, err := r.resealRing(ctx)
		if n > 0 || err != nil {
			return true, err
		}
		if err := r.waitForKeyUsers(ctx, fmt.Sprintf("the key-ring's earlier key is destroyed (pause %d of 2)", pause+1)); err != nil {
			return true, err
		}
	}
	return true, r.CommitChange(ctx, r.Keys.PrepareRingKeyDestruction)
}

// resealBatch collects resealed rows, each with the hash of its previous value.
type resealBatch struct {
	rows  []*command.Resealed
	bytes int
	err   error
}

// addResealed decodes a row into m and adds it to the batch if change modifies it.
func addResealed[M proto.Message](of *resealBatch, table string, k, row []byte, m M, change func(M) (bool, error)) {
	if of.err != nil || len(of.rows) == state.MaxResealed || of.bytes > 0 && of.bytes+len(row) > state.MaxPolicy { // the rest goes into the next batch
		return
	}
	if of.err = proto.Unmarshal(row, m); of.err != nil {
		return
	}
	changed, err := change(m)
	if err != nil || !changed {
		of.err = err
		return
	}
	before := sha256.Sum256(row)
	after, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	of.rows, of.bytes, of.err = append(of.rows, &command.Resealed{Table: table, Key: k, Before: before[:], Row: after}), of.bytes+len(after), err
}

// proposeResealed proposes the batch and returns its number of rows.
func (r *Rotator) proposeResealed(ctx context.Context, of *resealBatch) (int, error) {
	if of.err != nil || len(of.rows) == 0 {
		return 0, of.err
	}
	e := &command.Event{Action: string(audit.KeyRotate), ObjectType: "sealed_rows", Result: string(audit.OK),
		Facts: map[string]string{"rows": fmt.Sprint(len(of.rows))}}
	_, err := r.Propose(ctx, access.Caller{}, command.Type_RESEAL, &command.Reseal{Rows: of.rows}, nil, e)
	return len(of.rows), err
}

func (r *Rotator) sealedRows(table string, parts ...string) (k, rows [][]byte, err error) {
	err = r.State.View(func(v *state.View) error { k, rows = v.SealedRows(table, parts...); return nil })
	return k, rows, err
}

// resealRing re-encrypts, with the active ring key, the rows that are encrypted with an earlier ring key.
func (r *Rotator) resealRing(ctx context.Context) (int, error) {
	of := &resealBatch{}
	ks, rows, err := r.sealedRows("tenants")
	if err != nil {
		return 0, err
	}
	for i, k := range ks {
		addResealed(of, "tenants", k, rows[i], &command.Tenant{}, func(t *command.Tenant) (bool, error) {
			if !r.Keys.NeedsRewrap(t.Key) {
				return false, nil
			}
			t.Key, err = r.Keys.RewrapTenant(t.Id, t.Key)
			return true, err
		})
	}
	field := func(place keys.FieldLocation, sealed *[]byte) (bool, error) {
		if len(*sealed) == 0 || !r.Keys.NeedsRewrap(*sealed) {
			return false, nil
		}
		*sealed, err = r.Keys.ResealField(place, *sealed)
		return true, err
	}
	tierKeys, tierRows, err := r.sealedRows("meta", table.TierRow)
	if err != nil {
		return 0, err
	}
	for i := range tierKeys {
		addResealed(of, "meta", tierKeys[i], tierRows[i], &command.Tier{}, func(t *command.Tier) (changed bool, err error) {
			for _, target := range t.Targets {
				one, failed := field(tier.AccessPlace(), &target.Access)
				changed, err = changed || one, errors.Join(err, failed)
			}
			return changed, err
		})
	}
	for _, name := range []string{table.AuthorityRow, table.APIAuthorityRow, table.BackupRow, table.SecondBackupRow} {
		ks, rows, err := r.sealedRows("meta", name)
		if err != nil {
			return 0, err
		}
		if len(ks) == 0 {
			continue
		}
		if name == table.BackupRow || name == table.SecondBackupRow {
			addResealed(of, "meta", ks[0], rows[0], &command.Backup{}, func(b *command.Backup) (bool, error) {
				one, err := field(backupPlace("key"), &b.Key)
				two, also := field(backupPlace("access"), &b.Access)
				return one || two, errors.Join(err, also)
			})
			continue
		}
		addResealed(of, "meta", ks[0], rows[0], &command.Authority{}, func(a *command.Authority) (bool, error) {
			one, err := field(authorityPlace(), &a.Key)
			two, also := field(authorityPlace(), &a.NextKey)
			return one || two, errors.Join(err, also)
		})
	}
	return r.proposeResealed(ctx, of)
}

// rotateTenantKeys replaces the tenants' keys. An earlier key stays usable for decryption until the stored
// responses that it sealed have expired.
func (r *Rotator) rotateTenantKeys(ctx context.Context, before time.Time) (did bool, err error) {
	ks, rows, err := r.sealedRows("tenants")
	if err != nil {
		return false, err
	}
	of := &resealBatch{}
	var renewed []*keys.Tenant // rotated at least Pause ago
	var drained []*command.Tenant
	for i, k := range ks {
		addResealed(of, "tenants", k, rows[i], &command.Tenant{}, func(t *command.Tenant) (bool, error) {
			since := time.Unix(0, max(t.KeyNs, t.CreatedNs))
			one, err := r.Keys.Tenant(t.Id, t.Key)
			if err != nil {
				return false, err
			}
			rotating, _, err := one.KeyProgress()
			if err != nil {
				return false, err
			}
			if rotating {
				if r.Now().Sub(since) >= r.Pause {
					renewed = append(renewed, one)
				}
				if r.Now().Sub(since) >= r.Drain && !one.Locked() { // a locked tenant's rows cannot be resealed
					drained = append(drained, t)
				}
				return false, nil
			}
			if !since.Before(before) {
				return false, nil
			}
			t.KeyNs = r.Now().UnixNano()
			t.Key, err = r.Keys.RotateTenant(t.Id, t.Key)
			return true, err
		})
	}
	if n, err := r.proposeResealed(ctx, of); n > 0 || err != nil {
		return true, err
	}
	if len(renewed) > 0 {
		sum := r.Keys.RingSum()
		if err := r.CommitChange(ctx, func() (*keys.RingChange, error) { return r.Keys.PrepareErasureRewrap(renewed) }); err != nil || r.Keys.RingSum() != sum {
			return true, err
		}
	}
	return r.destroyOldTenantKeys(ctx, drained)
}

// destroyOldTenantKeys destroys the tenants' earlier keys once nothing is sealed with them.
func (r *Rotator) destroyOldTenantKeys(ctx context.Context, all []*command.Tenant) (did bool, err error) {
	if len(all) == 0 {
		return false, nil
	}
	var begins [][]byte
	for _, t := range all {
		one, err := r.Keys.Tenant(t.Id, t.Key)
		if err != nil {
			return false, err
		}
		earlier, err := one.OldKeyPrefixes()
		if err != nil {
			return false, err
		}
		begins = append(begins, earlier...)
		if n, err := r.resealTenant(ctx, t.Id, one, earlier); n > 0 || err != nil {
			return true, err
		}
	}
	for at := (&state.ScanCursor{}); !at.Done; {
		found := ""
		if err := r.State.View(func(v *state.View) error { found = v.FindBytes(begins, at); return nil }); err != nil {
			return false, err
		}
		if found != "" {
			r.Log.Warn("the earlier key of a tenant is kept, because something is still sealed with it", "table", found)
			return false, nil
		}
	}
	of := &resealBatch{}
	ks, rows, err := r.sealedRows("tenants")
	if err != nil {
		return false, err
	}
	for i, k := range ks {
		addResealed(of, "tenants", k, rows[i], &command.Tenant{}, func(t *command.Tenant) (bool, error) {
			if !slices.ContainsFunc(all, func(o *command.Tenant) bool { return o.Id == t.Id && string(o.Key) == string(t.Key) }) {
				return false, nil
			}
			t.Key, err = r.Keys.FinishTenantRotation(t.Id, t.Key)
			return true, err
		})
	}
	n, err := r.proposeResealed(ctx, of)
	return n > 0, err
}

// resealTenant re-encrypts, with a tenant's active key, the rows that are encrypted with the tenant's earlier
// keys.
func (r *Rotator) resealTenant(ctx context.Context, id string, one *keys.Tenant, earlier [][]byte) (int, error) {
	of := &resealBatch{}
	field := func(place keys.FieldLocation, sealed *[]byte) (bool, error) {
		if !slices.ContainsFunc(earlier, func(b []byte) bool { return len(*sealed) > len(b) && string((*sealed)[:len(b)]) == string(b) }) {
			return false, nil
		}
		b, err := one.Open(place, *sealed)
		if err != nil {
			return false, err
		}
		defer clear(b)
		*sealed, err = one.Seal(place, b)
		return true, err
	}
	webhook := func(w *command.Webhook) (did bool, err error) {
		for _, s := range w.Secrets {
			one, also := field(webhookPlace(w.Id), &s.Sealed)
			did, err = did || one, errors.Join(err, also)
		}
		return did, err
	}
	for _, table := range []string{"tenants", "users", "webhooks", "providers", "policies"} {
		ks, rows, err := r.sealedRows(table, id)
		if err != nil {
			return 0, err
		}
		for i, k := range ks {
			switch table {
			case "tenants":
				addResealed(of, table, k, rows[i], &command.Tenant{}, func(t *command.Tenant) (did bool, err error) {
					for _, c := range t.Connectors {
						for _, s := range c.Secrets {
							one, also := field(connector.SecretPlace(c.Name), &s.Sealed)
							did, err = did || one, errors.Join(err, also)
						}
					}
					return did, err
				})
			case "users":
				addResealed(of, table, k, rows[i], &command.User{}, func(u *command.User) (bool, error) {
					names, err := field(userPlace(u.Id, "names"), &u.Names)
					secrets, also := field(userPlace(u.Id, "secrets"), &u.Secrets)
					return names || secrets, errors.Join(err, also)
				})
			case "webhooks":
				addResealed(of, table, k, rows[i], &command.Webhook{}, webhook)
			case "providers":
				addResealed(of, table, k, rows[i], &command.Provider{}, func(p *command.Provider) (bool, error) { return field(providerPlace(id), &p.Secret) })
			case "policies":
				addResealed(of, table, k, rows[i], &command.Policy{}, func(p *command.Policy) (did bool, err error) {
					did, err = field(policyPlace(p), &p.Sealed)
					for _, w := range p.GetWebhooks().GetAll() {
						one, also := webhook(w)
						did, err = did || one, errors.Join(err, also)
					}
					return did, err
				})
			}
		}
	}
	return r.proposeResealed(ctx, of)
}

// authorityPlace and the functions below return the keys.FieldLocation of each sealed field in the state. They must
// match the packages that seal the fields: membership, archiver, staff, webhook and policy.
func authorityPlace() keys.FieldLocation {
	return keys.FieldLocation{Table: "meta", Field: "authority_key", Row: "authority", Version: 1}
}
func backupPlace(field string) keys.FieldLocation {
	return keys.FieldLocation{Table: "meta", Field: field, Row: "backup", Version: 1}
}
func userPlace(user, field string) keys.FieldLocation {
	return keys.FieldLocation{Table: "users", Field: field, Row: user, Version: 1}
}
func webhookPlace(webhook string) keys.FieldLocation {
	return keys.FieldLocation{Table: "webhooks", Field: "secret", Row: webhook, Version: 1}
}
func policyPlace(p *command.Policy) keys.FieldLocation {
	return keys.FieldLocation{Table: "policies", Field: p.Kind, Row: hex.EncodeToString(p.Sum), Version: 1}
}
func providerPlace(tenant string) keys.FieldLocation {
	return keys.FieldLocation{Table: "providers", Field: "secret", Row: tenant, Version: 1}
}

// rotateErasureKeys starts and finishes a renewal of old shards, which rewraps their subjects' keys.
func (r *Rotator) rotateErasureKeys(ctx context.Context, before time.Time) (did bool, err error) {
	old, _, _, err := r.oldShards(before)
	if err != nil || len(old) == 0 {
		return false, err
	}
	now, err := r.beginRenewal(ctx, old)
	if err != nil {
		return true, err
	}
	return true, r.finishRenewal(ctx, now)
}

// oldShards returns the shards whose keys are older than before, up to the limit of one renewal. It also
// returns the number of old shards and of all shards.
func (r *Rotator) oldShards(before time.Time) (all []*command.Shards, old, of int, err error) {
	rows, err := state.Read(r.State, (*state.View).Tenants)
	if err != nil {
		return nil, 0, 0, err
	}
	for _, t := range rows {
		s, err := state.Read(r.State, func(v *state.View) (*command.Shards, error) { return v.OldShards(t, before.UnixNano()), nil })
		if err != nil {
			return nil, 0, 0, err
		}
		if len(s.Shards) > 0 && old+len(s.Shards) <= state.MaxShards {
			all = append(all, s)
		}
		old, of = old+len(s.Shards), of+256
	}
	return all, old, of, nil
}

// Rotate requests the replacement of all existing keys.
func (r *Rotator) Rotate(ctx context.Context, c access.Caller) error {
	c.Tenant = ""
	_, err := r.Propose(ctx, c, command.Type_ROTATE_KEYS, &command.RotateKeys{}, nil, proposal.Event(c, audit.KeyRotate, "keys", ""))
	return err
}

// Levels returns the age of the keys at each level, and how many are due for replacement.
func (r *Rotator) Levels(ctx context.Context) (all []KeyLevel, err error) {
	if err := r.Raft.Read(ctx); err != nil {
		return nil, err
	}
	before, _, err := r.rotationCutoff()
	if err != nil {
		return nil, err
	}
	since, others, err := r.Keys.RingKeyStatus()
	if err != nil {
		return nil, err
	}
	ring := KeyLevel{Name: "ring", Since: since, Keys: 1 + others, Old: others}
	if since.Before(before) {
		ring.Old++
	}
	tenants := KeyLevel{Name: "tenants"}
	rows, err := state.Read(r.State, (*state.View).Tenants)
	if err != nil {
		return nil, err
	}
	for _, t := range rows {
		at := time.Unix(0, max(t.KeyNs, t.CreatedNs)).UTC()
		if tenants.Keys++; at.Before(before) {
			tenants.Old++
		}
		if tenants.Since.IsZero() || at.Before(tenants.Since) {
			tenants.Since = at
		}
	}
	_, old, of, err := r.oldShards(before)
	if err != nil {
		return nil, err
	}
	now, err := r.activeRenewal()
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return nil, err
	}
	for _, s := range now.GetShards() { // their earlier keys exist until the renewal ends
		old = min(old+len(s.Shards), of)
	}
	all, err = []KeyLevel{ring, tenants, {Name: "people", Keys: of, Old: old}}, nil
	if r.Signers != nil {
		var signers []KeyLevel
		signers, err = r.Signers.Status()
		all = append(all, signers...)
	}
	return all, err
}

package state

import (
	"encoding/binary"
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/roster"
	"gatehouse/store/state/table"
)

// sinceShardRotation is the version that introduced the rotation of the shards' erasure keys. Before it, an
// erased person's data could be decrypted with an older copy of the state.
const sinceShardRotation = 4

const (
	// MaxShards limits the shards in one rotation to sixteen tenants' worth. Writing their rows takes an
	// entry about ten milliseconds.
	MaxShards = 4096
	// MaxRewrapped limits the subjects rewrapped by one entry, to keep the entry short. Their keys take 110
	// KiB, or 140 KiB if they are protected.
	MaxRewrapped = 1000
	// maxErasuresScanned limits the erasures read at the start of a rotation, to keep the entry short. The
	// next rotation covers the rest.
	maxErasuresScanned = 32 << 10
)

// hasCurrentKeyEpoch reports whether a new subject's key is wrapped by an erasure key that is not being
// retired, and is protected if its tenant is.
func (a *applier) hasCurrentKeyEpoch(u *command.Subject) bool {
	return keys.EpochOf(u.Key) >= shardEpoch(a, a.Tenant, keys.Shard(u.Id)) && !a.lacksProtection(u)
}

// shardEpoch returns the lowest key epoch that a shard accepts, or 0 if it accepts any.
func shardEpoch(r db.Reader, tenant string, shard byte) uint32 {
	if b := r.Get(table.Shards, table.Key(tenant, string([]byte{shard}))); len(b) == 12 {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

// shardEpochs returns shardEpoch for each shard of a tenant.
func shardEpochs(r db.Reader, tenant string) (all [256]uint32) {
	for shard := range all {
		all[shard] = shardEpoch(r, tenant, byte(shard))
	}
	return all
}

func encodeEpoch(epoch uint32, ns int64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, epoch), uint64(ns))
}

// queueKeyDestruction records that the erasure key that wraps an erased subject's key must be destroyed.
func (a *applier) queueKeyDestruction(u *command.Subject, ns int64) error {
	if rule.IsLegacy(a, sinceShardRotation) {
		return nil
	}
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(u.Tenant))
	if err != nil {
		return db.CorruptRowError(table.Tenants, table.Key(u.Tenant), err)
	}
	if t.Test == LoadTestTenant { // load tests have thousands of subjects, and no real people
		return nil
	}
	u.ErasedIndex = a.Index
	a.Put(table.Erasures, erasureKey(u), encodeEpoch(max(1, keys.EpochOf(u.Key)), ns))
	return nil
}

func erasureKey(u *command.Subject) []byte {
	return table.Key(table.Uint64Key(u.ErasedIndex)+u.Tenant, u.Id)
}

// pendingErasure is a decoded row of the erasures table.
type pendingErasure struct {
	index           uint64
	Tenant, Subject string
	epoch           uint32 // epoch of the subject's key
	ns              int64
}

// DecodeErasure decodes a row of table.Erasures.
func DecodeErasure(k, v []byte) (pendingErasure, error) {
	if len(k) < 8 || len(v) != 12 {
		return pendingErasure{}, db.CorruptRowError(table.Erasures, k, db.ErrNoEntryIndex)
	}
	at := table.SplitKey(k[8:], 2)
	return pendingErasure{binary.BigEndian.Uint64(k), at[0], at[1], binary.BigEndian.Uint32(v), int64(binary.BigEndian.Uint64(v[4:]))}, nil
}

// isStillDeleting reports whether later TICKs still have rows to delete for an erasure.
func isStillDeleting(r db.Scanner, e pendingErasure) bool {
	return r.Get(table.Deadlines, erasureDeadlineKey(&command.Subject{Tenant: e.Tenant, Id: e.Subject, ErasedNs: e.ns})) != nil
}

// startShardRotation starts to rotate the erasure keys of some shards. From now on these shards reject keys
// of earlier epochs, so a scan of their subjects after this entry finds every old key.
func (a *applier) startShardRotation(p *command.RenewShards) error {
	r := p.Renewal
	if a.Get(table.Meta, table.MetaRenewal) != nil {
		return rule.Refuse(OtherRenewal)
	}
	n := 0
	for _, s := range r.GetShards() {
		if n += len(s.Shards); n > MaxShards || len(s.Shards) != len(s.Epochs) || a.Get(table.Tenants, table.Key(s.Tenant)) == nil {
			return rule.Refuse(Malformed)
		}
		if rule.IsTenantDeleted(a, s.Tenant) { // all its keys are destroyed, so it has no shards to rotate
			if n++; len(s.Shards) > 0 {
				return rule.Refuse(Malformed)
			}
		}
		for i, shard := range s.Shards {
			if s.Epochs[i] <= max(1, shardEpoch(a, s.Tenant, shard)) {
				return rule.Refuse(Malformed)
			}
			a.Put(table.Shards, table.Key(s.Tenant, string([]byte{shard})), encodeEpoch(s.Epochs[i], a.ProposedAtNs))
		}
	}
	if n == 0 {
		return rule.Refuse(Malformed)
	}
	until, err := a.lastCoveredErasure()
	if err != nil {
		return err
	}
	a.Answer.Id = KeyRotationID
	return a.Store(table.Meta, table.MetaRenewal, &command.Renewal{Id: a.Index, Until: until, Shards: r.Shards, BegunNs: a.ProposedAtNs})
}

// KeyRotationID is the id in the response to a key rotation command.
const KeyRotationID = "renewal"

// lastCoveredErasure returns the last entry up to which every erased subject's key is older than its shard's
// epoch, or 0 if there is no such erasure.
func (a *applier) lastCoveredErasure() (until uint64, err error) {
	epochs := map[string]uint32{} // only used for lookups, so map order does not matter
	n := 0
	until = a.Index - 1
	a.Scan(table.Erasures, nil, []byte(table.Uint64Key(lastRotatedErasure(a.Tables)+1)), func(k, v []byte) bool {
		var e pendingErasure
		if e, err = DecodeErasure(k, v); err != nil {
			return false
		}
		shard := keys.Shard(e.Subject)
		at := e.Tenant + string([]byte{0, shard})
		epoch, known := epochs[at]
		if !known {
			epoch = shardEpoch(a, e.Tenant, shard)
			epochs[at] = epoch
		}
		if (e.epoch >= epoch && !rule.IsTenantDeleted(a, e.Tenant)) || n == maxErasuresScanned || isStillDeleting(a, e) {
			until = e.index - 1
			return false
		}
		n++
		return true
	})
	// One entry can erase several people. If only some of them are covered, until may have the same value as
	// in the last rotation, whose row must not be replaced.
	if n == 0 || (!a.LegacyDefects && until <= lastRotatedErasure(a.Tables)) {
		until = 0
	}
	return until, err
}

// loadShardRotation returns the rotation in progress, and refuses the command if the rotation's id differs.
func (a *applier) loadShardRotation(id uint64) (*command.Renewal, error) {
	r, err := db.Load[command.Renewal](a, table.Meta, table.MetaRenewal)
	if errors.Is(err, ErrNotFound) || err == nil && r.Id != id {
		return nil, rule.Refuse(OtherRenewal)
	}
	a.Answer.Id = KeyRotationID
	return r, err
}

// rewrapSubjects stores the rewrapped keys of subjects. It skips subjects that were erased in the meantime.
func (a *applier) rewrapSubjects(p *command.RewrapSubjects) error {
	if _, err := a.loadShardRotation(p.Renewal); err != nil {
		return err
	}
	if len(p.Subjects) > MaxRewrapped {
		return rule.Refuse(Malformed)
	}
	epochs := shardEpochs(a, p.Tenant)
	for _, w := range p.Subjects {
		k := table.Key(p.Tenant, w.Id)
		u, err := db.Load[command.Subject](a, table.Subjects, k)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		epoch := keys.EpochOf(w.Key)
		if u.ErasedNs != 0 || epoch <= keys.EpochOf(u.Key) || epoch != epochs[keys.Shard(w.Id)] {
			continue
		}
		u.Key = w.Key
		if err := a.Store(table.Subjects, k, u); err != nil {
			return err
		}
	}
	return nil
}

// endShardRotation records that the active key-ring no longer holds the old erasure keys of the rotated
// shards, nor any key of the tenants that were deleted when the rotation began.
func (a *applier) endShardRotation(p *command.EndRenewal) error {
	r, err := a.loadShardRotation(p.Renewal)
	if err != nil {
		return err
	}
	a.Del(table.Meta, table.MetaRenewal)
	if r.Until == 0 {
		return nil
	}
	r.Shards = nil
	r.EndedNs = a.ProposedAtNs
	r.Ended = a.Index
	return a.Store(table.Renewals, table.Key(table.Uint64Key(r.Until)), r)
}

// recordWipe records that a node's disk holds nothing of the data erased up to an entry.
func (a *applier) recordWipe(p *command.NoteWiped) (err error) {
	if !rule.IsValidName(p.Node) {
		return rule.Refuse(Malformed)
	}
	if a.Get(table.Members, table.Key(p.Node)) != nil {
		if _, err := roster.LoadMember(&a.Context, p.Node); err != nil {
			return err
		}
	}
	a.Answer.Id = KeyRotationID
	var all []*command.Renewal
	a.Scan(table.Renewals, nil, []byte(table.Uint64Key(db.MetaUint64(a, table.MetaFinal)+1)), func(k, _ []byte) bool {
		var r *command.Renewal
		if r, err = db.Load[command.Renewal](a, table.Renewals, k); err != nil || r.Until > p.Until {
			return false
		}
		all = append(all, r)
		return len(all) < maxRowsScanned
	})
	for _, r := range all {
		if err == nil && !hasWiped(r, p.Node) {
			r.Wiped = append(r.Wiped, &command.Wiped{Node: p.Node, AtNs: a.ProposedAtNs})
			err = a.Store(table.Renewals, table.Key(table.Uint64Key(r.Until)), r)
		}
	}
	return err
}

func hasWiped(r *command.Renewal, node string) bool {
	return slices.ContainsFunc(r.Wiped, func(w *command.Wiped) bool { return w.Node == node })
}

// finishErasures finalises a bounded number of the erasures that all members have wiped.
func (a *applier) finishErasures() error {
	if rule.IsLegacy(a, sinceShardRotation) {
		return nil
	}
	final, err := a.finaliseShardRotations()
	if err != nil {
		return err
	}
	for i, k := range wipedErasures(a, final, a.ProposedAtNs, maxPerTick) {
		if err := a.runTask(task{table.Erasures, k}, func() error { return a.finishErasure(k, uint64(i)) }); err != nil {
			return err
		}
	}
	return nil
}

// wipedErasures returns the keys of up to limit erasures whose entry index is at most final. It skips parked
// erasures.
func wipedErasures(r db.Scanner, final uint64, ns int64, limit int) (all [][]byte) {
	r.Scan(table.Erasures, nil, nil, func(k, _ []byte) bool {
		if string(k) >= table.Uint64Key(final+1) {
			return false
		}
		if !(task{table.Erasures, k}).isParked(r, ns) {
			all = append(all, slices.Clone(k))
		}
		return len(all) < limit
	})
	return all
}

func hasErasuresToFinalise(v *View, ns int64) bool {
	return len(wipedErasures(v, db.MetaUint64(v, table.MetaFinal), ns, 1)) > 0
}

func (a *applier) finishErasure(k []byte, n uint64) error {
	e, err := DecodeErasure(k, a.Get(table.Erasures, k))
	if err != nil {
		return err
	}
	a.Del(table.Erasures, k)
	if e.Subject == "" {
		return a.finishTenantDeletion(e.Tenant)
	}
	_, err = eventlog.Append(&a.Context, e.Tenant, &command.Event{
		Id:         a.DeriveEventID(finalErasureEventBase + n),
		Action:     string(audit.SubjectEraseFinalise),
		ObjectType: "subject",
		ObjectId:   e.Subject,
		Subject:    e.Subject,
		Result:     string(audit.OK),
	})
	return err
}

// finalErasureEventBase numbers the events of erasures under version 4, where it overlaps with
// migratedCaseEventBase.
const finalErasureEventBase = 1 << 32

// finaliseShardRotations marks the rotations for which every member has wiped its disk as final. It returns
// the last entry whose erasures are final.
func (a *applier) finaliseShardRotations() (final uint64, err error) {
	final = db.MetaUint64(a, table.MetaFinal)
	var all []*command.Renewal
	a.Scan(table.Renewals, nil, []byte(table.Uint64Key(final+1)), func(k, _ []byte) bool {
		var r *command.Renewal
		if r, err = db.Load[command.Renewal](a, table.Renewals, k); err == nil {
			all = append(all, r)
		}
		return err == nil && len(all) < maxPerTick
	})
	if err != nil || len(all) == 0 {
		return final, err
	}
	present, err := roster.CurrentMembers(&a.Context)
	if err != nil {
		return final, err
	}
	for _, r := range all {
		if len(r.Wiped) == 0 || slices.ContainsFunc(present, func(m *command.Member) bool { return !hasWiped(r, m.Id) }) {
			break // a member that has not wiped for this rotation has not wiped for later rotations
		}
		r.FinalNs, final = a.ProposedAtNs, r.Until
		if err := a.Store(table.Renewals, table.Key(table.Uint64Key(r.Until)), r); err != nil {
			return final, err
		}
	}
	a.Put(table.Meta, table.MetaFinal, binary.BigEndian.AppendUint64(nil, final))
	return final, nil
}

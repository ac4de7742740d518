package state

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// ShardRotation returns the rotation of erasure keys that is in progress. Error: ErrNotFound.
func (v *View) ShardRotation() (*command.Renewal, error) {
	return db.Load[command.Renewal](v, table.Meta, table.MetaRenewal)
}

// lastRotatedErasure returns the last entry whose erasures a finished rotation covers, or 0 if there is none.
func lastRotatedErasure(r *db.Tables) (until uint64) {
	r.ScanReverse(table.Renewals, nil, []byte{0xff}, func(k, _ []byte) bool {
		until, _ = table.ParseKeyNumber(k, 0)
		return false
	})
	return until
}

// ShardsToRotate returns the shards whose erasure keys can still decrypt an erased subject, with the epochs
// to retire. It covers the oldest erasures, and also returns the time of the first. A deleted tenant is
// returned without shards, because all its keys are destroyed.
func (v *View) ShardsToRotate() (all []*command.Shards, since int64, err error) {
	of, at, n := map[string]*command.Shards{}, map[string]int{}, 0
	deleted := map[string]bool{}
	v.Scan(table.Erasures, nil, []byte(table.Uint64Key(lastRotatedErasure(v.Tables)+1)), func(k, row []byte) bool {
		var e pendingErasure
		if e, err = DecodeErasure(k, row); err != nil || isStillDeleting(v, e) {
			return false
		}
		if since == 0 {
			since = e.ns
		}
		s := of[e.Tenant]
		if s == nil {
			s = &command.Shards{Tenant: e.Tenant}
			of[e.Tenant], all = s, append(all, s)
			deleted[e.Tenant] = rule.IsTenantDeleted(v, e.Tenant)
		}
		if n++; deleted[e.Tenant] {
			return n < maxErasuresScanned && len(at)+len(deleted) < MaxShards
		}
		shard := keys.Shard(e.Subject)
		i, known := at[e.Tenant+string([]byte{0, shard})]
		if !known {
			i = len(s.Shards)
			at[e.Tenant+string([]byte{0, shard})] = i
			// The shard is ahead of a subject that was erased while it was rotated, and a rotation must raise its epoch.
			s.Shards, s.Epochs = append(s.Shards, shard), append(s.Epochs, shardEpoch(v, e.Tenant, shard))
		}
		s.Epochs[i] = max(s.Epochs[i], e.epoch)
		return n < maxErasuresScanned && len(at)+len(deleted) < MaxShards
	})
	return all, since, err
}

// OldestPendingErasure returns the entry and time of the oldest erasure that is not final. Error:
// ErrNotFound.
func (v *View) OldestPendingErasure() (entry uint64, ns int64, err error) {
	err = ErrNotFound
	v.Scan(table.Erasures, nil, nil, func(k, row []byte) bool {
		var e pendingErasure
		e, err = DecodeErasure(k, row)
		entry, ns = e.index, e.ns
		return false
	})
	return entry, ns, err
}

// OutdatedKeys scans a bounded number of a tenant's subjects after the given id, and returns the keys that
// are older than their shard's epoch. last is the cursor for the next call, or empty at the end.
func (v *View) OutdatedKeys(tenant, after string) (all []keys.WrappedKey, last string, err error) {
	epochs := shardEpochs(v, tenant)
	from := table.Key(tenant, after)
	if after != "" {
		from = append(from, 0) // skip the subject with the id after
	}
	looked := 0
	v.Scan(table.Subjects, table.TenantPrefix(tenant), from, func(k, row []byte) bool {
		u := &command.Subject{}
		if e := proto.Unmarshal(row, u); e != nil {
			err = db.CorruptRowError(table.Subjects, k, e)
			return false
		}
		if len(u.Key) > 0 && keys.EpochOf(u.Key) < epochs[keys.Shard(u.Id)] {
			all = append(all, keys.WrappedKey{Subject: u.Id, Key: u.Key})
		}
		looked++
		last = u.Id
		return looked < maxRowsScanned && len(all) < MaxRewrapped
	})
	if looked < maxRowsScanned && len(all) < MaxRewrapped {
		last = ""
	}
	return all, last, err
}

// EachSubjectKey calls do with the wrapped key of each subject of a tenant that is not erased.
func (v *View) EachSubjectKey(tenant string, do func(keys.WrappedKey) error) (err error) {
	v.Scan(table.Subjects, table.TenantPrefix(tenant), nil, func(k, row []byte) bool {
		u := &command.Subject{}
		if err = proto.Unmarshal(row, u); err != nil {
			err = db.CorruptRowError(table.Subjects, k, err)
		} else if len(u.Key) > 0 {
			err = do(keys.WrappedKey{Subject: u.Id, Key: u.Key})
		}
		return err == nil
	})
	return err
}

// RotationAwaitingWipe returns the newest finished rotation, if the node has not yet wiped its disk for it.
// Error: ErrNotFound.
func (v *View) RotationAwaitingWipe(node string) (*command.Renewal, error) {
	until := lastRotatedErasure(v.Tables)
	if until <= db.MetaUint64(v, table.MetaFinal) {
		return nil, ErrNotFound
	}
	r, err := db.Load[command.Renewal](v, table.Renewals, table.Key(table.Uint64Key(until)))
	if err == nil && hasWiped(r, node) {
		return nil, ErrNotFound
	}
	return r, err
}

// RotationForErasure returns the rotation that has destroyed, or will destroy, the key of a subject erased by
// the given entry. It returns ErrNotFound if there is none yet.
func (v *View) RotationForErasure(erased uint64) (r *command.Renewal, err error) {
	err = ErrNotFound
	v.Scan(table.Renewals, nil, []byte(table.Uint64Key(erased)), func(k, _ []byte) bool {
		r, err = db.Load[command.Renewal](v, table.Renewals, k)
		return false
	})
	if !errors.Is(err, ErrNotFound) {
		return r, err
	}
	if r, err = v.ShardRotation(); err == nil && r.Until < erased {
		r, err = nil, ErrNotFound
	}
	return r, err
}

// checkErasures checks that each pending erasure refers to a subject erased by that entry.
func (c *checker) checkErasures() error {
	return c.EachRow(table.Erasures, nil, func(k, v []byte) error {
		e, err := DecodeErasure(k, v)
		if err != nil {
			return c.AddFinding("row", table.DescribeRow(table.Erasures, k), "cannot decode the erasure record")
		}
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, e.Tenant, e.Subject)
		return c.Expect(u != nil && u.ErasedNs != 0 && u.ErasedIndex == e.index, "subject", table.DescribeRow(table.Erasures, k),
			"the erasure record matches no erased subject")
	})
}

func (c *checker) checkShardRotations() error {
	return c.EachRow(table.Renewals, nil, func(k, v []byte) error {
		r := &command.Renewal{}
		if ok, err := c.Decode(table.Renewals, k, v, r); !ok {
			return err
		}
		return c.Expect(table.Uint64Key(r.Until) == string(k) && r.EndedNs != 0 && (r.FinalNs != 0) == (r.Until <= db.MetaUint64(c, table.MetaFinal)),
			"row", table.DescribeRow(table.Renewals, k), "the key rotation has not ended, or its row key does not match its content")
	})
}

package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
)

// redater adjusts the rows that govern running periods when the time goes back. A period that began at a time which is
// now in the future begins anew, so none gets shorter. What has expired stays so, and the rest keeps its remaining time.
//
// Customers' records and legal holds keep their dates, which can only delay a deletion. The work is one entry, so that
// no request sees it half done; it grows with the open sessions and cases.
type redater struct {
	*applier
	from, to int64
	// reached is the latest time by which the nodes have checked API keys. It is before from if only one clock was ahead.
	reached int64
}

func (r redater) run() error {
	r.rowBudget = math.MaxInt
	for _, step := range []func() error{r.completeErasures, r.moveDeadlines, r.moveCases, r.moveRetention, r.moveSettings, r.moveKeyAges, r.keepIDOrder} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// move adjusts the times in a message and in those that it contains.
func (r redater) move(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch f.Name() {
		case "until_ns", "link_until_ns", "holder_until_ns", "up_until_ns", "expires_ns", "due_ns", "starts_ns":
			m.Set(f, protoreflect.ValueOfInt64(min(v.Int(), r.to)+max(0, v.Int()-r.from)))
		case "at_ns", "created_ns", "since_ns", "rotated_ns", "lapsed_ns", "signed_out_ns", "key_ns", "secret_ns", "same_creator_ns",
			"emergency_ns", "emergency_secret_ns", "imported_ns", "activated_ns", "checked_ns", "minute_ns", "opened_ns", "redeemed_ns",
			"from_ns":
			m.Set(f, protoreflect.ValueOfInt64(min(v.Int(), r.to)))
		case "hsm_key", "deletion", "imported": // other rows refer to their times
		default:
			r.moveInside(f, v)
		}
		return true
	})
}

func (r redater) moveInside(f protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch {
	case f.Message() == nil, f.IsMap():
	case f.IsList():
		for i := range v.List().Len() {
			r.move(v.List().Get(i).Message())
		}
	default:
		r.move(v.Message())
	}
}

// each calls do for the keys that a table has now, from a key on. It leaves out unfinished imports and deleted tenants.
func (r redater) each(t table.Table, prefix, from []byte, do func(k []byte) error) error {
	var all [][]byte
	r.Scan(t, prefix, from, func(k, v []byte) bool {
		if !rule.IsTenantDormant(r, table.RowTenant(t, k, v)) {
			all = append(all, bytes.Clone(k))
		}
		return true
	})
	for _, k := range all {
		if err := do(k); err != nil {
			return err
		}
	}
	return nil
}

// eachDeadline calls do for the deadlines that now lie ahead.
func (r redater) eachDeadline(do func(row []byte, kind, tenant, id string) error) error {
	return r.each(table.Deadlines, nil, []byte(table.Uint64Key(uint64(r.to)+1)), func(k []byte) error {
		parts := table.SplitKey(k[8:], 3)
		return do(k, parts[0], parts[1], parts[2])
	})
}

// completeErasures completes the erasures that TICKs would continue only at the time at which they began.
func (r redater) completeErasures() error {
	return r.eachDeadline(func(row []byte, kind, tenant, id string) error {
		if kind != deadlineErase || r.Get(table.Deadlines, row) == nil {
			return nil
		}
		return r.resumeDeletion(kind, row, tenant, id)
	})
}

func (r redater) moveDeadlines() error {
	err := r.eachDeadline(func(row []byte, kind, tenant, id string) error {
		switch kind {
		case deadlineExpire:
			return r.moveSession(table.Key(tenant, id))
		case outbox.DeadlineBacklogBatch, deadlinePromote:
			r.Put(table.Deadlines, append([]byte(table.Uint64Key(uint64(r.to))), row[8:]...), nil)
			r.Del(table.Deadlines, row)
		case deadlineBackoff:
			return r.runDeadline(row, kind, tenant, id, 0)
		}
		return nil
	})
	return errors.Join(err, r.each(table.Jobs, nil, nil, r.moveSession), r.each(table.Logins, nil, nil, func(k []byte) error {
		l, err := db.Load[command.Login](r, table.Logins, k)
		if err == nil {
			r.EndLogin(k, l)
		}
		return err
	}))
}

// moveSession adjusts the deadline and the link of a session that can still take pictures.
func (r redater) moveSession(k []byte) error {
	s, err := db.LoadOptional[command.Session](r, table.Sessions, k)
	if s == nil {
		return err
	}
	moved := &command.Session{ExpiresNs: s.ExpiresNs, Ticket: s.Ticket}
	r.move(moved.ProtoReflect())
	if isCollecting(s) {
		r.Del(table.Deadlines, rule.DeadlineKey(s.ExpiresNs, deadlineExpire, s))
		r.Put(table.Deadlines, rule.DeadlineKey(moved.ExpiresNs, deadlineExpire, s), nil)
	}
	s.ExpiresNs = moved.ExpiresNs
	return r.Store(table.Sessions, k, s)
}

// moveCases adjusts the deadlines of the open cases, and ends their claims.
func (r redater) moveCases() error {
	return r.each(table.Queue, nil, nil, func(place []byte) error {
		parts := table.SplitKey(place, 3)
		k := table.Key(parts[0], sessionAtPosition([]byte(parts[2])))
		c, err := db.Load[command.Case](r, table.Cases, k)
		if err != nil {
			return db.CorruptRowError(table.Cases, k, err)
		}
		assignee := c.Assignee
		if err := r.dequeueCase(c); err != nil {
			return err
		}
		r.move(c.ProtoReflect())
		c.Assignee = assignee
		return errors.Join(r.enqueueCase(c), r.saveCase(c), r.moveSession(k))
	})
}

// moveRetention restarts the delay of shorter periods, and the search for expired data.
func (r redater) moveRetention() error {
	return r.each(table.Retentions, nil, nil, func(k []byte) error {
		row, err := LoadRetention(r, string(k))
		if err != nil {
			return err
		}
		if row.FromNs != 0 {
			r.Del(table.Deadlines, periodsDeadlineKey(string(k), row))
			row.FromNs = r.to + int64(ShorteningDelay)
			r.Put(table.Deadlines, periodsDeadlineKey(string(k), row), nil)
		}
		row.Looked = ""
		return r.Store(table.Retentions, k, row)
	})
}

// moveSettings adjusts the credentials, the settings and the counters.
func (r redater) moveSettings() error {
	for _, of := range []struct {
		table  table.Table
		prefix []byte
		row    proto.Message
	}{
		{table.Tenants, nil, &command.Tenant{}},
		{table.Clients, nil, &command.Client{}},
		{table.Users, nil, &command.User{}},
		{table.Providers, nil, &command.Provider{}},
		{table.Invitations, nil, &command.Invitation{}},
		{table.Lists, nil, &command.List{}},
		{table.PolicyStatuses, nil, &command.Standing{}},
		{table.Usages, nil, &command.Usage{}},
		{table.Meta, table.FullRescreeningKey(""), &command.FullRescreening{}},
	} {
		if err := r.each(of.table, of.prefix, nil, func(k []byte) error { return r.moveRow(of.table, k, of.row) }); err != nil {
			return err
		}
	}
	return errors.Join(
		r.moveRow(table.Meta, table.MetaBackup, &command.Backup{}),
		r.moveRow(table.Meta, table.MetaSecondBackup, &command.Backup{}),
		r.moveRow(table.Meta, table.Key(table.MetaProbed), &command.Probed{}),
		r.each(table.Meta, table.TenantPrefix(table.MetaOutage), table.Key(table.MetaOutage, table.Uint64Key(uint64(r.to))), r.dropMeta),
		r.each(table.Meta, table.TenantPrefix("parked"), nil, r.dropMeta),
	)
}

func (r redater) dropMeta(k []byte) error {
	r.Del(table.Meta, k)
	return nil
}

func (r redater) moveRow(t table.Table, k []byte, row proto.Message) error {
	b := r.Get(t, k)
	if b == nil {
		return nil
	}
	if err := proto.Unmarshal(b, row); err != nil {
		return db.CorruptRowError(t, k, err)
	}
	if c, ok := row.(*command.Client); ok && c.RotatedNs <= r.to {
		r.from = max(r.reached, r.to)
	}
	r.move(row.ProtoReflect())
	return r.Store(t, k, row)
}

// moveKeyAges keeps keys replaceable: a rotation takes those that are older than its request.
func (r redater) moveKeyAges() error {
	if int64(db.MetaUint64(r, table.MetaRotate)) > r.to {
		r.Put(table.Meta, table.MetaRotate, []byte(table.Uint64Key(uint64(r.to))))
	}
	return r.each(table.Shards, nil, nil, func(k []byte) error {
		if b := r.Get(table.Shards, k); len(b) == 12 && int64(binary.BigEndian.Uint64(b[4:])) > r.to {
			r.Put(table.Shards, k, encodeEpoch(binary.BigEndian.Uint32(b), r.to))
		}
		return nil
	})
}

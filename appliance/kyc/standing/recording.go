package standing

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file is the leader's part of the migration to records. appliance/kyc/person/DESIGN.md describes it.

// storeRecords gives a tenant's people their records. It continues where it, or another node, has stopped.
func (s *Service) storeRecords(ctx context.Context, w *walk.Worker, tenant string) error {
	_ = s.workOn(ctx, tenant) // the findings' cases come first; Run reports and repeats a follow-up that fails
	after, err := state.Read(s.Store.State, func(v *state.View) (string, error) {
		after, _ := v.Recording(tenant)
		return after, nil
	})
	if err != nil {
		return err
	}
	done, total, err := s.Store.Count(ctx, w, (*state.View).SubjectIDs, tenant, after)
	if err != nil {
		return err
	}

	for {
		w.Report(done, total)
		var isDue bool
		page, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Subject, error) {
			after, finished := v.Recording(tenant)
			isDue = v.KeepsRecords(tenant) && !finished
			if !isDue {
				return nil, nil
			}
			return v.Subjects(tenant, after, state.MaxStoredRecords)
		})
		if !isDue || err != nil {
			return err
		}
		if passed, err := s.storePage(ctx, w, tenant, page); err == nil {
			done += passed
		} else if !IsStale(err) {
			return err
		}
	}
}

// storePage stores the records of as many of some subjects as fit into one command, and returns how many it has passed.
func (s *Service) storePage(ctx context.Context, w *walk.Worker, tenant string, page []*command.Subject) (passed uint64, err error) {
	completed := make([]*command.StoredRecord, len(page))
	if err := w.Each(ctx, len(page), func(i int) (err error) {
		u := page[i]
		if u.Person != "" || u.ErasedNs != 0 || !state.IsPerson(u) {
			return nil
		}
		completed[i], err = s.completeRecord(ctx, tenant, u.Id, func(e *command.PersonEntry) bool { return len(e.Sealed)+len(e.Numbers) == 0 })
		if records.IsUnreadable(err) {
			s.Store.Log.Error("a customer's record stays derived from their sessions", "subject", u.Id, "error", err)
			return nil
		}
		return err
	}); err != nil {
		return 0, err
	}

	p := &command.StoreRecords{Finished: len(page) < state.MaxStoredRecords}
	size := 0
	for i, stored := range completed {
		if size > command.MaxSize/2 {
			p.Finished = false
			break
		}
		p.After = page[i].Id
		passed++
		if stored != nil {
			p.Records = append(p.Records, stored)
			size += proto.Size(stored)
		}
	}
	return passed, s.propose(ctx, tenant, command.Type_STORE_RECORDS, p)
}

// storeRecordOf stores one person's record ahead of the walk. A vote needs that, because the session that it approves again would
// no longer show what was accepted before.
func (s *Service) storeRecordOf(ctx context.Context, tenant, subject string) error {
	for {
		stored, err := s.completeRecord(ctx, tenant, subject, func(e *command.PersonEntry) bool { return len(e.Sealed) == 0 && !e.FromFile })
		if stored != nil {
			err = s.propose(ctx, tenant, command.Type_STORE_RECORDS, &command.StoreRecords{Records: []*command.StoredRecord{stored}})
		}
		if !IsStale(err) || ctx.Err() != nil {
			return err
		}
	}
}

// completeRecord returns what a person's derived entries lack, and which of them contradict the others. It returns nil if no entry
// is incomplete.
func (s *Service) completeRecord(ctx context.Context, tenant, subject string, isIncomplete func(*command.PersonEntry) bool) (*command.StoredRecord, error) {
	stored := &command.StoredRecord{Subject: subject}
	p, err := state.Read(s.Store.State, func(v *state.View) (*Standing, error) {
		stored.Basis = v.Basis(tenant, []string{subject}, nil)
		return Of(v, tenant, subject)
	})
	if err != nil {
		return nil, err
	}

	for _, e := range p.Record.Entries {
		if !isIncomplete(e) {
			continue
		}
		completed, err := s.completeEntry(tenant, e)
		if err != nil {
			return nil, err
		}
		stored.Entries = append(stored.Entries, completed)
	}
	if len(stored.Entries) == 0 {
		return nil, nil
	}
	if err := s.markRenamings(tenant, p, stored.Entries); err != nil {
		return nil, err
	}

	conflicts, err := s.conflictsOf(ctx, tenant, p)
	if err != nil {
		return nil, err
	}
	for _, c := range conflicts {
		if c.isReplacement() {
			stored.Replacing = append(stored.Replacing, c.entry.Session)
		}
		if c.isDisputed() {
			stored.Disputed = append(stored.Disputed, c.entry.Session)
			stored.Questioned = append(stored.Questioned, c.rivals...)
		}
	}
	return stored, nil
}

// markRenamings marks the completed entries that have changed the customer's name or date of birth, so that revoking one uncovers
// no older name. The state cannot tell that of a session which was never compared with the record, such as one that a vote has joined.
func (s *Service) markRenamings(tenant string, p *Standing, completed []*command.PersonEntry) error {
	if len(p.Record.Entries) < 2 {
		return nil
	}
	record, err := s.Store.OpenRecord(tenant, p.Record.Entries)
	if err != nil {
		return err
	}

	for _, e := range completed {
		i := slices.IndexFunc(record, func(opened *person.Entry) bool { return opened.Session == e.Session })
		if i < 0 || !record[i].IsLive() {
			continue
		}
		if earlier := record[:i].Current(); earlier != nil {
			e.Names = person.Differ(record[i].Spellings, earlier.Spellings) != person.SameIdentity
		}
	}
	return nil
}

// completeEntry returns the sealed facts of a derived entry or, for a file, the indexes of its numbers.
func (s *Service) completeEntry(tenant string, e *command.PersonEntry) (*command.PersonEntry, error) {
	out := &command.PersonEntry{Session: e.Session}
	u, err := s.Store.SubjectKey(tenant, e.Subject)
	if err != nil {
		return nil, err
	}

	if e.FromFile {
		rows, err1 := s.Store.MonitoredIdentities(u, tenant, e.Session)
		t, err2 := s.Store.TenantKey(tenant)
		if err := errors.Join(err1, err2); err != nil || len(rows) == 0 {
			return out, err
		}
		out.Numbers, err = records.NumberIndexes(t, rows[0].Documents)
		return out, err
	}

	opened, err := s.Store.OpenRecord(tenant, []*command.PersonEntry{e})
	if err != nil || len(opened) == 0 {
		return out, err
	}
	out.Sealed, err = records.SealJSON(u, records.FactsPlace(e.Session), opened[0].Facts)
	return out, err
}

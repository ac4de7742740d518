package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// MaxStandbys limits the standbys that are recorded, removed ones included.
	MaxStandbys = 32
	// MaxStandbyName is the length of a host name's label (RFC 1035).
	MaxStandbyName = 63
	// MaxFence is several times the size of a fence with two signatures.
	MaxFence = 4 << 10
)

// noteStandby adds a standby, brings a removed one back, or records that it has wiped erased data. If the row
// is full, the oldest removed standby makes room.
func (a *applier) noteStandby(p *command.NoteStandby) error {
	all, err := loadStandbys(a)
	if err != nil {
		return err
	}
	if !rule.IsValidName(p.Id) || len(p.Name) > MaxStandbyName || p.WipedUntil > a.Index {
		return rule.Refuse(Malformed)
	}
	i := slices.IndexFunc(all, func(s *command.Standby) bool { return s.Id == p.Id })
	if i < 0 {
		if len(all) >= MaxStandbys {
			removed := slices.IndexFunc(all, func(s *command.Standby) bool { return s.RemovedNs != 0 })
			if removed < 0 {
				return rule.Refuse(Malformed)
			}
			all = slices.Delete(all, removed, removed+1)
		}
		i, all = len(all), append(all, &command.Standby{Id: p.Id, SinceNs: a.MonotonicTime()})
	}
	s := all[i]
	s.Name, s.RemovedNs, s.LastReportNs = p.Name, 0, 0
	if p.WipedUntil > s.WipedUntil {
		s.WipedUntil, s.WipedNs = p.WipedUntil, a.MonotonicTime()
	}
	a.Answer.Id = p.Id
	return a.Store(table.Meta, table.MetaStandbys, &command.Standbys{All: all})
}

// removeStandby keeps the record of a standby that was given up, because erasure certificates name its disk.
// A promoted standby may be unknown: the cluster can be lost before it has noticed the standby.
func (a *applier) removeStandby(p *command.RemoveStandby) error {
	all, err := loadStandbys(a)
	if err != nil {
		return err
	}
	a.Answer.Id = p.Id
	switch i := slices.IndexFunc(all, func(s *command.Standby) bool { return s.Id == p.Id }); {
	case i < 0 && p.Promoted:
		return nil
	case i < 0:
		return rule.Refuse(Malformed)
	case p.Promoted:
		all = slices.Delete(all, i, i+1)
	case all[i].RemovedNs == 0:
		all[i].RemovedNs, all[i].LastReportNs = a.MonotonicTime(), p.LastReportNs
	}
	if len(all) == 0 {
		a.Del(table.Meta, table.MetaStandbys)
		return nil
	}
	return a.Store(table.Meta, table.MetaStandbys, &command.Standbys{All: all})
}

// storeFence passes a fence on to the nodes that cannot reach the backup. The proposer has checked its
// signature.
func (a *applier) storeFence(p *command.Fence) error {
	if p.Epoch < 2 || len(p.Note) == 0 || len(p.Note) > MaxFence {
		return rule.Refuse(Malformed)
	}
	a.Answer.Id = BackupID
	return a.Store(table.Meta, table.MetaFence, p)
}

func loadStandbys(r db.Reader) ([]*command.Standby, error) {
	row, err := db.LoadOptional[command.Standbys](r, table.Meta, table.MetaStandbys)
	return row.GetAll(), err
}

func (c *checker) checkStandbys() error {
	row := &command.Standbys{}
	if ok, err := c.Decode(table.Meta, table.MetaStandbys, c.Get(table.Meta, table.MetaStandbys), row); !ok {
		return err
	}
	seen := map[string]bool{}
	for _, s := range row.All {
		valid := rule.IsValidName(s.Id) && !seen[s.Id] && (s.WipedUntil == 0) == (s.WipedNs == 0)
		if err := c.Expect(valid, "row", table.DescribeRow(table.Meta, table.MetaStandbys), "a standby is invalid or listed twice"); err != nil {
			return err
		}
		seen[s.Id] = true
	}
	_, err := c.Decode(table.Meta, table.MetaFence, c.Get(table.Meta, table.MetaFence), &command.Fence{})
	return err
}

// Standbys returns the cluster's standbys, removed ones included, oldest first.
func (v *View) Standbys() ([]*command.Standby, error) { return loadStandbys(v) }

// Fence returns the last fence that a node has passed on, or nil.
func (v *View) Fence() (*command.Fence, error) {
	return db.LoadOptional[command.Fence](v, table.Meta, table.MetaFence)
}

// LastRotatedErasure returns the entry up to which the keys of all erased subjects are destroyed.
func (v *View) LastRotatedErasure() uint64 { return lastRotatedErasure(v.Tables) }

// CheckFourEyes applies the four-eyes rule to two clients that act together at time ns, outside the log. It
// returns the refusal, or "" if they count as two people. Each client's tenant has a say.
func (v *View) CheckFourEyes(first, second *command.Client, ns int64) (Refusal, error) {
	for _, tenant := range []string{first.Tenant, second.Tenant} {
		c := &command.Command{Tenant: tenant, ProposedAtNs: ns, Actor: &command.Actor{Type: "client", Id: second.Id}}
		a := newApplier(db.Tx{Tables: v.Tables}, c, Entry{})
		_, err := a.checkFourEyes(ProposedStandbyPromotion, []*command.Proposal{{By: &command.Actor{Type: "client", Id: first.Id}, AtNs: a.MonotonicTime()}})
		if r := (rule.RefusalError{}); errors.As(err, &r) {
			return r.Code, nil
		}
		if err != nil {
			return "", err
		}
	}
	return "", nil
}

// LastRestoredEpoch returns the newest epoch that a restore or a promotion has begun, or 1. A quorum recovery
// does not count, because it continues the same site. An epoch whose first event cannot be read counts, so that a
// damaged audit log does not hide a later fence.
func (s *State) LastRestoredEpoch() (uint64, error) {
	var epoch uint64
	if err := s.View(func(v *View) error { epoch = v.Epoch(); return nil }); err != nil {
		return 0, err
	}
	for ; epoch > 1; epoch-- {
		if first, err := s.loadFirstEvent(epoch); err != nil || isRestore(first.Reason) {
			return epoch, nil
		}
	}
	return 1, nil
}

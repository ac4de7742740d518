package state

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tiered"
)

// sinceTier is the version that has a storage tier.
const sinceTier = 5

// sinceTierForAll is the version from which the pictures of monitoring records, expired sessions and the blocklist move too.
const sinceTierForAll = 8

// CopyReason is the reason with which the audit logs of a trial restore start their epoch.
const CopyReason = "copied"

// releaseBlob drops the reference to a blob, wherever it is stored.
func (a *applier) releaseBlob(name string) error {
	a.Del(table.Blobs, table.Key(name))
	a.Answer.Blobs = append(a.Answer.Blobs, name)
	return tiered.Unmark(&a.Context, name)
}

// applyTierBatch tells the tier which pictures may move, which only the sessions, the cases and the backups can say.
func (a *applier) applyTierBatch(p *command.TierBatch) error {
	both, err := loadBackups(a)
	if err != nil {
		return err
	}
	return tiered.ApplyBatch(&a.Context, p, both.Enabled(), coldEvidence)
}

// coldEvidence returns the evidence that a blob holds if it has been at rest since the given time, and otherwise nil.
func coldEvidence(r db.Reader, name string, endedBy int64) (*command.Evidence, error) {
	owner := r.Get(table.Blobs, table.Key(name))
	if owner == nil {
		return nil, nil
	}
	movesAll := !rule.IsLegacy(r, sinceTierForAll)
	s, err := db.LoadOptional[command.Session](r, table.Sessions, owner)
	if err == nil && s == nil && movesAll {
		return coldBlockedPicture(r, owner, endedBy)
	}

	atRest := []string{Approved, Rejected, Failed}
	if movesAll {
		atRest = append(atRest, Expired, Monitored, Unmonitored)
	}
	if err != nil || !slices.Contains(atRest, s.GetState()) {
		return nil, err
	}
	c, err := db.LoadOptional[command.Case](r, table.Cases, owner)
	if err != nil || (c != nil && c.State != CaseDecided) {
		return nil, err
	}

	for _, e := range slices.Concat(s.Evidence, c.GetEarlier()) {
		since := s.FinishedNs
		if movesAll && IsMonitoring(s) { // such a record never ends, and each update of it renews FinishedNs
			since = max(s.CreatedNs, e.AddedNs)
		}
		if e.Blob == name && since <= endedBy {
			return e, nil
		}
	}
	return nil, nil
}

// coldBlockedPicture returns the picture of the blocklist entry with a key if the entry existed at the given time, and otherwise nil.
func coldBlockedPicture(r db.Reader, k []byte, createdBy int64) (*command.Evidence, error) {
	b, err := db.LoadOptional[command.Blocked](r, table.Blocked, k)
	if b == nil || b.CreatedNs > createdBy {
		return nil, err
	}
	return b.Picture, nil
}

// IsLocalBlob reports whether the nodes must keep a blob: it is referenced, and not in the storage tier.
func (v *View) IsLocalBlob(name string) bool {
	return v.HasBlob(name) && v.Get(table.Tiered, table.Key(name)) == nil
}

// ColdEvidence returns the evidence that a blob holds if it has been at rest since the given time and has no open
// case, and otherwise nil.
func (v *View) ColdEvidence(name string, endedBy time.Time) (*command.Evidence, error) {
	return coldEvidence(v, name, endedBy.UnixNano())
}

// TieredBlobNames is like BlobNames, for the pictures in the storage tier.
func (s *State) TieredBlobNames(after string, limit int) (names []string, err error) {
	err = s.ViewCommitted(func(v *View) error { names = v.keysAfter(table.Tiered, after, limit); return nil })
	return names, err
}

// LocalBlobNames is like BlobNames, for the blobs that the nodes must keep. It may return fewer than limit names
// before the end, but never none.
func (s *State) LocalBlobNames(after string, limit int) (names []string, err error) {
	for more := true; more && len(names) == 0 && err == nil; {
		names, after, err = s.localBlobs(after, limit, func([]byte) bool { return true })
		more = after != ""
	}
	return names, err
}

// OldLocalBlobs looks at up to limit blobs after after, and returns those on the nodes whose session was created by the
// given time. It reads no session, and no lock is held. next continues the scan, and is empty at its end.
func (s *State) OldLocalBlobs(after string, limit int, createdBy time.Time) (names []string, next string, err error) {
	newest := map[string]time.Time{}
	err = s.ViewCommitted(func(v *View) error {
		all, err := v.Tenants()
		for _, t := range all {
			newest[t.Id] = SessionIDTime(t, createdBy)
		}
		return err
	})
	if err != nil {
		return nil, "", err
	}
	return s.localBlobs(after, limit, func(owner []byte) bool {
		parts := table.SplitKey(owner, 2)
		at, err := id.Time(parts[1])
		return err != nil || !at.After(cmp.Or(newest[parts[0]], createdBy))
	})
}

func (s *State) localBlobs(after string, limit int, wanted func(owner []byte) bool) (names []string, next string, err error) {
	err = s.ViewCommitted(func(v *View) error {
		if names = v.keysAfter(table.Blobs, after, limit); len(names) == limit {
			next = names[limit-1]
		}
		names = slices.DeleteFunc(names, func(name string) bool {
			return v.Get(table.Tiered, table.Key(name)) != nil || !wanted(v.Get(table.Blobs, table.Key(name)))
		})
		return nil
	})
	return names, next, err
}

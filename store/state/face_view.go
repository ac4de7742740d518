package state

import (
	"context"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// NumberedEnrolment is an enrolment with its number, which is the index of the entry that made it except for
// applicants.
type NumberedEnrolment struct {
	Index uint64
	*command.Enrolment
}

// Removal records that the log entry at Index removed the enrolment numbered Enrolled. It also holds the face
// list, and the id of the session or blocklist entry.
type Removal struct {
	Index, Enrolled uint64
	List, ID, Model string
	Second          string // model of the second template
}

// Enrolments returns up to limit current enrolments of a tenant, oldest first, from the entries after the
// given index. Pass 0 to start at the beginning.
func (v *View) Enrolments(tenant string, after uint64, limit int) ([]NumberedEnrolment, error) {
	return v.listEnrolments(table.Enrolments, tenant, after, limit)
}

// Applicants is like Enrolments for the applicants list, whose numbers are above all entry indexes.
func (v *View) Applicants(tenant string, after uint64, limit int) ([]NumberedEnrolment, error) {
	return v.listEnrolments(table.Applicants, tenant, after, limit)
}

func (v *View) listEnrolments(of table.Table, tenant string, after uint64, limit int) ([]NumberedEnrolment, error) {
	var all []NumberedEnrolment
	var err error
	v.scanAfterIndex(of, tenant, after, func(k, row []byte, index uint64) bool {
		if _, ok := table.ParseKeyNumber(k, len(tenant)+1); !ok {
			err = db.CorruptRowError(of, k, db.ErrNoEntryIndex)
			return false
		}
		e := new(command.Enrolment)
		if err = proto.Unmarshal(row, e); err != nil {
			err = db.CorruptRowError(of, k, err)
			return false
		}
		all = append(all, NumberedEnrolment{index, e})
		return len(all) < limit
	})
	return all, err
}

// Removals returns a tenant's unpruned removals in order, from the entries after the given index. The
// removals of one entry are never split, so the result may exceed limit.
func (v *View) Removals(tenant string, after uint64, limit int) ([]Removal, error) {
	var all []Removal
	var err error
	v.scanAfterIndex(table.Removals, tenant, after, func(k, _ []byte, index uint64) bool {
		if n := len(all); n >= limit && n > 0 && all[n-1].Index != index {
			return false
		}
		enrolment, ok := table.ParseKeyNumber(k, len(tenant)+1+8)
		if !ok {
			err = db.CorruptRowError(table.Removals, k, db.ErrNoEntryIndex)
			return false
		}
		var e *command.Enrolment
		if e, err = db.Load[command.Enrolment](v, table.Removals, k); err != nil {
			return false
		}
		all = append(all, Removal{index, enrolment, e.List, e.Id, e.Model, e.Second})
		return true
	})
	return all, err
}

// scanAfterIndex calls do for a tenant's rows whose keys begin with an entry index greater than after. A key
// too short for an index is passed with index 0.
func (v *View) scanAfterIndex(t table.Table, tenant string, after uint64, do func(k, row []byte, index uint64) bool) {
	if after+1 == 0 {
		return
	}
	prefix := table.TenantPrefix(tenant)
	from := append(table.TenantPrefix(tenant), table.Uint64Key(after+1)...)
	v.Scan(t, prefix, from, func(k, row []byte) bool {
		var index uint64
		if at := k[len(prefix):]; len(at) >= 8 {
			index = binary.BigEndian.Uint64(at)
		}
		return do(k, row, index)
	})
}

// Enrolment returns the enrolment with number n, unless it was removed.
func (v *View) Enrolment(tenant string, n uint64) (*command.Enrolment, error) {
	return db.Load[command.Enrolment](v, enrolmentTable(n), table.Key(tenant, table.Uint64Key(n)))
}

// NewestEnrolment returns the entry index of a tenant's newest current enrolment, or 0 if there is none.
func (v *View) NewestEnrolment(tenant string) uint64 {
	n, _ := lastIndex(v, table.Enrolments, tenant)
	return n
}

// SupportsApplicants reports whether the active version keeps unapproved faces out of the subjects list.
func (v *View) SupportsApplicants() bool { return v.Version() >= sinceApplicants }

// NewestApplicant returns the enrolment number of a tenant's newest current applicant, or 0 if there is none.
func (v *View) NewestApplicant(tenant string) uint64 {
	n, _ := lastIndex(v, table.Applicants, tenant)
	return n
}

// RemovalsPrunedUpTo returns the last entry whose removals may have been pruned for a tenant, or 0. A gallery
// that has not seen that entry must be rebuilt.
func (v *View) RemovalsPrunedUpTo(tenant string) uint64 {
	return db.MetaUint64(v, table.RemovalsPrunedKey(tenant))
}

// NewestRemoval returns the entry index of a tenant's newest removal, or 0 if there is none.
func (v *View) NewestRemoval(tenant string) uint64 {
	n, _ := lastIndex(v, table.Removals, tenant)
	return n
}

// Template returns the face template of a session or blocklist entry.
func (v *View) Template(tenant, id string) (*command.Template, error) {
	return db.Load[command.Template](v, table.Templates, table.Key(tenant, id))
}

// BlocklistEntry returns a blocklist entry.
func (v *View) BlocklistEntry(tenant, id string) (*command.Blocked, error) {
	return db.Load[command.Blocked](v, table.Blocked, table.Key(tenant, id))
}

// Blocklist lists up to limit entries after the given one, in the order of
// their ids.
func (v *View) Blocklist(tenant, after string, limit int) ([]*command.Blocked, error) {
	return loadPage[command.Blocked](v, table.Blocked, tenant, after, limit)
}

// PrefetchEnrolments loads the enrolments into the page cache before a full scan.
func (s *State) PrefetchEnrolments(ctx context.Context) error {
	return s.Prefetch(ctx, table.Enrolments)
}

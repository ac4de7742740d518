package state

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceRecords is the version from which a record says who a customer is. appliance/kyc/person/DESIGN.md describes it.
const sinceRecords = 8

// Kinds of face in an entry, the best first.
const (
	FaceSelfie   = "selfie"
	FaceImported = "imported"
	FacePortrait = "portrait"
)

// twoPeople is the most that an entry counts of those who have accepted or revoked it.
const twoPeople = 2

// maxEntries is the number of entries beyond which a record drops those that only repeat others. No real customer is verified that
// often, but a monitoring probe is.
const maxEntries = 64

// Record says who a person is, under all their subjects. Names and documents are sealed in its entries.
type Record struct {
	Revision uint64
	Entries  []*command.PersonEntry // the oldest first

	tenant   string
	subjects []string // those that are not erased
}

// KeepsRecords reports whether the state stores a tenant's records. Until then, Record derives them from the sessions.
func (v *View) KeepsRecords(tenant string) bool { return KeepsRecords(v, tenant) }

// KeepsRecords reports whether a tenant's records are stored, which begins once its sessions are filed.
func KeepsRecords(r db.Reader, tenant string) bool {
	return !rule.IsLegacy(r, sinceRecords) && isBackfillDone(r, table.FilingKey(tenant))
}

// Record returns the record of the person to whom a subject belongs.
func (v *View) Record(tenant, subject string) (*Record, error) { return LoadRecord(v, tenant, subject) }

// LoadRecord returns the record of the person to whom a subject belongs.
func LoadRecord(r db.Scanner, tenant, subject string) (*Record, error) {
	record := &Record{tenant: tenant}
	var unstored []string
	for _, id := range LinkedSubjects(r, tenant, subject) {
		u, err := db.LoadOptional[command.Subject](r, table.Subjects, table.Key(tenant, id))
		if err != nil {
			return nil, err
		}
		if u == nil || u.ErasedNs != 0 {
			continue
		}
		row, err := db.LoadOptional[command.Person](r, table.Persons, table.Key(tenant, id))
		if err != nil {
			return nil, err
		}

		if row == nil {
			unstored = append(unstored, id)
		}
		record.subjects = append(record.subjects, id)
		record.Entries = append(record.Entries, row.GetEntries()...)
		record.Revision = max(record.Revision, row.GetRevision())
	}

	derived, err := deriveRecord(r, tenant, unstored)
	if err != nil {
		return nil, err
	}
	record.Entries = append(record.Entries, derived.Entries...)
	record.Revision = max(record.Revision, derived.Revision)
	slices.SortStableFunc(record.Entries, func(a, b *command.PersonEntry) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Session, b.Session))
	})
	return record, nil
}

// SaveRecord stores the rows of a record that have changed, or were derived.
func (a *applier) SaveRecord(record *Record) error {
	record.Revision++
	for _, subject := range record.subjects {
		row := &command.Person{Revision: record.Revision}
		for _, e := range record.Entries {
			if e.Subject == subject {
				row.Entries = append(row.Entries, e)
			}
		}
		if err := a.savePerson(record.tenant, subject, row); err != nil {
			return err
		}
	}
	return nil
}

// savePerson replaces a subject's row, and keeps its indexes in step. A nil row deletes it.
func (a *applier) savePerson(tenant, subject string, row *command.Person) error {
	k := table.Key(tenant, subject)
	had, err := db.LoadOptional[command.Person](a, table.Persons, k)
	if err != nil {
		return err
	}
	isSame := slices.EqualFunc(had.GetEntries(), row.GetEntries(), func(a, b *command.PersonEntry) bool { return proto.Equal(a, b) })
	if isSame && (had == nil) == (row == nil) {
		return nil
	}

	for _, index := range indexesOf(had) {
		a.Del(table.Sharers, sharerKey(tenant, index, subject))
	}
	if row == nil {
		a.Del(table.Persons, k)
		return nil
	}
	for _, index := range indexesOf(row) {
		a.Put(table.Sharers, sharerKey(tenant, index, subject), nil)
	}
	a.revise(tenant, subject)
	return a.Store(table.Persons, k, row)
}

// indexesOf returns what a row is found by among the sharers: the numbers in its file, and its look-alikes.
func indexesOf(row *command.Person) (all [][]byte) {
	for _, e := range row.GetEntries() {
		all = append(all, e.Numbers...)
		for _, subject := range e.LookAlikes {
			all = append(all, lookAlikeIndex(subject))
		}
	}
	return all
}

func lookAlikeIndex(subject string) []byte {
	sum := sha256.Sum256([]byte(LookAlikeKey(subject)))
	return sum[:]
}

// forgetLookAlike takes an erased subject out of the records of those who were told apart from it.
func (a *applier) forgetLookAlike(u *command.Subject) error {
	for _, other := range loadSharers(a, u.Tenant, lookAlikeIndex(u.Id)) {
		row, err := db.LoadOptional[command.Person](a, table.Persons, table.Key(u.Tenant, other))
		if err != nil {
			return err
		}

		for _, e := range row.GetEntries() {
			e.LookAlikes = slices.DeleteFunc(e.LookAlikes, func(subject string) bool { return subject == u.Id })
		}
		if err := a.savePerson(u.Tenant, other, row); err != nil {
			return err
		}
	}
	return nil
}

// IsLive reports whether an entry still says who the customer is. Revoking the bank's file retires only its face.
func IsLive(e *command.PersonEntry) bool { return e.FromFile || e.RevokedBy == 0 }

// HasFace reports whether an entry has a face that is not retired.
func HasFace(e *command.PersonEntry) bool {
	return e.Face != "" && e.ReplacedAs == "" && e.RevokedBy == 0
}

// Faces returns the entries with the face on file: the selfies, the newest first, or else the imported one. A portrait is none.
func (r *Record) Faces() []*command.PersonEntry {
	for _, kind := range []string{FaceSelfie, FaceImported} {
		if found := r.newest(func(e *command.PersonEntry) bool { return HasFace(e) && e.Face == kind }); len(found) > 0 {
			return found
		}
	}
	return nil
}

// newest returns the entries that fit, the newest first.
func (r *Record) newest(fits func(*command.PersonEntry) bool) (found []*command.PersonEntry) {
	for _, e := range slices.Backward(r.Entries) {
		if fits(e) {
			found = append(found, e)
		}
	}
	return found
}

// Entry returns the newest entry that a session has brought, or nil.
func (r *Record) Entry(session string) *command.PersonEntry {
	for _, e := range slices.Backward(r.Entries) {
		if e.Session == session {
			return e
		}
	}
	return nil
}

// IsRevoked reports whether what a session has brought is revoked, so that only a new acceptance can restore it.
func (r *Record) IsRevoked(session string) bool {
	e := r.Entry(session)
	return e != nil && !IsLive(e)
}

// HasDisplaced reports whether two people have found that a session shows another person than this customer, who has taken its
// place under the reference or as the holder of its document.
func (r *Record) HasDisplaced(session string) bool {
	if e := r.Entry(session); e != nil {
		return e.ReplacedAs != "" && e.ReplacedAs != EarlierSamePerson && slices.ContainsFunc(r.Entries, HasFace)
	}
	return slices.ContainsFunc(r.Entries, func(e *command.PersonEntry) bool { return IsLive(e) && slices.Contains(e.TakenFrom, session) })
}

// add appends the entry of a session.
func (r *Record) add(s *command.Session, e *command.PersonEntry) {
	r.Revision++
	e.Session = s.Id
	e.Subject = s.Subject
	e.Revision = r.Revision
	e.FromFile = IsMonitoring(s)

	if e.Face != "" {
		e.FaceFrom = s.Id
	}
	if known := r.Faces(); e.Face == FaceSelfie && len(known) > 0 && known[0].Face == FaceSelfie {
		e.FaceFrom = known[0].FaceFrom
	}

	r.Entries = append(r.Entries, e)
	if len(r.Entries) > maxEntries {
		r.dropRepetition()
	}
}

// dropRepetition drops the oldest entry that has brought nothing which the later ones lack.
func (r *Record) dropRepetition() {
	for i, e := range r.Entries[:len(r.Entries)-maxEntries/2] {
		broughtFace := e.Face == FaceSelfie && e.FaceFrom == e.Session
		byPeople := e.People == twoPeople || e.RevokedBy > 0 || len(e.LookAlikes) > 0
		broughtName := i == 0 || e.Names || e.FromFile
		if broughtName || broughtFace || byPeople {
			continue
		}

		isLost := func(document []byte) bool {
			return !slices.ContainsFunc(r.Entries[i+1:], func(later *command.PersonEntry) bool { return holdsDocument(later, document) })
		}
		if !slices.ContainsFunc(e.Documents, isLost) {
			r.Entries = slices.Delete(r.Entries, i, i+1)
			return
		}
	}
}

func holdsDocument(e *command.PersonEntry, document []byte) bool {
	return IsLive(e) && slices.ContainsFunc(e.Documents, func(d []byte) bool { return slices.Equal(d, document) })
}

// replaceFaces retires the faces for good, except those of some subjects, and returns the sessions that had one. answer says what
// their holder was.
func (r *Record) replaceFaces(answer string, except ...string) (sessions []string) {
	for _, e := range r.Entries {
		if HasFace(e) && !slices.Contains(except, e.Subject) {
			e.ReplacedAs = answer
			sessions = append(sessions, e.Session)
		}
	}
	return sessions
}

// Revoke retires what a session has brought. It returns the other sessions that were accepted with its face, and so fall with it.
func (r *Record) Revoke(session string, people uint32) (resting []string) {
	for _, e := range r.Entries {
		switch {
		case e.Session == session:
			e.RevokedBy = max(e.RevokedBy, people)
		case e.FaceFrom == session && HasFace(e):
			e.RevokedBy = 1
			resting = append(resting, e.Session)
		}
	}
	return resting
}

// checkRecords checks that a record belongs to a subject who is not erased, and has only entries of that subject's sessions.
func (c *checker) checkRecords(tenant string) error {
	return c.EachRow(table.Persons, table.TenantPrefix(tenant), func(k, v []byte) error {
		row := &command.Person{}
		if ok, err := c.Decode(table.Persons, k, v, row); !ok {
			return err
		}

		u := rule.LoadOrNil[command.Subject](c, table.Subjects, table.SplitKey(k, 2)...)
		isForeign := func(e *command.PersonEntry) bool {
			s := rule.LoadOrNil[command.Session](c, table.Sessions, tenant, e.Session)
			return s == nil || s.State == Erased || s.Subject != u.Id || e.Subject != u.Id
		}
		isSound := u != nil && u.ErasedNs == 0 && !slices.ContainsFunc(row.Entries, isForeign)
		return c.Expect(isSound, "subject", table.DescribeRow(table.Persons, k), "the record's subject, or the session of an entry, is missing or erased")
	})
}

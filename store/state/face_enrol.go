package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Names of the face lists that a face can be enrolled in.
const (
	FaceListSubjects   = "subjects" // approved customers
	FaceListBlocklist  = "blocklist"
	FaceListApplicants = "applicants" // people who were not approved
)

// checkEnrollable refuses a decision's template unless the duplicate search covered every enrolment up to
// now. Otherwise two concurrent sessions with the same new face would not find each other.
func (a *applier) checkEnrollable(p *command.Complete) error {
	if !isValidTemplate(p.Template, p.Session) || p.KeepNs < 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.CheckTemplateModels(p.Template); err != nil {
		return err
	}
	for _, list := range []struct {
		table    table.Table
		searched uint64
	}{{table.Enrolments, p.Searched}, {table.Applicants, p.SearchedApplicants}} {
		n, err := lastIndex(a, list.table, a.Tenant)
		if err != nil {
			return err
		}
		if n > list.searched {
			return rule.Refuse(SearchAgain)
		}
	}
	return nil
}

// isValidTemplate reports whether t is complete and belongs to id.
func isValidTemplate(t *command.Template, id string) bool {
	return t.GetSession() == id && t.GetModel() != "" && len(t.GetSealed()) > 0
}

// enrolFace enrols a customer or a blocked face. The entry's index numbers the enrolment, so an entry can
// enrol only one.
func (a *applier) enrolFace(tenant, list, subject string, t *command.Template) error {
	if !a.LegacyDefects && a.enrolled {
		return errors.New("cannot enrol a second face under the same log entry index")
	}
	t.Enrolled, a.enrolled = a.serial(tenant), true
	if err := a.storeTemplate(tenant, list, t); err != nil {
		return err
	}
	return a.Store(table.Enrolments, table.Key(tenant, table.Uint64Key(t.Enrolled)), newEnrolment(list, subject, t))
}

// loadEnrolment returns a template's enrolment, or nil if the enrolment is missing or belongs to another
// template. Version 4 can cause either.
func (a *applier) loadEnrolment(tenant string, t *command.Template) (*command.Enrolment, error) {
	e, err := db.Load[command.Enrolment](a, enrolmentTable(t.Enrolled), table.Key(tenant, table.Uint64Key(t.Enrolled)))
	if errors.Is(err, ErrNotFound) || err == nil && e.Id != t.Session {
		return nil, nil
	}
	return e, err
}

// unenrolFace deletes the template of a session or blocklist entry, if it has one, and leaves a temporary
// removal record.
func (a *applier) unenrolFace(tenant, id string) error {
	t, err := db.Load[command.Template](a, table.Templates, table.Key(tenant, id))
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	of, k := enrolmentTable(t.Enrolled), table.Key(tenant, table.Uint64Key(t.Enrolled))
	var e *command.Enrolment
	if !a.LegacyDefects {
		e, err = a.loadEnrolment(tenant, t)
	} else {
		e, err = db.Load[command.Enrolment](a, of, k)
	}
	if err != nil {
		return db.CorruptRowError(of, k, err)
	}
	if err := a.recount(tenant, e.GetList(), id, nil); err != nil {
		return err
	}
	a.Del(table.Templates, table.Key(tenant, id))
	if e != nil {
		a.Del(of, k)
	}
	if of == table.Applicants {
		a.Del(table.Deadlines, faceDeadlineKey(tenant, t))
	}
	if e == nil { // no gallery has the face
		return nil
	}
	e.Subject = ""
	if !rule.IsLegacy(a, sinceRemovalPruning) {
		e.RemovedNs = a.ProposedAtNs
	}
	return a.Store(table.Removals, table.Key(tenant, table.Uint64Key(a.serial(tenant))+table.Uint64Key(t.Enrolled)), e)
}

// sinceRemovalPruning is the version from which removal records expire.
const sinceRemovalPruning = 4

// removalRetention is how long a removal record is kept. A gallery that was offline for longer is rebuilt. A
// week is enough for any repair, and few outages last a day.
const removalRetention = 7 * 24 * time.Hour

// pruneRemovals deletes expired removal records, a bounded number per entry. It never deletes only some of
// the records that one entry wrote.
func (a *applier) pruneRemovals() (err error) {
	if rule.IsLegacy(a, sinceRemovalPruning) {
		return nil
	}
	var all []string
	a.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool { all = append(all, string(k)); return true })
	left := maxDeletedRows
	for _, tenant := range all {
		if rule.IsTenantDeleted(a, tenant) {
			continue
		}
		var old [][]byte
		a.Scan(table.Removals, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
			if _, ok := table.ParseKeyNumber(k, len(tenant)+1+8); !ok {
				err = db.CorruptRowError(table.Removals, k, db.ErrNoEntryIndex)
				return false
			}
			var e *command.Enrolment
			if e, err = db.Load[command.Enrolment](a, table.Removals, k); err != nil || e.RemovedNs+int64(removalRetention) > a.ProposedAtNs {
				return false
			}
			if n := len(old); n >= left && (n == 0 || !bytes.HasPrefix(k, old[n-1][:len(tenant)+1+8])) {
				return false
			}
			old = append(old, bytes.Clone(k))
			return true
		})
		if err != nil {
			return err
		}
		for _, k := range old {
			a.Del(table.Removals, k)
		}
		if n := len(old); n > 0 {
			a.Put(table.Meta, table.RemovalsPrunedKey(tenant), old[n-1][len(tenant)+1:][:8])
			left = max(0, left-n)
		}
	}
	return nil
}

// lastIndex returns the entry index in a tenant's last key of a table that is keyed by index, or 0 if there
// are no rows.
func lastIndex(r db.Reader, t table.Table, tenant string) (uint64, error) {
	k := r.LastKey(t, tenant)
	if k == nil {
		return 0, nil
	}
	at := k[len(tenant)+1:]
	if len(at) < 8 {
		return 0, db.CorruptRowError(t, k, db.ErrNoEntryIndex)
	}
	return binary.BigEndian.Uint64(at), nil
}

// Package rule holds what every rule of the state needs: the context of its command, refusals, and the means to check
// rows. It must never implement a command, or write a row itself.
package rule

import (
	"crypto/sha256"
	"fmt"

	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// Context is one command while it is applied. All checks run before its events are recorded, and its writes are
// discarded if it is refused.
type Context struct {
	db.Tx
	*command.Command
	Index, Term uint64 // of its entry
	Answer      *command.Answer
	Segments    *segment.Store
	EventIDs    uint64 // number of event ids derived
}

// IsVersionActive reports whether all members support a command version. A changed rule must keep its old
// behaviour until they do, or their states would diverge.
func (a *Context) IsVersionActive(version uint32) bool {
	return uint64(version) <= max(1, db.MetaUint64(a, table.MetaVersion))
}

// DeriveEventID returns the id of an event that the state machine generates itself. Up to version 4 the
// caller numbers the event within the entry. Later rules use a counter instead, so that no two events
// get the same id.
func (a *Context) DeriveEventID(n uint64) string {
	if !a.LegacyDefects {
		n = a.EventIDs
		a.EventIDs++
	}
	sum := sha256.Sum256([]byte(a.Id + table.Uint64Key(a.Index) + table.Uint64Key(n)))
	return fmt.Sprintf("evt_%x", sum[:16])
}

// MonotonicTime returns the command time, which never goes backwards, so that a lease expires on all nodes at
// once.
func (a *Context) MonotonicTime() int64 {
	return max(a.ProposedAtNs, int64(db.MetaUint64(a, table.MetaTime)))
}

// AddFact adds a name and value to an audit event.
func AddFact(e *command.Event, name, value string) {
	if e.Facts == nil {
		e.Facts = map[string]string{}
	}
	e.Facts[name] = value
}

// DeadlineKey returns the key of a deadline row, which sorts by time: time, kind, tenant, session.
func DeadlineKey(ns int64, kind string, s *command.Session) []byte {
	return table.Key(table.Uint64Key(uint64(ns))+kind, s.Tenant, s.Id)
}

// IsLegacy reports whether the active version is below since, which is at most 8. No node serves under such a version, so
// what this selects only replays old logs, and must write the same bytes for good. A newer rule uses IsVersionActive.
func IsLegacy(r db.Reader, since uint64) bool { return db.MetaUint64(r, table.MetaVersion) < since }

package state

import (
	"bytes"
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// MaxMetadata is the API's limit on the metadata pairs of a session.
const MaxMetadata = 16

// metadataKey returns the index key that maps a metadata pair to its session.
func metadataKey(s *command.Session, pair []byte) []byte {
	return table.Key(s.Tenant, string(pair)+s.Id)
}

// hasValidMetadata reports whether a session's metadata, if any, has well-formed blind indexes.
func hasValidMetadata(s *command.Session) bool {
	for _, m := range s.Pairs {
		if len(m) != sha256.Size {
			return false
		}
	}
	return len(s.Pairs) <= MaxMetadata && (len(s.Pairs) > 0) == (len(s.Metadata) > 0)
}

// SessionRange selects the sessions with ids in [From, To). An empty bound is open.
type SessionRange struct {
	From, To string
	Newest   bool // descending order
}

// Advance narrows the range so that it continues after session id.
func (r *SessionRange) Advance(id string) {
	if r.Newest {
		r.To = id
	} else {
		r.From = id + "\x00"
	}
}

// Contains reports whether id is in the range.
func (r *SessionRange) Contains(id string) bool { return id >= r.From && (r.To == "" || id < r.To) }

// SessionsInRange returns up to limit sessions in a range.
func (v *View) SessionsInRange(tenant string, r SessionRange, limit int) (all []*command.Session, err error) {
	v.scanRange(table.Sessions, table.TenantPrefix(tenant), r, func(_ string, b []byte) bool {
		s := &command.Session{}
		if err = proto.Unmarshal(b, s); err != nil {
			err = db.CorruptRowError(table.Sessions, table.Key(tenant), err)
			return false
		}
		all = append(all, s)
		return len(all) < limit
	})
	return all, err
}

// SessionsByMetadata is like SessionsInRange, but returns only sessions that have a metadata pair, given by
// its blind index.
func (v *View) SessionsByMetadata(tenant string, pair []byte, r SessionRange, limit int) (all []*command.Session, err error) {
	v.scanRange(table.Metadata, table.Key(tenant, string(pair)), r, func(id string, _ []byte) bool {
		var s *command.Session
		if s, err = v.Session(tenant, id); err != nil {
			err = db.CorruptRowError(table.Metadata, table.Key(tenant, string(pair)+id), err)
			return false
		}
		all = append(all, s)
		return len(all) < limit
	})
	return all, err
}

// scanRange calls do for the rows whose key is prefix followed by a session id in the range.
func (v *View) scanRange(t table.Table, prefix []byte, r SessionRange, do func(id string, b []byte) bool) {
	from, to := append(bytes.Clone(prefix), r.From...), append(bytes.Clone(prefix), 0xff) // no id contains 0xff
	if r.To != "" {
		to = append(bytes.Clone(prefix), r.To...)
	}
	read := func(k, b []byte) bool {
		return bytes.Compare(k, from) >= 0 && bytes.Compare(k, to) < 0 && do(string(k[len(prefix):]), b)
	}
	if r.Newest {
		v.ScanReverse(t, prefix, to, read)
	} else {
		v.Scan(t, prefix, from, read)
	}
}

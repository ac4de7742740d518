package session

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/subjectref"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// viewBatch is the number of sessions read per view. An open view blocks writes to the state.
	viewBatch = 512
	// maxScanned limits the sessions scanned for one page. Fifty pages cover a million.
	maxScanned = 20_000
)

// MetadataPair is a key and value of a session's metadata.
type MetadataPair struct{ Key, Value string }

// Query selects the sessions that match all fields that are set.
type Query struct {
	Reference      string // the bank's ID for the person
	State, Outcome string
	Kind           string
	NotCancelled   bool      // leaves out the cancelled sessions, which otherwise count as expired
	After, Before  time.Time // creation time; After is inclusive, Before exclusive
	Metadata       MetadataPair
	Monitoring     bool   // only monitoring records
	Waiting        bool   // only those that wait for staff
	Newest         bool   // newest first
	Last           string // cursor: the last session scanned
	Limit          int
}

func (q *Query) matches(s *command.Session) bool {
	return (!q.Monitoring || state.IsMonitoring(s)) && (q.Kind == "" || q.Kind == s.Kind) && (!q.Waiting || state.IsWaiting(s)) &&
		(q.State == "" || q.State == s.State && !q.NotCancelled || q.State == state.ShownState(s)) &&
		(q.Outcome == "" || q.Outcome == s.Outcome && s.State != state.Erased) &&
		(q.After.IsZero() || s.CreatedNs >= q.After.UnixNano()) &&
		(q.Before.IsZero() || s.CreatedNs < q.Before.UnixNano())
}

// idRange returns the range of IDs that can match. IDs sort by creation time.
func (s *Service) idRange(tenant string, q *Query) state.SessionRange {
	t, _ := state.Read(s.store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) }) // the scan meets the same error
	r := state.SessionRange{Newest: q.Newest}
	switch {
	case q.After.After(s.store.Now()): // only sessions from before a reset of the time can match
		r.From = id.LowerBound(id.Session, q.After)
	case !q.After.IsZero():
		r.From = id.LowerBound(id.Session, state.SessionIDTime(t, q.After))
	}
	if !q.Before.IsZero() {
		r.To = id.LowerBound(id.Session, state.SessionIDTime(t, q.Before).Add(time.Millisecond))
	}
	if q.Last != "" {
		r.Advance(q.Last)
	}
	return r
}

// Find returns up to q.Limit sessions without their decisions. If there may be more, last is the cursor. A
// page may be short or empty, because its work is bounded.
func (s *Service) Find(ctx context.Context, c access.Caller, q Query) (found []*command.Session, last string, err error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, "", err
	}
	next, err := s.selectScanner(c.Tenant, &q)
	if err != nil {
		return nil, "", err
	}
	for r, looked := s.idRange(c.Tenant, &q), 0; looked < maxScanned; looked += viewBatch {
		if err := ctx.Err(); err != nil {
			return nil, "", err
		}
		rows, err := state.Read(s.store.State, func(v *state.View) ([]*command.Session, error) { return next(v, r) })
		if err != nil {
			return nil, "", err
		}
		for _, row := range rows {
			last = row.Id
			if !q.matches(row) || !c.Reaches(row) || state.IsMonitoring(row) && !q.wantsMonitoring(c) {
				continue
			}
			if found = append(found, row); len(found) == q.Limit {
				return found, last, nil
			}
		}
		if len(rows) < viewBatch {
			return found, "", nil
		}
		r.Advance(last)
	}
	return found, last, nil
}

// CountWaiting returns how many sessions wait for the caller, as far as this node knows. It needs no quorum.
func (s *Service) CountWaiting(c access.Caller) (int, error) {
	all, err := state.Read(s.store.State, func(v *state.View) ([]*command.Session, error) {
		return v.WaitingSessions(c.Tenant, state.SessionRange{}, maxScanned)
	})
	return len(slices.DeleteFunc(all, func(row *command.Session) bool { return !c.Reaches(row) })), err
}

// selectScanner returns a function that reads the next viewBatch sessions of a range, using the most
// selective index.
func (s *Service) selectScanner(tenant string, q *Query) (func(*state.View, state.SessionRange) ([]*command.Session, error), error) {
	if q.Reference == "" && q.Metadata.Key == "" {
		return func(v *state.View, r state.SessionRange) ([]*command.Session, error) {
			if q.Waiting {
				return v.WaitingSessions(tenant, r, viewBatch)
			}
			return v.SessionsInRange(tenant, r, viewBatch)
		}, nil
	}
	t, err := s.store.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	var pair []byte
	if q.Metadata.Key != "" {
		if pair, err = q.Metadata.index(t); err != nil {
			return nil, err
		}
	}
	if q.Reference == "" {
		return func(v *state.View, r state.SessionRange) ([]*command.Session, error) {
			return v.SessionsByMetadata(tenant, pair, r, viewBatch)
		}, nil
	}
	return func(v *state.View, r state.SessionRange) ([]*command.Session, error) {
		return findByReference(v, t, tenant, q.Reference, pair, r)
	}, nil
}

// findByReference reads the sessions of the subjects with a reference, filtered by a metadata pair if one is
// given.
func findByReference(v *state.View, t *keys.Tenant, tenant, text string, pair []byte, r state.SessionRange) (all []*command.Session, err error) {
	index, err := subjectref.BlindIndexes(v, t, text)
	if err != nil {
		return nil, err
	}
	persons, err := subjectref.Find(v, tenant, index)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, u := range persons {
		ids = append(ids, v.SubjectSessionIDs(tenant, u.Id, maxSessionsPerPerson)...)
	}
	slices.SortFunc(ids, func(a, b string) int {
		if r.Newest {
			return cmp.Compare(b, a)
		}
		return cmp.Compare(a, b)
	})
	for _, one := range ids {
		if !r.Contains(one) {
			continue
		}
		row, err := v.Session(tenant, one)
		if err != nil {
			return nil, err
		}
		if pair != nil && !slices.ContainsFunc(row.Pairs, func(m []byte) bool { return bytes.Equal(m, pair) }) {
			continue
		}
		if all = append(all, row); len(all) == viewBatch {
			break
		}
	}
	return all, nil
}

// maxSessionsPerPerson is far more sessions than any person has.
const maxSessionsPerPerson = maxScanned

// index returns the blind index of a pair.
func (p MetadataPair) index(t *keys.Tenant) ([]byte, error) {
	return t.BlindIndex("metadata", []byte(p.Key+"\x00"+p.Value))
}

// setMetadata stores the bank's metadata in a new session, encrypted and with blind indexes.
func setMetadata(t *keys.Tenant, u *keys.Subject, row *command.Session, metadata map[string]string) (err error) {
	if len(metadata) == 0 {
		return nil
	}
	if row.Metadata, err = records.SealJSON(u, records.Place("sessions", "metadata", row.Id), metadata); err != nil {
		return err
	}
	for key, value := range metadata {
		b, err := MetadataPair{key, value}.index(t)
		if err != nil {
			return err
		}
		row.Pairs = append(row.Pairs, b)
	}
	slices.SortFunc(row.Pairs, bytes.Compare)
	return nil
}

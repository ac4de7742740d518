// Package records reads and decrypts what is stored about sessions and subjects. Its Store is
// the one dependency that the KYC services share.
//
// It checks no permissions. A service that hands personal data to a caller must first record
// the access with Store.AuditAccess.
package records

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/walk"
	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Store gives access to the replicated state, the keys and the evidence. It is safe for concurrent use.
type Store struct {
	proposal.Backend
	Blobs *blob.Store
	// Copies writes evidence to more than one node, and reads it from whichever
	// has it.
	Copies ReplicatedBlobs
	// Memory limits the bytes of evidence that are in memory at one time. Its size is at least MaxEvidence.
	Memory *semaphore.Weighted
	// Walks runs the long walks over customers.
	Walks *walk.Scheduler
	// HasSpace, if not nil, reports whether the disk has room for that many more bytes of evidence.
	HasSpace func(bytes uint64) bool

	opened map[[2]string]openedSubject // by tenant and subject; nil except after ForOnePerson
}

type openedSubject struct {
	key *keys.Subject
	row *command.Subject
}

// ForOnePerson returns a store that decrypts each subject's key only once. It is not safe for concurrent use, and must be dropped
// after one reading of a person, because it does not notice an erasure.
func (s *Store) ForOnePerson() *Store {
	one := *s
	one.opened = map[[2]string]openedSubject{}
	return &one
}

// ReplicatedBlobs stores and reads blobs that are replicated across the cluster's nodes.
type ReplicatedBlobs interface {
	Put(ctx context.Context, key blob.Key, h blob.Header, r io.Reader, limit int64) (blob.Ref, error)
	PutParts(ctx context.Context, p replica.Parts, r io.Reader) ([]blob.Ref, error)
	Discard(names ...string) error
	Open(ctx context.Context, key blob.Key, h blob.Header, name string) (*replica.Reader, error)
}

// TestKind returns the kind of test that a tenant is for, or "" if it has real customers.
func (s *Store) TestKind(tenant string) (kind string, err error) {
	err = s.State.View(func(v *state.View) error {
		t, err := v.Tenant(tenant)
		kind = t.GetTest()
		return err
	})
	return kind, err
}

// TenantKey opens a tenant's key.
func (s *Store) TenantKey(tenant string) (*keys.Tenant, error) {
	row, err := state.Read(s.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) })
	if err != nil {
		return nil, err
	}
	return s.Keys.Tenant(tenant, row.Key)
}

// IsMigrating reports whether a tenant is closed because its data of an earlier release is not migrated yet.
func (s *Store) IsMigrating(tenant string) bool {
	isMigrated, err := state.Read(s.State, func(v *state.View) (bool, error) { return barrier.IsMigrated(v, tenant), nil })
	return err == nil && !isMigrated
}

// IsClosed reports whether background work must leave a tenant's customers alone for now.
func (s *Store) IsClosed(tenant string) bool { return s.IsLocked(tenant) || s.IsMigrating(tenant) }

// IsLocked reports whether this node lacks the key in the HSM that a tenant needs.
func (s *Store) IsLocked(tenant string) bool {
	t, err := s.TenantKey(tenant)
	return err == nil && t.Locked()
}

// Subject opens a subject's key and returns it with the subject's row. For an erased subject it
// returns the row and an error.
func (s *Store) Subject(tenant, subject string) (*keys.Subject, *command.Subject, error) {
	if o, ok := s.opened[[2]string{tenant, subject}]; ok {
		return o.key, o.row, nil
	}

	row, err := state.Read(s.State, func(v *state.View) (*command.Subject, error) { return v.Subject(tenant, subject) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil, problem.New(problem.NotFound, "the subject does not exist")
	}
	if err != nil {
		return nil, nil, err
	}
	if row.ErasedNs != 0 {
		return nil, row, problem.New(problem.SubjectErased, "the person was erased")
	}
	t, err := s.TenantKey(tenant)
	if err != nil {
		return nil, nil, err
	}
	u, err := t.Subject(subject, row.Key)
	if err == nil && s.opened != nil {
		s.opened[[2]string{tenant, subject}] = openedSubject{u, row}
	}
	return u, row, err
}

// SubjectKey returns the key of a subject that was not erased.
func (s *Store) SubjectKey(tenant, subject string) (*keys.Subject, error) {
	u, _, err := s.Subject(tenant, subject)
	return u, err
}

// SubjectKeyEvenIfLocked is SubjectKey, but returns the subject's restricted key if the tenant is locked.
func (s *Store) SubjectKeyEvenIfLocked(tenant, subject string) (*keys.Subject, error) {
	u, row, err := s.Subject(tenant, subject)
	if !errors.Is(err, keys.ErrLocked) {
		return u, err
	}
	t, err := s.TenantKey(tenant)
	if err != nil {
		return nil, err
	}
	return t.RestrictedSubject(subject, row.Key)
}

// NewSession returns the id and the time of a tenant's new session. The id sorts after those of its earlier sessions.
func (s *Store) NewSession(tenant string) (session string, created time.Time, err error) {
	var inID time.Time
	err = s.State.View(func(v *state.View) (err error) {
		created, inID, err = v.NewSessionTimes(tenant, s.Now())
		return err
	})
	return id.New(id.Session, inID, s.Rand), created, err
}

// Session reads a session of the tenant.
func (s *Store) Session(tenant, session string) (*command.Session, error) {
	if err := id.Check(id.Session, session); err != nil {
		return nil, problem.New(problem.NotFound, "the session does not exist")
	}
	row, err := state.Read(s.State, func(v *state.View) (*command.Session, error) { return v.Session(tenant, session) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, problem.New(problem.NotFound, "the session does not exist")
	}
	return row, err
}

// SessionsOfPerson returns the sessions of a subject and of all subjects linked to it, the oldest first.
func (s *Store) SessionsOfPerson(tenant, subject string) (sessions []string, err error) {
	err = s.State.View(func(v *state.View) error {
		for _, one := range append(v.LinkedSubjects(tenant, subject), subject) {
			sessions = append(sessions, v.SubjectSessionIDs(tenant, one, math.MaxInt)...)
		}
		return nil
	})
	slices.Sort(sessions)
	return sessions, err
}

// AuditAccess records an access to a person's data in the audit log. It fails if the person was erased
// meanwhile, in which case the caller must return no data.
func (s *Store) AuditAccess(ctx context.Context, c access.Caller, subject string, e *command.Event) error {
	e.Subject = subject
	if err := s.Record(ctx, c, e); err != nil {
		return err
	}
	return s.State.View(func(v *state.View) error {
		row, err := v.Subject(c.Tenant, subject)
		if err == nil && row.ErasedNs != 0 {
			err = proposal.Refusal(state.SubjectErased)
		}
		return err
	})
}

// IsModelsChanged reports whether the state refused a command because a model pack that it relies on was promoted,
// rolled back or retired meanwhile.
func IsModelsChanged(err error) bool {
	var r proposal.RefusalError
	return errors.As(err, &r) && r.Refusal == state.ModelsChanged
}

// keyRingDelay is the time to wait for a new key-ring after a KeyEnded refusal.
const keyRingDelay = 100 * time.Millisecond

// ShouldRetry reports whether a refused command must be built again: another request has created
// the subject meanwhile, so that data was encrypted under a key that is dropped, or the wrapping
// key has been rotated. In the second case it first waits briefly for the new key.
func ShouldRetry(ctx context.Context, err error) bool {
	refused := proposal.RefusalError{}
	if !errors.As(err, &refused) {
		return false
	}
	if refused.Refusal == state.KeyEnded {
		_ = task.Sleep(ctx, keyRingDelay)
	}
	return (refused.Refusal == state.SearchAgain || refused.Refusal == state.KeyEnded) && ctx.Err() == nil
}

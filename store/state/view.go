package state

import (
	"crypto/subtle"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// View reads the state. Its methods return ErrNotFound for a missing row.
type View struct {
	*tableReader
	index uint64
}

func newView(r *tableReader, index uint64) *View { return &View{r, index} }

// Index returns the index of the last entry that the view includes.
func (v *View) Index() uint64 { return v.index }

// Time returns the newest proposal time of any command, in Unix nanoseconds. Expiry is measured by this
// clock.
func (v *View) Time() int64 { return int64(metaUint64(v, metaTime)) }

// BootstrapRecord returns the payload of the cluster's first command, FOUND.
func (v *View) BootstrapRecord() (*command.Found, error) {
	return load[command.Found](v, meta, metaFound)
}

// IsSetUp reports whether the one-time setup code has been used.
func (v *View) IsSetUp() bool { return v.get(meta, metaFound) != nil && v.get(meta, metaSetup) == nil }

// IsSetupCode reports whether hash is the SHA-256 of the unused setup code.
func (v *View) IsSetupCode(hash [32]byte) bool {
	want := v.get(meta, metaSetup)
	return len(want) == len(hash) && subtle.ConstantTimeCompare(want, hash[:]) == 1
}

// Version returns the active command version, which every member understands.
func (v *View) Version() uint64 { return metaUint64(v, metaVersion) }

// Origin returns the permanent name of an audit log.
func (v *View) Origin(log string) (string, error) { return logOrigin(v, log) }

// Tenant returns a tenant. A deleted one is not found.
func (v *View) Tenant(id string) (*command.Tenant, error) {
	t, err := v.TenantRecord(id)
	if t.GetDeletion() != nil {
		return nil, ErrNotFound
	}
	return t, err
}

func (v *View) Client(tenant, id string) (*command.Client, error) {
	return load[command.Client](v, clients, key(tenant, id))
}

// ClientByKey finds the client whose API key has this SHA-256. The key may be an old one: see KeyWorks.
func (v *View) ClientByKey(hash [32]byte) (*command.Client, error) {
	return v.clientByCredential(byKey, hash)
}

// ClientByCertificate finds the client whose certificate's public key (SPKI)
// has this SHA-256.
func (v *View) ClientByCertificate(hash [32]byte) (*command.Client, error) {
	return v.clientByCredential(byCertificate, hash)
}

func (v *View) clientByCredential(kind string, hash [32]byte) (*command.Client, error) {
	k := v.get(credentials, key(kind, string(hash[:])))
	if k == nil || isTenantDormant(v, firstPart(k)) {
		return nil, ErrNotFound
	}
	return load[command.Client](v, clients, k)
}

func (v *View) Session(tenant, id string) (*command.Session, error) {
	return load[command.Session](v, sessions, key(tenant, id))
}

func (v *View) Subject(tenant, id string) (*command.Subject, error) {
	return load[command.Subject](v, subjects, key(tenant, id))
}

// SubjectByReference finds a subject by the blind index of the bank's own
// reference.
func (v *View) SubjectByReference(tenant string, index []byte) (*command.Subject, error) {
	id := v.get(references, key(tenant, string(index)))
	if id == nil {
		return nil, ErrNotFound
	}
	return v.Subject(tenant, string(id))
}

func (v *View) Result(tenant, session string) (*command.Result, error) {
	return load[command.Result](v, results, key(tenant, session))
}

// IdempotencyRecord returns the stored response for an idempotency key.
func (v *View) IdempotencyRecord(principal string, keyHash [32]byte) (*command.Replay, error) {
	return load[command.Replay](v, replays, key(principal, string(keyHash[:])))
}

// loadPage returns up to limit rows of a tenant after the given id.
func loadPage[T any, P interface {
	*T
	proto.Message
}](v *View, t table, tenant, after string, limit int) ([]P, error) {
	prefix, from := append(key(tenant), 0), key(tenant, after)
	if after != "" {
		from = append(from, 0)
	}
	var all []P
	var err error
	v.scan(t, prefix, from, func(k, _ []byte) bool {
		var row P
		if row, err = load[T, P](v, t, k); err != nil {
			return false
		}
		all = append(all, row)
		return len(all) < limit
	})
	return all, err
}

func (v *View) Sessions(tenant, after string, limit int) ([]*command.Session, error) {
	return loadPage[command.Session](v, sessions, tenant, after, limit)
}

// SessionIDs is like Sessions, but decodes nothing.
func (v *View) SessionIDs(tenant, after string, limit int) []string {
	return v.pageOfIDs(sessions, tenant, after, limit)
}

func (v *View) pageOfIDs(t table, tenant, after string, limit int) (ids []string) {
	prefix := tenantPrefix(tenant)
	v.scan(t, prefix, append(key(tenant, after), 0), func(k, _ []byte) bool {
		ids = append(ids, string(k[len(prefix):]))
		return len(ids) < limit
	})
	return ids
}

func (v *View) Clients(tenant, after string, limit int) ([]*command.Client, error) {
	return loadPage[command.Client](v, clients, tenant, after, limit)
}

// IsPlatformTenant reports whether a tenant has a client that may administer the cluster. Only the tenant
// created at setup can, because administrators create others only in their own tenant.
func (v *View) IsPlatformTenant(tenant string) (bool, error) { return isPlatformTenant(v, tenant) }

// Tenants returns the tenants that are not deleted.
func (v *View) Tenants() ([]*command.Tenant, error) {
	all, err := v.TenantRecords()
	return slices.DeleteFunc(all, func(t *command.Tenant) bool { return t.Deletion != nil }), err
}

// SubjectSessionIDs lists the sessions of a subject, up to limit.
func (v *View) SubjectSessionIDs(tenant, subject string, limit int) []string {
	prefix := append(key(tenant, subject), 0)
	var ids []string
	v.scan(sessionsBySubject, prefix, nil, func(k, _ []byte) bool {
		ids = append(ids, string(k[len(prefix):]))
		return len(ids) < limit
	})
	return ids
}

// Jobs returns the sessions that are waiting for a worker's result.
func (v *View) Jobs() ([]*command.Session, error) { return v.sessionsInTable(jobs) }

// sessionsInTable returns the sessions listed in a table that is keyed by tenant and session.
func (v *View) sessionsInTable(t table) ([]*command.Session, error) {
	var all []*command.Session
	var err error
	v.scan(t, nil, nil, func(k, _ []byte) bool {
		at := splitKey(k, 2)
		if isTenantDormant(v, at[0]) {
			return true
		}
		var s *command.Session
		if s, err = v.Session(at[0], at[1]); err != nil {
			err = corruptRowError(t, k, err)
			return false
		}
		all = append(all, s)
		return true
	})
	return all, err
}

// HasBlob reports whether evidence, a list or a model pack refers to a blob.
func (v *View) HasBlob(blob string) bool { return v.get(blobs, key(blob)) != nil }

// rowHashes reads the hashes of one log that are stored in the state.
type rowHashes struct {
	r   reader
	log string
}

func newRowHashes(r reader, log string) rowHashes { return rowHashes{r, log} }

// Hash returns the hash at a stored index (see tlog.StoredHashIndex).
func (h rowHashes) Hash(index int64) (tlog.Hash, error) {
	b := h.r.get(hashes, key(h.log, uint64Key(uint64(index))))
	if len(b) != tlog.HashSize {
		return tlog.Hash{}, fmt.Errorf("%w: hash %d of log %s is missing", ErrUnusable, index, h.log)
	}
	return tlog.Hash(b), nil
}

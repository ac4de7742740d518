package state

import (
	"crypto/subtle"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/hsmlogin"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/roster"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tally"
	"gatehouse/store/state/tiered"
)

// View reads the state. Its methods return ErrNotFound for a missing row.
type View struct {
	*db.Tables
	eventlog.LogView
	hsmlogin.LoginView
	roster.MemberView
	tally.StatisticsView
	tiered.TierView
	outbox.WebhookView
	index uint64
}

func newView(r *db.Tables, index uint64) *View {
	return &View{
		Tables:         r,
		LogView:        eventlog.LogView{Tables: r},
		LoginView:      hsmlogin.LoginView{Tables: r},
		MemberView:     roster.MemberView{Tables: r},
		StatisticsView: tally.StatisticsView{Tables: r},
		TierView:       tiered.TierView{Tables: r},
		WebhookView:    outbox.WebhookView{Tables: r},
		index:          index,
	}
}

// Index returns the index of the last entry that the view includes.
func (v *View) Index() uint64 { return v.index }

// Time returns the newest proposal time of any command, in Unix nanoseconds. Expiry is measured by this
// clock.
func (v *View) Time() int64 { return int64(db.MetaUint64(v, table.MetaTime)) }

// BootstrapRecord returns the payload of the cluster's first command, FOUND.
func (v *View) BootstrapRecord() (*command.Found, error) {
	return db.Load[command.Found](v, table.Meta, table.MetaFound)
}

// IsSetUp reports whether the one-time setup code has been used.
func (v *View) IsSetUp() bool {
	return v.Get(table.Meta, table.MetaFound) != nil && v.Get(table.Meta, table.MetaSetup) == nil
}

// IsSetupCode reports whether hash is the SHA-256 of the unused setup code.
func (v *View) IsSetupCode(hash [32]byte) bool {
	want := v.Get(table.Meta, table.MetaSetup)
	return len(want) == len(hash) && subtle.ConstantTimeCompare(want, hash[:]) == 1
}

// Version returns the active command version, which every member understands.
func (v *View) Version() uint64 { return db.MetaUint64(v, table.MetaVersion) }

// Origin returns the permanent name of an audit log.
func (v *View) Origin(log string) (string, error) { return eventlog.LogOrigin(v, log) }

// Tenant returns a tenant. A deleted one is not found.
func (v *View) Tenant(id string) (*command.Tenant, error) {
	t, err := v.TenantRecord(id)
	if t.GetDeletion() != nil {
		return nil, ErrNotFound
	}
	return t, err
}

func (v *View) Client(tenant, id string) (*command.Client, error) {
	return db.Load[command.Client](v, table.Clients, table.Key(tenant, id))
}

// ClientByKey finds the client whose API key has this SHA-256. The key may be an old one: see KeyWorks.
func (v *View) ClientByKey(hash [32]byte) (*command.Client, error) {
	return v.clientByCredential(byKey, hash)
}

// ClientByCertificate finds the client whose certificate's public key (SPKI)
// has this SHA-256.
func (v *View) ClientByCertificate(hash [32]byte) (*command.Client, error) {
	return v.clientByCredential(ByCertificate, hash)
}

func (v *View) clientByCredential(kind string, hash [32]byte) (*command.Client, error) {
	k := v.Get(table.Credentials, table.Key(kind, string(hash[:])))
	if k == nil || rule.IsTenantDormant(v, table.FirstPart(k)) {
		return nil, ErrNotFound
	}
	return db.Load[command.Client](v, table.Clients, k)
}

func (v *View) Session(tenant, id string) (*command.Session, error) {
	return db.Load[command.Session](v, table.Sessions, table.Key(tenant, id))
}

func (v *View) Subject(tenant, id string) (*command.Subject, error) {
	return db.Load[command.Subject](v, table.Subjects, table.Key(tenant, id))
}

// SubjectByReference finds a subject by the blind index of the bank's own
// reference.
func (v *View) SubjectByReference(tenant string, index []byte) (*command.Subject, error) {
	id := v.Get(table.References, table.Key(tenant, string(index)))
	if id == nil {
		return nil, ErrNotFound
	}
	return v.Subject(tenant, string(id))
}

func (v *View) Result(tenant, session string) (*command.Result, error) {
	return db.Load[command.Result](v, table.Results, table.Key(tenant, session))
}

// IdempotencyRecord returns the stored response for an idempotency key.
func (v *View) IdempotencyRecord(principal string, keyHash [32]byte) (*command.Replay, error) {
	return db.Load[command.Replay](v, table.Replays, table.Key(principal, string(keyHash[:])))
}

// loadPage returns up to limit rows of a tenant after the given id.
func loadPage[T any, P interface {
	*T
	proto.Message
}](v *View, t table.Table, tenant, after string, limit int) ([]P, error) {
	prefix, from := append(table.Key(tenant), 0), table.Key(tenant, after)
	if after != "" {
		from = append(from, 0)
	}
	var all []P
	var err error
	v.Scan(t, prefix, from, func(k, _ []byte) bool {
		var row P
		if row, err = db.Load[T, P](v, t, k); err != nil {
			return false
		}
		all = append(all, row)
		return len(all) < limit
	})
	return all, err
}

func (v *View) Sessions(tenant, after string, limit int) ([]*command.Session, error) {
	return loadPage[command.Session](v, table.Sessions, tenant, after, limit)
}

// SessionIDs is like Sessions, but decodes nothing.
func (v *View) SessionIDs(tenant, after string, limit int) []string {
	return v.pageOfIDs(table.Sessions, tenant, after, limit)
}

func (v *View) pageOfIDs(t table.Table, tenant, after string, limit int) (ids []string) {
	prefix := table.TenantPrefix(tenant)
	v.Scan(t, prefix, append(table.Key(tenant, after), 0), func(k, _ []byte) bool {
		ids = append(ids, string(k[len(prefix):]))
		return len(ids) < limit
	})
	return ids
}

func (v *View) Clients(tenant, after string, limit int) ([]*command.Client, error) {
	return loadPage[command.Client](v, table.Clients, tenant, after, limit)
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
	prefix := append(table.Key(tenant, subject), 0)
	var ids []string
	v.Scan(table.SessionsBySubject, prefix, nil, func(k, _ []byte) bool {
		ids = append(ids, string(k[len(prefix):]))
		return len(ids) < limit
	})
	return ids
}

// Jobs returns the sessions that are waiting for a worker's result.
func (v *View) Jobs() ([]*command.Session, error) { return v.sessionsInTable(table.Jobs) }

// sessionsInTable returns the sessions listed in a table that is keyed by tenant and session.
func (v *View) sessionsInTable(t table.Table) ([]*command.Session, error) {
	var all []*command.Session
	var err error
	v.Scan(t, nil, nil, func(k, _ []byte) bool {
		at := table.SplitKey(k, 2)
		if rule.IsTenantDormant(v, at[0]) {
			return true
		}
		var s *command.Session
		if s, err = v.Session(at[0], at[1]); err != nil {
			err = db.CorruptRowError(t, k, err)
			return false
		}
		all = append(all, s)
		return true
	})
	return all, err
}

// HasBlob reports whether evidence, a list or a model pack refers to a blob.
func (v *View) HasBlob(blob string) bool { return v.Get(table.Blobs, table.Key(blob)) != nil }

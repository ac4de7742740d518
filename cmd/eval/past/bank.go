// Package past invents the past of a bank with the product's own commands: a cluster with a tenant, the audit events of
// verifications, and a data directory full of decided sessions. It applies them without Raft and runs no model.
package past

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Direct is a cluster of one without a log: it applies each command as it comes.
type Direct struct {
	State *state.State
	// Durable commits each command before it is acknowledged. Otherwise the state commits when it likes.
	Durable bool
	// Release, if it is set, removes a picture that a command has released.
	Release func(name string) error

	mu          sync.Mutex
	index, term uint64
}

func newDirect(s *state.State) *Direct {
	index, term := s.AppliedAt()
	return &Direct{State: s, index: index, term: max(term, 1)}
}

// Propose applies a command.
func (d *Direct) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	b, err := command.Encode(c)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.index++
	answers, err := d.State.Apply([]state.Entry{{Index: d.index, Term: d.term, Data: b}})
	if err != nil {
		return nil, err
	}
	if d.Release != nil {
		for _, name := range answers[0].Blobs {
			err = errors.Join(err, d.Release(name))
		}
	}
	if d.Durable {
		err = errors.Join(err, d.State.Commit())
	}
	return answers[0], err
}

// Read returns at once, since everything applied is already visible.
func (d *Direct) Read(context.Context) error { return nil }

// Bank is the state and the keys of a new cluster with one tenant.
type Bank struct {
	*Direct
	Tenant
	Acts    *proposal.Proposer
	Keys    *keys.Store
	Key     *keys.Tenant
	Cluster string
}

// NewBank founds a cluster in dir, with now as its clock.
func NewBank(ctx context.Context, dir string, now func() time.Time) (_ *Bank, err error) {
	b := &Bank{Cluster: NewID(id.Cluster)}
	if b.Keys, err = NewKeys(dir, b.Cluster); err != nil {
		return nil, err
	}
	s, err := state.Open(filepath.Join(dir, "state.db"), true)
	if err != nil {
		return nil, err
	}
	b.Direct = newDirect(s)
	b.Acts = &proposal.Proposer{Node: NewID(id.Node), Cluster: b.Direct, Now: now, Rand: rand.Reader}
	if b.Tenant, err = Found(ctx, b.Acts, b.Cluster, b.Keys.NewTenant); err == nil {
		b.Key, err = b.Keys.Tenant(b.Admin.Tenant, b.Wrapped)
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// Close closes the state, and forgets the keys.
func (b *Bank) Close() error {
	b.Keys.Seal()
	return b.State.Close()
}

// NewKeys creates a cluster's keys in dir, sealed by a key file there.
func NewKeys(dir, cluster string) (*keys.Store, error) {
	return keys.Create(dir, cluster, rand.Reader, func(k *keys.Store) error {
		_, err := k.AddKeyFile(filepath.Join(dir, "seal"))
		return err
	})
}

// Tenant is the first tenant of a cluster.
type Tenant struct {
	Admin   access.Caller
	Wrapped []byte // its key
}

// Found founds a cluster, and sets its first tenant up. newKey returns a wrapped key for a tenant.
func Found(ctx context.Context, acts *proposal.Proposer, cluster string, newKey func(tenant string) ([]byte, error)) (t Tenant, err error) {
	t.Admin = access.Caller{Tenant: acts.NewID(id.Tenant), Client: acts.NewID(id.Client), Authn: access.ByKey, Request: acts.NewID(id.Request)}
	code, by, now := Bytes(sha256.Size), access.Caller{}, acts.Now().UnixNano()
	if _, err := acts.Propose(ctx, by, command.Type_FOUND, &command.Found{Cluster: cluster, Node: acts.Node, SetupCode: code, Version: command.Version},
		nil, proposal.Event(by, audit.ClusterFound, "cluster", cluster)); err != nil {
		return t, err
	}
	if t.Wrapped, err = newKey(t.Admin.Tenant); err != nil {
		return t, err
	}
	by.Authn = access.ByCode
	_, err = acts.Propose(ctx, by, command.Type_SETUP, &command.Setup{SetupCode: code,
		Tenant: &command.Tenant{Id: t.Admin.Tenant, Name: "Specimen Bank", Key: t.Wrapped, CreatedNs: now},
		Admin: &command.Client{Id: t.Admin.Client, Tenant: t.Admin.Tenant, Name: "head office", Roles: []string{state.PlatformAdmin},
			Key: Bytes(sha256.Size), CreatedNs: now},
	}, nil, proposal.Event(by, audit.SetupComplete, "tenant", t.Admin.Tenant))
	return t, err
}

// Tick advances the state's time, which anchors the heads of the tenants' audit logs in the system log.
func Tick(ctx context.Context, acts *proposal.Proposer) error {
	_, err := acts.Propose(ctx, access.Caller{}, command.Type_TICK, nil, nil)
	return err
}

// OpenAuditLog opens the service of the audit logs in a data directory, as that of a leader.
func OpenAuditLog(data string, d *Direct, acts *proposal.Proposer, k *keys.Store, warnings io.Writer) (*auditlog.Service, error) {
	log := slog.New(slog.NewTextHandler(warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return auditlog.Open(auditlog.Config{Backend: proposal.Backend{Proposer: acts, Cluster: d, State: d.State, Keys: k, Log: log},
		Dir:      filepath.Join(data, "audit"),
		IsLeader: func() bool { return true }, Tick: func(ctx context.Context) error { return Tick(ctx, acts) },
		Version: "eval"})
}

// NewID returns a new ID of kind k for the current time.
func NewID(k id.Kind) string { return id.New(k, time.Now(), rand.Reader) }

// Bytes returns n random bytes, which are indistinguishable from sealed ones.
func Bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // it never fails
	return b
}

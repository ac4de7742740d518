// Package kyctest lets tests run use cases against a real state, keys and blob store, without
// Raft, TLS or models. Package banktest adds all the services and the pipeline.
package kyctest

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/records"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Bank and OtherBank are the tenants of every Cluster.
const Bank, OtherBank = "ten_a", "ten_b"

// Cluster is a single node that applies each proposal at once. Its clock moves only with Advance.
type Cluster struct {
	Store *records.Store
	Dir   string
	// NoRetakes creates sessions that ask for no retakes, such as those that 0.7.0 has left behind for clients of API version 1.
	NoRetakes bool

	t     testing.TB
	mu    sync.Mutex
	index uint64

	clock sync.Mutex // not mu, because a use case reads the time inside a view, for which Propose may be waiting
	now   time.Time
}

// New returns a cluster at the current command version.
func New(t testing.TB) *Cluster { return NewAt(t, command.Version) }

// NewAt returns a cluster whose active command version is version. The use cases write only the data of the versions that they
// serve; Recorded has older data.
func NewAt(t testing.TB, version uint32) *Cluster {
	t.Helper()
	dir := t.TempDir()
	seal, err := keys.Create(dir, "clu_a", rand.Reader, func(k *keys.Store) error {
		_, err := k.AddKeyFile(filepath.Join(dir, "seal"))
		return err
	})
	require.NoError(t, err, "creating the keys")
	rows, err := state.Open(filepath.Join(dir, "state.db"), true)
	require.NoError(t, err, "creating the state")
	c := newCluster(t, dir, seal, rows, time.Date(2026, 11, 20, 9, 0, 0, 0, time.UTC))

	c.Do(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: c.Store.Node, SetupCode: hash("code"), Version: version})
	tenant, admin := c.newTenant(Bank)
	c.Do(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant, Admin: admin})
	tenant, admin = c.newTenant(OtherBank)
	c.Do(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: tenant, Admin: admin})
	return c
}

func newCluster(t testing.TB, dir string, seal *keys.Store, rows *state.State, now time.Time) *Cluster {
	t.Cleanup(func() { _ = rows.Close() }) // the folder is deleted next
	c := &Cluster{t: t, Dir: dir, now: now}
	c.index, _ = rows.Applied()
	blobs, err := blob.Open(dir, blob.Config{})
	c.must(err)

	log := slog.New(slog.DiscardHandler)
	c.Store = &records.Store{
		Backend: proposal.Backend{
			Proposer: &proposal.Proposer{Node: "nod_a", Cluster: c, Now: c.Now, Rand: rand.Reader},
			Cluster:  c,
			State:    rows,
			Keys:     seal,
			Log:      log,
		},
		Memory: semaphore.NewWeighted(records.MaxEvidence()),
		Walks:  walk.New(walk.Config{Now: c.Now, Log: log}),
		Blobs:  blobs,
		Copies: replica.New(replica.Config{
			Blobs:          blobs,
			Peers:          noPeers{},
			Log:            log,
			WalkReferenced: func(context.Context, func(string) error) error { return nil },
		}),
	}
	return c
}

func (c *Cluster) newTenant(name string) (*command.Tenant, *command.Client) {
	key, err := c.Store.Keys.NewTenant(name)
	c.must(err)
	return &command.Tenant{Id: name, Name: "Bank", Key: key, CreatedNs: 1},
		&command.Client{Id: "cli_" + name, Tenant: name, Name: "x", Roles: []string{state.PlatformAdmin}, Key: hash(name), CreatedNs: 1}
}

// Read is the read barrier. The only node is always up to date.
func (c *Cluster) Read(ctx context.Context) error { return ctx.Err() }

// Propose implements proposal.Cluster.
func (c *Cluster) Propose(_ context.Context, cmd *command.Command) (*command.Answer, error) {
	if c.NoRetakes && cmd.Type == command.Type_CREATE_SESSION {
		cmd.Payload = c.withoutRetakes(cmd.Payload)
	}

	b, err := command.Encode(cmd)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index++
	answers, err := c.Store.State.Apply([]state.Entry{{Index: c.index, Term: 1, Data: b}})
	if err != nil {
		return nil, err
	}
	return answers[0], nil
}

func (c *Cluster) withoutRetakes(payload []byte) []byte {
	var create command.CreateSession
	c.must(proto.Unmarshal(payload, &create))
	create.Session.Retakes = false
	payload, err := proto.Marshal(&create)
	c.must(err)
	return payload
}

// Now returns the cluster's time.
func (c *Cluster) Now() time.Time {
	c.clock.Lock()
	defer c.clock.Unlock()
	return c.now
}

// Advance moves the clock forward.
func (c *Cluster) Advance(d time.Duration) {
	c.clock.Lock()
	defer c.clock.Unlock()
	c.now = c.now.Add(d)
}

// ProcessDue proposes TICKs until no expiry or deletion is due, and returns the number of pictures deleted.
func (c *Cluster) ProcessDue(ctx context.Context) (removed int, err error) {
	for {
		due, err := state.Read(c.Store.State, func(v *state.View) (bool, error) { return v.HasDueWork(c.Now().UnixNano()), nil })
		if err != nil || !due {
			return removed, err
		}
		n, err := c.Tick(ctx)
		removed += n
		if err != nil {
			return removed, err
		}
	}
}

// Tick tells the state the time, and returns the number of pictures deleted. Their files stay, as a backup would keep them.
func (c *Cluster) Tick(ctx context.Context) (removed int, err error) {
	a, err := c.Store.Propose(ctx, access.Caller{}, command.Type_TICK, &command.Tick{}, nil)
	return len(a.GetBlobs()), err
}

// Finalise activates the current command version.
func (c *Cluster) Finalise() {
	c.t.Helper()
	c.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.Version})
}

// Caller returns an API client of a tenant. Callers with different names are different people.
func Caller(tenant, name string, roles ...access.Role) access.Caller {
	return access.Caller{Tenant: tenant, Client: "cli_" + name, Roles: roles, Authn: access.ByKey, Request: "req_1"}
}

// AddVoucher stores a caller as a client that may vouch, unless it exists. Before version 9 it does nothing.
func (c *Cluster) AddVoucher(who access.Caller) {
	c.t.Helper()
	isNeeded, err := state.Read(c.Store.State, func(v *state.View) (bool, error) {
		_, err := v.Client(who.Tenant, who.Client)
		return v.HasSafeDefaults() && err != nil, nil
	})
	c.must(err)
	if !isNeeded {
		return
	}
	row := &command.Client{
		Id:        who.Client,
		Tenant:    who.Tenant,
		Name:      who.Client,
		Roles:     []string{string(access.Operator)},
		Key:       hash(who.Tenant + who.Client),
		CreatedNs: 1,
		MayVouch:  true,
	}
	event := &command.Event{Action: string(audit.ClientCreate), Result: string(audit.OK)}
	node := access.Caller{Tenant: who.Tenant} // which needs no second person
	_, err = c.Store.Propose(context.Background(), node, command.Type_CREATE_CLIENT, &command.CreateClient{Client: row}, nil, event)
	require.NoError(c.t, err, "creating a client that may vouch")
}

// Do applies a command, and fails the test if it is refused.
func (c *Cluster) Do(typ command.Type, tenant string, payload proto.Message) {
	c.t.Helper()
	event := &command.Event{Action: string(audit.SetupComplete), Result: string(audit.OK)}
	_, err := c.Store.Propose(context.Background(), Caller(tenant, "admin"), typ, payload, nil, event)
	require.NoError(c.t, err, "%v", typ)
}

// CreateSession stores a new subject of Bank with one session, and returns the subject's key.
func (c *Cluster) CreateSession(subject, session string) *keys.Subject {
	c.t.Helper()
	tenant, err := c.Store.TenantKey(Bank)
	c.must(err)
	key, wrapped, err := tenant.NewSubject(subject)
	c.must(err)
	c.Do(command.Type_CREATE_SESSION, Bank, &command.CreateSession{
		Session: &command.Session{Id: session, Tenant: Bank, Kind: "identity", CreatedNs: 1,
			ExpiresNs: c.Now().Add(time.Hour).UnixNano(), TtlNs: int64(time.Hour)},
		Subject: &command.Subject{Id: subject, Tenant: Bank, Key: wrapped, CreatedNs: 1}})
	return key
}

// Submit fills the required slots of a session and submits it. The pictures have rows but no blobs.
func (c *Cluster) Submit(session string) {
	c.t.Helper()
	for _, slot := range state.RequiredSlots(state.KindIdentity) {
		e := &command.Evidence{Id: "evd_" + session + slot, Slot: slot, Class: "image/jpeg", Blob: session + slot, Stored: 1, Size: 1}
		c.Do(command.Type_ADD_EVIDENCE, Bank, &command.AddEvidence{Session: session, Evidence: e})
	}
	c.Do(command.Type_SUBMIT, Bank, &command.Submit{Session: session, Node: c.Store.Node})
}

// NewDecidedSession creates a subject of Bank with a session that has the given outcome. triage is nil unless
// the outcome is a review.
func (c *Cluster) NewDecidedSession(outcome string, triage *command.Triage) *command.Session {
	c.t.Helper()
	session := c.Store.NewID(id.Session)
	key := c.CreateSession(c.Store.NewID(id.Subject), session)
	c.Submit(session)
	summary, err := records.SealJSON(key, records.Place("results", "summary", session), records.Decision{Outcome: outcome})
	c.must(err)
	detail, err := records.SealJSON(key, records.Place("results", "detail", session), records.Detail{})
	c.must(err)
	c.Do(command.Type_COMPLETE, Bank, &command.Complete{Session: session, Attempt: 1, Outcome: outcome, Triage: triage,
		Result: &command.Result{Session: session, Summary: summary, Detail: detail}})
	return c.Session(session)
}

// Session returns the current row of a session of Bank.
func (c *Cluster) Session(session string) *command.Session {
	c.t.Helper()
	row, err := c.Store.Session(Bank, session)
	c.must(err)
	return row
}

// WantProblem fails the test unless err is a problem of the given kind.
func WantProblem(t testing.TB, err error, kind problem.Kind) {
	t.Helper()
	if !errors.Is(err, problem.New(kind, "")) {
		t.Errorf("got error %v, want problem %v", err, kind)
	}
}

// RequireProblem stops the test unless err is a problem of the given kind, and returns the problem.
func RequireProblem(t testing.TB, err error, kind problem.Kind) *problem.Problem {
	t.Helper()
	p, ok := errors.AsType[*problem.Problem](err)
	require.True(t, ok, "errors.AsType: %v", err)
	require.Equal(t, kind, p.Kind, "Kind")
	return p
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	require.NoError(c.t, err)
}

func hash(s string) []byte { h := sha256.Sum256([]byte(s)); return h[:] }

type noPeers struct{}

func (noPeers) Others() []string                                 { return nil }
func (noPeers) Do(string, *http.Request) (*http.Response, error) { return nil, http.ErrServerClosed }
